package admin_test

import (
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/catest"
)

func init() {
	features["ServerCertificateRoutes"] = feature{
		declared: admin.ServerCertificateRoutes(nil),
		serve: func(t *testing.T, group *system.Group) admin.RouteSet {
			return admin.ServerCertificateRoutes(pki.NewServerCertificates(catest.NewStore(t, group), []string{"localhost"}))
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, pki.ServerCertificatesPath) {
				w.want(201, "POST", pki.ServerCertificatesPath, `{"name":"second","server":"lwm2m","hosts":["second.example.com"]}`)
			}
			return map[string]string{"serverCertificate": "second", "certificateFile": "ca.pem"}
		},
	}
	openWhenFull = append(openWhenFull, "POST /serverCertificates", "POST /default")
}
