package registration

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	"dormouse/codec/provision"
	"dormouse/internal/pemfile"
	"dormouse/node/ui/internal/kit/fieldlabel"
)

// keyPairNeeds are the values of formField.Needs for the fields of certificates and raw keys.
var keyPairNeeds = map[provision.Need]string{
	provision.NeedX509: "x509", provision.NeedCertificate: "certificate", provision.NeedKeyPair: "key-pair",
	provision.NeedRPK: "rpk", provision.NeedBootstrapRPK: "bootstrap-rpk",
}

// modesOf returns a device with only the security modes that a form or a registration has.
func modesOf(value func(name string) string) *provision.Device {
	return &provision.Device{Mode: provision.SecurityMode(value("securityMode")), BootstrapMode: provision.SecurityMode(value("bootstrapSecurityMode"))}
}

// isForOtherModes reports whether a field of certificates or raw keys is of no use with a device's modes.
func isForOtherModes(f *provision.Field, d *provision.Device) bool {
	return keyPairNeeds[f.Need] != "" && !f.Fits(d.Mode, d.BootstrapSecurity())
}

// clearKeyPairSettings adds to a change of settings what the form cannot or need not empty by hand:
// the fields of a mode that the device leaves, and the private key of a public key that it loses.
func clearKeyPairSettings(form url.Values, fields []provision.Field, changed map[string]string) {
	former := func(name string) string { return form.Get("was." + name) }
	was, now := modesOf(former), modesOf(form.Get)
	clearUnlessTyped := func(name string) {
		if _, typed := changed[name]; !typed {
			changed[name] = ""
		}
	}
	for _, f := range fields {
		if isForOtherModes(&f, now) && !isForOtherModes(&f, was) && (former(f.Name) != "" || f.Name == fieldlabel.PrivateKeyField) {
			clearUnlessTyped(f.Name)
		}
	}
	if was.Mode.UsesKeyPair() != now.Mode.UsesKeyPair() && former("serverPublicKey") != "" {
		clearUnlessTyped("serverPublicKey")
	}
	if key := pinnedKeyOf(former); key != "" && (was.Mode != now.Mode || key != pinnedKeyOf(form.Get)) {
		clearUnlessTyped(fieldlabel.PrivateKeyField)
	}
}

func pinnedKeyOf(value func(name string) string) string {
	body, _ := json.Marshal(map[string]string{"x509ClientCertificate": value("x509ClientCertificate"), "rawPublicKey": value("rawPublicKey")}) // strings always encode
	d := provision.Device{}.Draft(body)
	return d.PinnedKey()
}

// describePEM returns a line about a certificate or public key, in place of its text.
func describePEM(text string) string {
	if all, err := pemfile.Certificates([]byte(text)); err == nil {
		c := all[0]
		return fmt.Sprintf("%s, issued by %s, valid until %s", c.Subject, cmp.Or(c.Issuer.CommonName, c.Issuer.String()), c.NotAfter.Format(time.DateOnly))
	}
	_, der, _ := pemfile.PublicKey([]byte(text)) // the API has checked it
	sum := sha256.Sum256(der)
	return fmt.Sprintf("P-256, SHA-256 %x…", sum[:8])
}
