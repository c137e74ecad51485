package provision

import (
	"slices"
	"strings"
	"testing"
)

func TestRulesForTCP(t *testing.T) {
	const needsCertificate = "coaps+tcp://) needs a certificate"
	rules := Rules{Bootstrap: []string{"h:5683"}}
	for _, c := range []struct{ mode, fields, wantError string }{
		{"NO_SEC", `"lwm2mServerUri":"coap+tcp://h:5683"`, ""}, // the bootstrap server has that port only for UDP
		{"NO_SEC", `"lwm2mServerUri":"COAP+TCP://h","bindingMode":"t"`, ""},
		{"X509", `"lwm2mServerUri":"coaps+tcp://h:5784"`, ""},
		{"EST", `"servers":[{"uri":"coaps+tcp://h","binding":"T"}]`, ""},
		{"NO_SEC", `"lwm2mServerUri":"coaps+tcp://h"`, "must begin with coap+tcp://"},
		{"X509", `"lwm2mServerUri":"coap+tcp://h"`, "must begin with coaps+tcp://"},
		{"PSK_GENERATED", `"lwm2mServerUri":"coaps+tcp://h"`, needsCertificate},
		{"PSK_GENERATED", `"lwm2mServerUri":"coap+tcp://h"`, needsCertificate},
		{"RPK", `"lwm2mServerUri":"coaps+tcp://h"`, needsCertificate},
		{"PSK_GENERATED", `"servers":[{"uri":"coaps+tcp://h"}]`, needsCertificate},
		{"NO_SEC", `"lwm2mServerUri":"coap+tcp://h","bindingMode":"U"`, "bindingMode must be T"},
		{"NO_SEC", `"bindingMode":"T"`, "bindingMode must be U or UQ unless"},
		{"NO_SEC", `"bindingMode":"T","servers":[{"uri":"coap://b"}]`, "servers[0].binding must be U or UQ unless"},
	} {
		d, _, err := Parse([]byte(`{"endpointId":"e","securityMode":"`+c.mode+`",`+c.fields+`}`), rules)
		usesTCP := isOverTCP(d.ServerURI) || slices.ContainsFunc(d.Servers, func(s Server) bool { return isOverTCP(s.URI) })
		switch {
		case c.wantError == "" && (err != nil || !usesTCP):
			t.Errorf("%s with %s: %v, uses TCP: %v", c.mode, c.fields, err, usesTCP)
		case c.wantError != "" && (err == nil || !strings.Contains(err.Error(), c.wantError)):
			t.Errorf("%s with %s: %v, want %q", c.mode, c.fields, err, c.wantError)
		}
	}
}

func TestBindingFollowsTheServerURI(t *testing.T) {
	d := Device{Mode: NoSec, Servers: []Server{{URI: "coap+tcp://a"}, {URI: "coap://b"}}}
	var got []Binding
	for _, s := range d.LwM2MServers() {
		got = append(got, s.Binding)
	}
	if want := []Binding{BindingT, ""}; !slices.Equal(got, want) {
		t.Errorf("the bindings are %q, want %q", got, want)
	}
}
