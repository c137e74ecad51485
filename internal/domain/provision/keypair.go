package provision

import (
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"strings"

	"dormouse/internal/util/pemfile"
)

// maxCertificateName is the maximum length in bytes of a serverPublicKey value that is treated as the
// name of a server certificate. Every encoded key or certificate is longer.
const maxCertificateName = 64

// UsesKeyPair reports whether the security mode authenticates a device with a certificate or a raw
// public key.
func (m SecurityMode) UsesKeyPair() bool { return m == X509 || m == RPK || m == EST }

// UsesKeyPair reports whether the device authenticates with a certificate or a raw public key at the
// LwM2M server or the bootstrap server.
func (d *Device) UsesKeyPair() bool { return d.Mode.UsesKeyPair() || d.BootstrapMode.UsesKeyPair() }

// KeyIdentity returns a string that identifies a public key, or "" for an empty key. The string is used to
// compare keys, and to reserve a key for one device in the same way as a PSK identity. It is not valid UTF-8,
// so it cannot collide with a PSK identity. publicKey is a DER-encoded SubjectPublicKeyInfo.
func KeyIdentity(publicKey []byte) string {
	if len(publicKey) == 0 {
		return ""
	}
	sum := sha256.Sum256(publicKey)
	return "\xff" + string(sum[:])
}

// PinnedKey returns the KeyIdentity of the only key that the device may use at the LwM2M server: the
// key of its stored certificate, or else its raw public key. It returns "" if the device has neither.
func (d *Device) PinnedKey() string {
	if c, err := x509.ParseCertificate(d.Certificate); err == nil {
		return KeyIdentity(c.RawSubjectPublicKeyInfo)
	}
	return KeyIdentity(d.RawPublicKey)
}

// BootstrapKey returns the KeyIdentity of the raw public key that the device uses at the bootstrap
// server, or "" if the bootstrap security mode is not RPK.
func (d *Device) BootstrapKey() string {
	switch {
	case d.BootstrapSecurity() != RPK:
		return ""
	case len(d.BootstrapRawPublicKey) > 0:
		return KeyIdentity(d.BootstrapRawPublicKey)
	}
	return KeyIdentity(d.RawPublicKey)
}

// pemField returns the functions that handle a certificate or public key field of a device configuration. The
// field accepts any format that package pemfile supports, is stored as DER, and is shown as PEM. The argument
// block is the PEM block type.
func pemField[T any](block string, decode func(text []byte) (der []byte, key crypto.PublicKey, err error), at func(*T) *[]byte) ops[T] {
	o := octets(at)
	o.parse = func(c check, t *T, s string) (reason string) {
		*at(t), reason = c.decodeDER(s, decode)
		return reason
	}
	o.text = func(t *T) (string, bool) {
		if len(*at(t)) == 0 {
			return "", false
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: block, Bytes: *at(t)})), true
	}
	return o
}

// privateKey returns the functions that handle a private key field of a device configuration. The key is
// stored in PKCS#8 form alongside the pre-shared keys, and is never shown.
func privateKey[T any](at func(*T) *Key) ops[T] {
	o := key(at)
	o.parse = func(c check, t *T, s string) string {
		der, reason := c.decodeDER(s, decodePrivateKey)
		*at(t) = NewKey(der)
		return reason
	}
	return o
}

// decodeDER converts the key or certificate s to DER with the given function. It checks that the key uses the
// P-256 curve and that the result fits the field's size limit. The result reason describes the problem, and
// is empty on success.
func (c check) decodeDER(s string, decode func([]byte) ([]byte, crypto.PublicKey, error)) (der []byte, reason string) {
	der, key, err := decode([]byte(s))
	if err == nil {
		err = pemfile.RequireP256(key)
	}
	switch {
	case err != nil:
		return nil, "cannot be used: " + err.Error()
	case int64(len(der)) > c.Max:
		return nil, fmt.Sprintf("has %d bytes in DER encoding, but the limit is %d", len(der), c.Max)
	}
	return der, ""
}

// decodeCertificate parses a certificate chain and returns the device's own certificate as DER, with
// its public key. The rest of the chain is dropped because the resource /0/x/3 holds only one
// certificate.
func decodeCertificate(text []byte) ([]byte, crypto.PublicKey, error) {
	chain, err := pemfile.Chain(text)
	if err != nil {
		return nil, nil, err
	}
	return chain[0].Raw, chain[0].PublicKey, nil
}

func decodePublicKey(text []byte) ([]byte, crypto.PublicKey, error) {
	key, der, err := pemfile.PublicKey(text)
	return der, key, err
}

func decodePrivateKey(text []byte) ([]byte, crypto.PublicKey, error) {
	key, err := pemfile.PrivateKey(text)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return der, key.Public(), err
}

// pemAsLine returns the content of a PEM block as one line of base64.
func pemAsLine(text string) string {
	block, _ := pem.Decode([]byte(text))
	return base64.StdEncoding.EncodeToString(block.Bytes) // block is not nil, because pemField produced the text
}

// serverKey returns the functions that handle the serverPublicKey field of a device configuration. A short
// value may be either a certificate's name or encoded bytes. Only the security mode decides which, and the
// mode may not have been parsed yet. Parsing therefore keeps both interpretations, and resolveServerKey later
// discards one.
func serverKey() ops[Device] {
	o := octets(func(d *Device) *[]byte { return &d.ServerPublicKey })
	parseBytes := o.parse
	o.parse = func(c check, d *Device, s string) string {
		d.ServerPublicKey = nil
		d.ServerCertificate = ""
		if block, _ := pem.Decode([]byte(s)); block != nil && (block.Type == "CERTIFICATE" || block.Type == "PUBLIC KEY") {
			s = hex.EncodeToString(block.Bytes)
		}
		reason := parseBytes(c, d, s)
		if len(s) > maxCertificateName {
			return reason
		}
		d.ServerCertificate = s
		return c.length(s)
	}
	o.text = func(d *Device) (string, bool) {
		if d.ServerCertificate != "" {
			return d.ServerCertificate, true
		}
		return hex.EncodeToString(d.ServerPublicKey), len(d.ServerPublicKey) > 0
	}
	o.clear = func(d *Device) {
		d.ServerPublicKey = nil
		d.ServerCertificate = ""
	}
	return o
}

// resolveServerKey decides whether serverPublicKey is a certificate name or encoded bytes, and clears
// the other interpretation. Modes that use a key pair prefer the name, and other modes prefer the
// bytes.
func (d *Device) resolveServerKey(mode SecurityMode) {
	switch {
	case d.ServerCertificate == "":
	case mode.UsesKeyPair():
		d.ServerPublicKey = nil
	case len(d.ServerPublicKey) > 0:
		d.ServerCertificate = ""
	}
}

// checkServerKey records an error if the serverPublicKey field does not suit the device's security mode
// or names an unknown server certificate.
func (b *builder) checkServerKey() {
	d := &b.device
	d.resolveServerKey(d.Mode)
	switch {
	case d.Mode == "":
	case !d.Mode.UsesKeyPair() && d.ServerCertificate != "":
		b.about("serverPublicKey", "must be in hex or base64")
	case d.Mode.UsesKeyPair() && len(d.ServerPublicKey) > 0:
		_, notKey := x509.ParsePKIXPublicKey(d.ServerPublicKey)
		_, notCertificate := x509.ParseCertificate(d.ServerPublicKey)
		if d.Mode == RPK && notKey != nil {
			b.about("serverPublicKey", "must be the name of a server certificate, or a public key")
		} else if d.Mode != RPK && notCertificate != nil {
			b.about("serverPublicKey", "must be the name of a server certificate, or a certificate")
		}
	case d.ServerCertificate != "" && b.rules.HasServerCertificate != nil && !b.rules.HasServerCertificate(d.ServerCertificate):
		b.about("serverPublicKey", "is not the name of a server certificate of this cluster")
	}
}

// checkKeyPair checks that the certificate's common name is the device's endpoint name and that the
// private key matches the public key. It also rejects a private key that bootstrap would send
// unencrypted.
func (b *builder) checkKeyPair() {
	d := &b.device
	public := d.RawPublicKey
	field := "rawPublicKey"
	if d.Mode == X509 {
		field = "x509ClientCertificate"
		if c, err := x509.ParseCertificate(d.Certificate); err == nil {
			public = c.RawSubjectPublicKeyInfo
			if d.Endpoint != "" && c.Subject.CommonName != d.Endpoint {
				b.about(field, fmt.Sprintf("is issued to %.100q, but its common name (CN) must be the endpoint id", c.Subject.CommonName))
			}
		}
	}
	if d.PrivateKey.IsZero() || b.faulty(field) || d.Mode == "" {
		return
	}
	private, err := pemfile.PrivateKey(d.PrivateKey.Bytes())
	switch key, missing := x509.ParsePKIXPublicKey(public); {
	case missing != nil:
		b.against("x509ClientPrivateKey", "must not be specified without %s", field)
	case err != nil || !pemfile.Matches(private, key):
		b.against("x509ClientPrivateKey", "does not match %s", field)
	case d.BootstrapSecurity() == NoSec:
		b.against("x509ClientPrivateKey", "must not be specified with %s NO_SEC, because bootstrap would send the key unencrypted",
			"bootstrapSecurityMode")
	}
}

// needModes maps the precondition of a device configuration field (its Need) to the security modes in which
// the field may be set.
var needModes = map[Need][]string{
	NeedX509:        {string(X509)},
	NeedCertificate: {string(X509), string(EST)},
	NeedKeyPair:     {string(X509), string(RPK)},
	NeedRPK:         {string(RPK)},
}

// Fits reports whether the field may be set for a device with the given security modes for the LwM2M
// server and the bootstrap server.
func (f *Field) Fits(mode, bootstrapMode SecurityMode) bool {
	s := situation{mode: mode, bootstrapMode: bootstrapMode}
	return s.need(f.Need, true) == ""
}

// canonicalChoice converts Cumulocity IoT's alternative spelling "X.509" to the X509 security mode, and
// returns other values unchanged.
func canonicalChoice(s string) string {
	if strings.EqualFold(s, "X.509") {
		return string(X509)
	}
	return s
}
