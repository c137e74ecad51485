package certificates

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/pemfile"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

const serverCertificatesAddress = deviceview.CertificatesAddress + "/servers"

type serverCertificatesPage struct {
	certificatesHeader
	Rows      []serverCertificateRow
	CanChange bool
}

type serverCertificateRow struct {
	pki.ServerView
	Address, Files string // Files is the API path to which a file name is appended
	End            deviceview.CertificateEnd
	Parts          []serverCertificatePart
}

// serverCertificatePart is a value that a device may store in its Server Public Key resource, /0/x/4.
type serverCertificatePart struct{ Name, For, File, Hex string }

func showServerCertificates(v *web.Visit) (web.View, error) {
	p := serverCertificatesPage{
		certificatesHeader: newCertificatesHeader(v, "The servers' certificates"),
		CanChange:          v.Can(access.PlatformAdmin),
	}
	var list platform.Page[pki.ServerView]
	if err := v.Get(pki.ServerCertificatesPath, nil, &list); err != nil {
		return web.View{}, err
	}
	for _, c := range list.Items {
		name := "/" + url.PathEscape(c.Name)
		p.Rows = append(p.Rows, serverCertificateRow{
			ServerView: c, Address: serverCertificatesAddress + name, Files: pki.ServerCertificatesPath + name + "/files/",
			End: deviceview.NewCertificateEnd(v.Clock, c.NotAfter,
				c.NotAfter.Sub(v.Clock.Now) < pki.ServerNotice),
			Parts: []serverCertificatePart{
				{"Certificate", "certificate usage 3 or 1", "certificate", c.Object0.Certificate},
				{"CA", "certificate usage 2 or 0", "ca", c.Object0.CA},
				{"Public key", "a raw public key", "public-key", c.Object0.RawPublicKey},
			},
		})
	}
	return web.View{
		Template: "server-certificates", Title: "Server certificates", Section: "certificates", Data: p,
	}, nil
}

func addServerCertificate(v *web.Visit) (string, error) {
	chain, err := formPEMFile(v, "certificate")
	if err != nil {
		return "", err
	}
	key, err := formPEMFile(v, "key")
	if err != nil {
		return "", err
	}
	wanted := pki.NewServerCertificate{
		Name: v.FormText("name"), Server: pki.Server(v.FormText("server")),
		Hosts:       strings.Fields(strings.ReplaceAll(v.FormText("hosts"), ",", " ")),
		Certificate: chain, PrivateKey: key,
	}
	return serverCertificatesAddress, v.Do(http.MethodPost, pki.ServerCertificatesPath, wanted, nil)
}

// formPEMFile returns an uploaded certificate or key as text that can be sent in JSON.
func formPEMFile(v *web.Visit, field string) (string, error) {
	file, err := formFileBytes(v, field)
	if err != nil {
		return "", err
	}
	text, err := pemfile.Text(file)
	if err != nil {
		return "", web.AtField(field, web.InvalidInput("The file of the %s cannot be used: %v.", field, err))
	}
	return text, nil
}

// serverCertificateStep returns a page that asks for confirmation and then sends an API request about one server
// certificate. The certificate's name replaces %s in the question.
func serverCertificateStep(method, suffix, button, question, effect string) web.Page {
	path := func(v *web.Visit) string {
		return pki.ServerCertificatesPath + "/" + url.PathEscape(v.PathValue("name"))
	}
	return web.Page{
		Show: func(v *web.Visit) (web.View, error) {
			var c pki.ServerView
			if err := v.Get(path(v), nil, &c); err != nil {
				return web.View{}, err
			}
			ask := web.Confirmation{
				Question: fmt.Sprintf(question, c.Name), Effect: effect, Button: button,
				Command: web.CurlCommand(v, method, path(v)+suffix, nil),
				Back:    web.Link{Name: "Server certificates", Address: serverCertificatesAddress},
			}
			if c.Default {
				ask.Obstacle = "This certificate is currently the default certificate of its server."
			}
			return web.ConfirmationView(v, access.PlatformAdmin, "certificates", ask)
		},
		Actions: map[string]web.FormAction{"confirm": func(v *web.Visit) (string, error) {
			return serverCertificatesAddress, v.Do(method, path(v)+suffix, nil, nil)
		}},
	}
}
