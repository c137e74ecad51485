package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/internal/pemfile"
	"dormouse/node/internal/pki/certwatch"
	"dormouse/node/internal/pki/servercerts"
)

const serverCertificatesAddress = certificatesAddress + "/servers"

func init() {
	const all = "certificates/servers"
	pages[all] = page{show: showServerCertificates, maxUpload: maxCertificateForm, actions: map[string]formAction{"add": addServerCertificate}}
	pages[all+"/{name}/default"] = serverCertificateStep(http.MethodPost, "/default", "Make it the default", "Make %s the default?",
		"Devices receive this certificate unless they select another by SNI. "+
			"Devices that have pinned the current default will fail their next handshake.")
	pages[all+"/{name}/remove"] = serverCertificateStep(http.MethodDelete, "", "Remove", "Remove the server certificate %s?",
		"The private key is deleted permanently. Devices that have pinned this certificate will fail their next handshake. "+
			"Existing sessions continue.")
	searchItems.add(menuItem{order: 153, name: "Server certificates", address: all, needs: certificatesNeed, keywords: "public key object 0 security SNI"})
}

type serverCertificatesPage struct {
	certificatesHeader
	Rows      []serverCertificateRow
	CanChange bool
}

type serverCertificateRow struct {
	servercerts.View
	Address, Files string // Files is the API's route, to which a file name is added
	End            certificateEnd
	Parts          []serverCertificatePart
}

// serverCertificatePart is a value that a device may have in /0/x/4.
type serverCertificatePart struct{ Name, For, File, Hex string }

func showServerCertificates(v *visit) (view, error) {
	p := serverCertificatesPage{certificatesHeader: v.certificatesHeader("The servers' certificates"), CanChange: v.can(access.PlatformAdmin)}
	var list struct{ Certificates []servercerts.View }
	if p.Unavailable == "" {
		if err := v.get(servercerts.Path, nil, &list); err != nil {
			return view{}, err
		}
	}
	for _, c := range list.Certificates {
		name := "/" + url.PathEscape(c.Name)
		p.Rows = append(p.Rows, serverCertificateRow{
			View: c, Address: serverCertificatesAddress + name, Files: servercerts.Path + name + "/files/",
			End: newCertificateEnd(v.clock, c.NotAfter, c.NotAfter.Sub(v.clock.Now) < certwatch.ServerNotice),
			Parts: []serverCertificatePart{
				{"Certificate", "certificate usage 3 or 1", "certificate", c.Object0.Certificate},
				{"CA", "certificate usage 2 or 0", "ca", c.Object0.CA},
				{"Public key", "a raw public key", "public-key", c.Object0.RawPublicKey},
			},
		})
	}
	return view{template: "server-certificates", title: "Server certificates", section: "certificates", data: p}, nil
}

func addServerCertificate(v *visit) (string, error) {
	chain, err := v.formFileBytes("certificate")
	if err != nil {
		return "", err
	}
	key, err := v.formFileBytes("key")
	if err != nil {
		return "", err
	}
	wanted := servercerts.NewCertificate{
		Name: v.formText("name"), Server: servercerts.Server(v.formText("server")), Hosts: strings.Fields(strings.ReplaceAll(v.formText("hosts"), ",", " ")),
		Certificate: pemfile.Text(chain), PrivateKey: pemfile.Text(key),
	}
	return serverCertificatesAddress + "?saved", v.do(http.MethodPost, servercerts.Path, wanted, nil)
}

// serverCertificateStep returns a page that asks before a request about one certificate. Its name
// replaces %s in the question.
func serverCertificateStep(method, suffix, button, question, effect string) page {
	path := func(v *visit) string { return servercerts.Path + "/" + url.PathEscape(v.PathValue("name")) }
	return page{
		show: func(v *visit) (view, error) {
			var c servercerts.View
			if err := v.get(path(v), nil, &c); err != nil {
				return view{}, err
			}
			ask := confirmation{Question: fmt.Sprintf(question, c.Name), Effect: effect, Button: button, Command: v.curlCommand(method, path(v)+suffix, nil), Back: pageLink{"Server certificates", serverCertificatesAddress}}
			if c.Default {
				ask.Obstacle = "This certificate is currently the default certificate of its server."
			}
			return v.confirmationView(access.PlatformAdmin, "certificates", ask)
		},
		actions: map[string]formAction{"confirm": func(v *visit) (string, error) {
			return serverCertificatesAddress + "?saved", v.do(method, path(v)+suffix, nil, nil)
		}},
	}
}
