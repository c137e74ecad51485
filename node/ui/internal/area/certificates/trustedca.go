package ui

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/url"
	"strconv"

	"dormouse/actors/access"
	"dormouse/node/internal/pki/certwatch"
	"dormouse/node/internal/pki/trust"
	"dormouse/node/ui/words"
)

func init() {
	const one = "certificates/trusted/{fingerprint}"
	pages[one] = page{show: showTrustedCA, actions: map[string]formAction{
		"save": changeAction(saveTrustedCA), "prove": changeAction(proofStep("pop")),
		"code": changeAction(proofStep("verification-code")), "approve": changeAction(proofStep("confirmed")),
	}}
	pages[one+"/certificate.pem"] = page{send: sendTrustedCA}
	pages[one+"/remove"] = page{show: confirmTrustedCARemoval, actions: map[string]formAction{"confirm": requireTypedCount(removeTrustedCA)}}
}

func (v *visit) trustedCAPath() string {
	return trust.Path(v.trustTenant()) + "/" + url.PathEscape(v.PathValue("fingerprint"))
}

func (v *visit) trustedCAAddress(flags ...string) string {
	return v.inTrustTenant("/trusted/"+url.PathEscape(v.PathValue("fingerprint")), flags...)
}

func (v *visit) loadTrustedCA() (c trust.Certificate, usage certwatch.Usage, err error) {
	if err = v.get(v.trustedCAPath(), nil, &c); err == nil {
		err = v.get(certwatch.UsagePath(v.trustTenant()), nil, &usage)
	}
	return c, usage, err
}

type trustedCAPage struct {
	trustedCA
	Back, Remove                  string
	OtherTenant                   string
	Begins, CodeEnd               words.Moment
	SignCommand                   string // "" if the code has expired
	Saved                         bool
	Save, Prove, NewCode, Approve *changeForm
}

func showTrustedCA(v *visit) (view, error) {
	c, usage, err := v.loadTrustedCA()
	if err != nil {
		return view{}, err
	}
	p := trustedCAPage{
		trustedCA: v.newTrustedCA(&c, &usage), Back: v.inTrustTenant(""), Saved: v.justSaved(),
		Begins: v.clock.Moment(c.NotBefore.Time), CodeEnd: v.clock.Moment(c.CodeUntil.Time),
	}
	if v.trustTenant() != v.user.Tenant {
		p.OtherTenant = v.trustTenant()
	}
	if v.can(access.TenantAdmin) {
		p.Remove, p.Save = v.inTrustTenant("/trusted/"+c.Fingerprint+"/remove"), trustedCAForm(v, &c)
		if c.Code != "" && v.clock.Now.Before(c.CodeUntil.Time) {
			p.SignCommand = signCommand(&c)
			p.Prove = v.newChangeForm("prove", "Prove", "main", input{Name: "signature", Label: "What the command prints", Type: "textarea", Required: true})
		} else {
			p.NewCode = v.newChangeForm("code", "Make a code to sign", "main")
		}
	}
	if v.can(access.PlatformAdmin) {
		p.Approve = v.newChangeForm("approve", "Approve without a proof", "")
	}
	return view{template: "trusted-ca", title: c.Name, section: "certificates", data: p}, nil
}

// signCommand returns the command that signs the verification code. Ed25519 takes no digest, and only a file.
func signCommand(c *trust.Certificate) string {
	der, _ := base64.StdEncoding.DecodeString(c.PEM) // the API has encoded it
	if parsed, err := x509.ParseCertificate(der); err == nil && parsed.PublicKeyAlgorithm == x509.Ed25519 {
		return "printf %s " + c.Code + " > code.txt && openssl pkeyutl -sign -rawin -inkey ca.key -in code.txt | openssl base64 -A"
	}
	return "printf %s " + c.Code + " | openssl dgst -sha256 -sign ca.key | openssl base64 -A"
}

func trustedCAForm(v *visit, c *trust.Certificate) *changeForm {
	form := v.newChangeForm("save", "Save", "main",
		input{Name: "name", Label: "Name", Value: c.Name, Required: true},
		input{Name: "status", Label: "Status", Type: "radio", Value: c.Status, Options: []inputOption{
			{trust.Enabled, "Enabled", "Devices with a certificate from this CA can connect."}, {trust.Disabled, "Disabled", "Devices with a certificate from this CA are rejected, and their sessions end."},
		}},
		input{Name: "registers", Label: "Auto-registration", Type: "radio", Value: strconv.FormatBool(c.AutoRegistration), Options: []inputOption{
			{"false", "Off", "Only devices that you have registered can connect."}, {"true", "On", "Unknown devices are registered automatically, once ownership of the CA is proven."},
		}})
	// The form remembers what it showed first, also after an error.
	for _, in := range []input{hiddenInput("shown-name", c.Name), hiddenInput("shown-status", c.Status), hiddenInput("shown-registers", strconv.FormatBool(c.AutoRegistration))} {
		if v.PostForm.Get("do") == form.Do {
			in.Value = v.PostForm.Get(in.Name)
		}
		form.Inputs = append(form.Inputs, in)
	}
	return form
}

// saveTrustedCA sends only the fields that the user has changed, so that an old page undoes nobody's change.
func saveTrustedCA(v *visit) (apiChange, error) {
	body := map[string]any{"name": v.formText("name"), "status": v.formText("status"), "autoRegistrationEnabled": v.formText("registers") == "true"}
	for field, member := range map[string]string{"name": "name", "status": "status", "registers": "autoRegistrationEnabled"} {
		if v.formText(field) == v.formText("shown-"+field) {
			delete(body, member)
		}
	}
	return apiChange{method: http.MethodPut, path: v.trustedCAPath(), body: body, next: v.trustedCAAddress("saved")}, nil
}

// proofStep builds a request of the proof of possession, by the last segment of its route.
func proofStep(step string) func(*visit) (apiChange, error) {
	return func(v *visit) (apiChange, error) {
		c := apiChange{method: http.MethodPost, path: trust.Path(v.trustTenant()) + "-pop/" + url.PathEscape(v.PathValue("fingerprint")) + "/" + step, next: v.trustedCAAddress("saved")}
		if step == "pop" {
			c.body = map[string]any{"proofOfPossessionSignedVerificationCode": v.formText("signature")}
		}
		return c, nil
	}
}

func sendTrustedCA(v *visit, w http.ResponseWriter) error {
	var c trust.Certificate
	if err := v.get(v.trustedCAPath(), nil, &c); err != nil {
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

func confirmTrustedCARemoval(v *visit) (view, error) {
	c, usage, err := v.loadTrustedCA()
	if err != nil {
		return view{}, err
	}
	n := usage.Devices(c.Fingerprint)
	effect := words.Count(n, "device") + " " + oneOrMany(n, "has", "have") + " a session that relies on this CA."
	if usage.MissingShards > 0 {
		effect += " There may be more, because " + words.Count(int64(usage.MissingShards), "shard") + " did not respond."
	}
	effect += " Removing the CA ends these sessions, and its devices are rejected unless another trusted CA covers them."
	if c.Own {
		effect += " The CA's private key is deleted permanently, so each device must enrol again."
	}
	return v.confirmationView(access.TenantAdmin, "certificates", confirmation{
		Question: "Remove the CA " + c.Name + "?", Effect: effect, Button: "Remove", Command: v.curlCommand(http.MethodDelete, v.trustedCAPath(), nil), Back: pageLink{c.Name, v.trustedCAAddress()}, Count: n,
	})
}

func removeTrustedCA(v *visit) (string, error) {
	return v.inTrustTenant(""), v.do(http.MethodDelete, v.trustedCAPath(), nil, nil)
}
