package certificates

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/url"
	"strconv"

	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

func trustedCAPath(v *web.Visit) string {
	return pki.Path(trustTenant(v)) + "/" + url.PathEscape(v.PathValue("fingerprint"))
}

func trustedCAAddress(v *web.Visit) string {
	return inTrustTenant(v, "/trusted/"+url.PathEscape(v.PathValue("fingerprint")))
}

func loadTrustedCA(v *web.Visit) (c pki.Certificate, usage pki.Usage, err error) {
	err = v.Get(trustedCAPath(v), nil, &c)
	if err == nil {
		err = v.Get(pki.UsagePath(trustTenant(v)), nil, &usage)
	}
	return c, usage, err
}

type trustedCAPage struct {
	trustedCA
	Back, Remove                  string
	OtherTenant                   string
	Begins, CodeEnd               words.Moment
	SignCommand                   string // "" if the code has expired
	Save, Prove, NewCode, Approve *web.ChangeForm
}

func showTrustedCA(v *web.Visit) (web.View, error) {
	c, usage, err := loadTrustedCA(v)
	if err != nil {
		return web.View{}, err
	}
	p := trustedCAPage{
		trustedCA: newTrustedCA(v, &c, &usage), Back: inTrustTenant(v, ""),
		Begins: v.Clock.Moment(c.NotBefore.Time), CodeEnd: v.Clock.Moment(c.CodeUntil.Time),
	}
	if trustTenant(v) != v.User.Tenant {
		p.OtherTenant = trustTenant(v)
	}
	if v.Can(access.TenantAdmin) {
		p.Remove = inTrustTenant(v, "/trusted/"+c.Fingerprint+"/remove")
		p.Save = trustedCAForm(v, &c)
		if c.Code != "" && v.Clock.Now.Before(c.CodeUntil.Time) {
			p.SignCommand = signCommand(&c)
			p.Prove = web.NewChangeForm(v, "prove", "Prove", "main", web.Input{
				Name: "signature", Field: "proofOfPossessionSignedVerificationCode",
				Label: "What the command prints", Type: "textarea", Required: true,
			})
		} else {
			p.NewCode = web.NewChangeForm(v, "code", "Make a code to sign", "main")
		}
	}
	if v.Can(access.PlatformAdmin) {
		p.Approve = web.NewChangeForm(v, "approve", "Approve without a proof", "")
	}
	return web.View{Template: "trusted-ca", Title: c.Name, Section: "certificates", Data: p}, nil
}

// signCommand returns the shell command that signs the verification code. With an Ed25519 key, OpenSSL takes no
// digest option and can only read its input from a file.
func signCommand(c *pki.Certificate) string {
	der, _ := base64.StdEncoding.DecodeString(c.PEM) // the API returns valid base64
	if parsed, err := x509.ParseCertificate(der); err == nil && parsed.PublicKeyAlgorithm == x509.Ed25519 {
		return "printf %s " + c.Code +
			" > code.txt && openssl pkeyutl -sign -rawin -inkey ca.key -in code.txt | openssl base64 -A"
	}
	return "printf %s " + c.Code + " | openssl dgst -sha256 -sign ca.key | openssl base64 -A"
}

func trustedCAForm(v *web.Visit, c *pki.Certificate) *web.ChangeForm {
	return web.NewEditForm(v, "save", "Save", "main",
		web.Input{Name: "name", Label: "Name", Value: c.Name, Required: true},
		web.Input{Name: "status", Label: "Status", Type: "radio", Value: c.Status, Options: []web.InputOption{
			{Value: pki.Enabled, Label: "Enabled", Hint: "Devices with a certificate from this CA can connect."},
			{
				Value: pki.Disabled, Label: "Disabled",
				Hint: "Devices with a certificate from this CA are rejected, and their sessions end.",
			},
		}},
		web.Input{Name: "registers", Field: "autoRegistrationEnabled", Label: "Auto-registration", Type: "radio",
			Value: strconv.FormatBool(c.AutoRegistration), Options: []web.InputOption{
				{Value: "false", Label: "Off", Hint: "Only devices that you have added can connect."},
				{
					Value: "true", Label: "On",
					Hint: "Unknown devices are added automatically, once ownership of the CA is proven.",
				},
			}})
}

func saveTrustedCA(v *web.Visit) (web.APIChange, error) {
	body := pki.Change{
		Name: new(v.FormText("name")), Status: new(v.FormText("status")), AutoRegistration: new(v.FormText("registers") == "true"),
	}
	return web.APIChange{
		Method: http.MethodPut, Path: trustedCAPath(v), Body: body, Next: trustedCAAddress(v),
	}, nil
}

// proofStep returns a function that builds the API request for one step of the proof of possession. step is the
// last segment of the request's path.
func proofStep(step string) func(*web.Visit) (web.APIChange, error) {
	return func(v *web.Visit) (web.APIChange, error) {
		c := web.APIChange{
			Method: http.MethodPost,
			Path:   pki.Path(trustTenant(v)) + "-pop/" + url.PathEscape(v.PathValue("fingerprint")) + "/" + step,
			Next:   trustedCAAddress(v),
		}
		if step == "pop" {
			c.Body = pki.SignedCode{Signature: v.FormText("signature")}
		}
		return c, nil
	}
}

func sendTrustedCA(v *web.Visit, w http.ResponseWriter) error {
	var c pki.Certificate
	if err := v.Get(trustedCAPath(v), nil, &c); err != nil {
		return err
	}
	der, err := base64.StdEncoding.DecodeString(c.PEM)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/x-pem-file")
	w.Header().Set("Content-Disposition", `attachment; filename="ca-`+c.Fingerprint[:8]+`.pem"`)
	_ = pem.Encode(w, &pem.Block{Type: "CERTIFICATE", Bytes: der}) // an error means that the browser has disconnected
	return nil
}

func confirmTrustedCARemoval(v *web.Visit) (web.View, error) {
	c, usage, err := loadTrustedCA(v)
	if err != nil {
		return web.View{}, err
	}
	n := usage.Devices(c.Fingerprint)
	effect := words.Count(n, "device") + " " + human.OneOrMany(n, "relies", "rely") + " on this CA."
	if usage.MissingShards > 0 {
		effect += " There may be more, because " + words.Count(int64(usage.MissingShards), "shard") +
			" did not respond."
	}
	effect += " Removing the CA ends the sessions of its devices, and they are rejected unless another trusted CA " +
		"covers them."
	if c.Own {
		effect += " The CA's private key is deleted permanently, so each device must enrol again."
	}
	return web.ConfirmationView(v, access.TenantAdmin, "certificates", web.Confirmation{
		Question: "Remove the CA " + c.Name + "?", Effect: effect, Button: "Remove",
		Command: web.CurlCommand(v, http.MethodDelete, trustedCAPath(v), nil),
		Back:    web.Link{Name: c.Name, Address: trustedCAAddress(v)}, Count: n,
	})
}

func removeTrustedCA(v *web.Visit) (string, error) {
	return inTrustTenant(v, ""), v.Do(http.MethodDelete, trustedCAPath(v), nil, nil)
}
