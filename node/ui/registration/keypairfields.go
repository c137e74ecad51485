package registration

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"dormouse/internal/domain/provision"
	"dormouse/internal/util/pemfile"
	"dormouse/node/ui/web"
)

// keyPairNeeds gives the value of formField.Needs for the fields of certificates and raw public keys.
var keyPairNeeds = map[provision.Need]string{
	provision.NeedX509: "x509", provision.NeedCertificate: "certificate", provision.NeedKeyPair: "key-pair",
	provision.NeedRPK: "rpk", provision.NeedBootstrapRPK: "bootstrap-rpk",
}

// modesOf returns a device in which only the two security modes are set. The function value looks them
// up in a form or a device configuration.
func modesOf(value func(name string) string) *provision.Device {
	return &provision.Device{
		Mode:          provision.SecurityMode(value("securityMode")),
		BootstrapMode: provision.SecurityMode(value("bootstrapSecurityMode")),
	}
}

// isForOtherModes reports whether f is a field for certificates or raw public keys that the device's
// security modes do not use.
func isForOtherModes(f *provision.Field, d *provision.Device) bool {
	return keyPairNeeds[f.Need] != "" && !f.Fits(d.Mode, d.BootstrapSecurity())
}

// clearKeyPairSettings adds empty values to changed for the settings that the user cannot, or should
// not have to, clear by hand. These are the fields of a security mode that the device no longer uses,
// the server's public key if the device starts or stops using a key pair, and the private key if the
// device's public key or security mode changes. Values that the user entered are kept. The maps own and wanted
// hold the device's settings before and after the edit.
func clearKeyPairSettings(own, wanted map[string]string, fields []provision.Field, changed map[string]string) {
	former := func(name string) string { return own[name] }
	entered := func(name string) string { return wanted[name] }
	was := modesOf(former)
	now := modesOf(entered)
	clearUnlessTyped := func(name string) {
		if _, typed := changed[name]; !typed {
			changed[name] = ""
		}
	}
	for _, f := range fields {
		if isForOtherModes(&f, now) && !isForOtherModes(&f, was) &&
			(former(f.Name) != "" || f.Name == web.PrivateKeyField) {
			clearUnlessTyped(f.Name)
		}
	}
	if was.Mode.UsesKeyPair() != now.Mode.UsesKeyPair() && former("serverPublicKey") != "" {
		clearUnlessTyped("serverPublicKey")
	}
	if key := pinnedKeyOf(former); key != "" && (was.Mode != now.Mode || key != pinnedKeyOf(entered)) {
		clearUnlessTyped(web.PrivateKeyField)
	}
}

func pinnedKeyOf(value func(name string) string) string {
	// strings always encode
	body, _ := json.Marshal(map[string]string{
		"x509ClientCertificate": value("x509ClientCertificate"), "rawPublicKey": value("rawPublicKey"),
	})
	d := provision.Device{}.Draft(body)
	return d.PinnedKey()
}

// describePEM returns a one-line summary of a certificate or public key, which the page shows instead
// of the PEM text.
func describePEM(text string) string {
	if all, err := pemfile.Certificates([]byte(text)); err == nil {
		c := all[0]
		return fmt.Sprintf("%s, issued by %s, valid until %s", c.Subject,
			cmp.Or(c.Issuer.CommonName, c.Issuer.String()), c.NotAfter.Format(time.DateOnly))
	}
	_, der, _ := pemfile.PublicKey([]byte(text)) // the API has checked it
	sum := sha256.Sum256(der)
	return fmt.Sprintf("P-256, SHA-256 %x…", sum[:8])
}
