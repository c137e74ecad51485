// Package certificates has the pages of trusted CAs, revocations and server certificates.
package certificates

import (
	"embed"
	"net/http"

	"dormouse/node/service/pki"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"certificates": {Show: showCertificates, MaxUpload: maxCertificateForm, Actions: map[string]web.FormAction{
				"add": aboutFileOrText(addTrustedCAs), "create": changeOwnCA(pki.OwnCAPath),
				"renew": changeOwnCA(pki.OwnCAPath + "/renew"),
			}},
			"certificates/revocations": {
				Show: showRevocations, MaxUpload: maxCertificateForm,
				Actions: map[string]web.FormAction{"revoke": aboutFileOrText(revokeCertificates)},
			},
			"certificates/servers": {
				Show: showServerCertificates, MaxUpload: maxCertificateForm,
				Actions: map[string]web.FormAction{"add": addServerCertificate},
			},
			"certificates/servers/{name}/default": serverCertificateStep(http.MethodPost, "/default",
				"Make it the default", "Make %s the default?",
				"Devices receive this certificate unless they select another by SNI. "+
					"Devices that have pinned the current default will fail their next handshake."),
			"certificates/servers/{name}/remove": serverCertificateStep(http.MethodDelete, "", "Remove",
				"Remove the server certificate %s?",
				"The private key is deleted permanently. "+
					"Devices that have pinned this certificate will fail their next handshake. "+
					"Existing sessions continue."),
			"certificates/trusted/{fingerprint}": {Show: showTrustedCA, Actions: map[string]web.FormAction{
				"save": web.ChangeAction(saveTrustedCA), "prove": web.ChangeAction(proofStep("pop")),
				"code":    web.ChangeAction(proofStep("verification-code")),
				"approve": web.ChangeAction(proofStep("confirmed")),
			}},
			"certificates/trusted/{fingerprint}/certificate.pem": {Send: sendTrustedCA},
			"certificates/trusted/{fingerprint}/remove":          web.ConfirmationPage(confirmTrustedCARemoval, web.RequireTypedCount(removeTrustedCA)),
		},
		MainMenu: web.Menu{
			{
				Order: 75, Name: "Certificates", Address: "certificates", Needs: deviceview.CertificatePermissions,
				Icon: "lock", Section: "certificates", Keywords: "trusted CA X.509 EST expiry",
			},
		},
		SearchItems: web.Menu{
			{
				Order: 152, Name: "Revocations", Address: "certificates/revocations",
				Needs: deviceview.CertificatePermissions, Keywords: "revoke certificate CRL serial",
			},
			{
				Order: 153, Name: "Server certificates", Address: "certificates/servers",
				Needs: deviceview.CertificatePermissions, Keywords: "public key object 0 security SNI",
			},
		},
	}
}
