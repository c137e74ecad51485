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

	"dormouse/internal/pemfile"
)

// maxCertificateName is the longest serverPublicKey that is taken for a name, in bytes. Any key
// or certificate is longer.
const maxCertificateName = 64

// UsesKeyPair reports whether a device proves itself by a certificate or a raw public key.
func (m SecurityMode) UsesKeyPair() bool { return m == X509 || m == RPK || m == EST }

// UsesKeyPair reports whether the device does so at either server.
func (d *Device) UsesKeyPair() bool { return d.Mode.UsesKeyPair() || d.BootstrapMode.UsesKeyPair() }

// KeyIdentity returns the name under which a public key, a SubjectPublicKeyInfo in DER, is claimed
// and compared. It is not UTF-8, so no PSK identity can be the same.
func KeyIdentity(publicKey []byte) string {
	if len(publicKey) == 0 {
		return ""
	}
	sum := sha256.Sum256(publicKey)
	return "\xff" + string(sum[:])
}

// PinnedKey returns the KeyIdentity of the one key with which the device may come to the LwM2M
// server: its raw public key, or the key of its stored certificate. It is "" if there is neither.
func (d *Device) PinnedKey() string {
	if c, err := x509.ParseCertificate(d.Certificate); err == nil {
		return KeyIdentity(c.RawSubjectPublicKeyInfo)
	}
	return KeyIdentity(d.RawPublicKey)
}

// BootstrapKey returns the KeyIdentity of the raw public key with which the device comes to the
// bootstrap server, or "" in another mode.
func (d *Device) BootstrapKey() string {
	switch {
	case d.BootstrapSecurity() != RPK:
		return ""
	case len(d.BootstrapRawPublicKey) > 0:
		return KeyIdentity(d.BootstrapRawPublicKey)
	}
	return KeyIdentity(d.RawPublicKey)
}

// pemField is a field that is read in any form that pemfile knows, stored as DER and shown as a PEM block.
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

// privateKey is stored as PKCS#8 with the pre-shared keys, and is never shown.
func privateKey[T any](at func(*T) *Key) ops[T] {
	o := key(at)
	o.parse = func(c check, t *T, s string) string {
		der, reason := c.decodeDER(s, decodePrivateKey)
		*at(t) = NewKey(der)
		return reason
	}
	return o
}

func (c check) decodeDER(s string, decode func([]byte) ([]byte, crypto.PublicKey, error)) (der []byte, reason string) {
	der, key, err := decode([]byte(s))
	if err == nil {
		err = pemfile.RequireP256(key)
	}
	switch {
	case err != nil:
		return nil, "cannot be used: " + err.Error()
	case int64(len(der)) > c.Max:
		return nil, fmt.Sprintf("has %d bytes as DER, at most %d", len(der), c.Max)
	}
	return der, ""
}

// decodeCertificate returns the device's own certificate of a chain: /0/x/3 has no room for the others.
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
	return base64.StdEncoding.EncodeToString(block.Bytes) // pemField wrote it
}

// serverKey is the field serverPublicKey. A short text may be a name or bytes, and the mode may not
// be known yet. So parse keeps both readings, and resolveServerKey drops one.
func serverKey() ops[Device] {
	o := octets(func(d *Device) *[]byte { return &d.ServerPublicKey })
	parseBytes := o.parse
	o.parse = func(c check, d *Device, s string) string {
		d.ServerPublicKey, d.ServerCertificate = nil, ""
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
	o.clear = func(d *Device) { d.ServerPublicKey, d.ServerCertificate = nil, "" }
	return o
}

// resolveServerKey keeps that reading of serverPublicKey which a mode has.
func (d *Device) resolveServerKey(mode SecurityMode) {
	switch {
	case d.ServerCertificate == "":
	case mode.UsesKeyPair():
		d.ServerPublicKey = nil
	case len(d.ServerPublicKey) > 0:
		d.ServerCertificate = ""
	}
}

// checkServerKey has the rules of serverPublicKey.
func (b *builder) checkServerKey() {
	d := &b.device
	d.resolveServerKey(d.Mode)
	switch {
	case d.Mode == "":
	case !d.Mode.UsesKeyPair() && d.ServerCertificate != "":
		b.about("serverPublicKey", "is neither hex nor base64")
	case d.Mode.UsesKeyPair() && len(d.ServerPublicKey) > 0:
		_, notKey := x509.ParsePKIXPublicKey(d.ServerPublicKey)
		_, notCertificate := x509.ParseCertificate(d.ServerPublicKey)
		if d.Mode == RPK && notKey != nil {
			b.about("serverPublicKey", "is neither the name of a server certificate nor a public key")
		} else if d.Mode != RPK && notCertificate != nil {
			b.about("serverPublicKey", "is neither the name of a server certificate nor a certificate")
		}
	case d.ServerCertificate != "" && b.rules.HasServerCertificate != nil && !b.rules.HasServerCertificate(d.ServerCertificate):
		b.about("serverPublicKey", "names no server certificate of this cluster")
	}
}

// checkKeyPair holds the certificate against the name, and the private key against its public part.
func (b *builder) checkKeyPair() {
	d := &b.device
	public, field := d.RawPublicKey, "rawPublicKey"
	if d.Mode == X509 {
		field = "x509ClientCertificate"
		if c, err := x509.ParseCertificate(d.Certificate); err == nil {
			if public = c.RawSubjectPublicKeyInfo; d.Endpoint != "" && c.Subject.CommonName != d.Endpoint {
				b.about(field, fmt.Sprintf("is issued to %.100q: its common name (CN) must be the endpoint id", c.Subject.CommonName))
			}
		}
	}
	if d.PrivateKey.IsZero() || b.faulty(field) || d.Mode == "" {
		return
	}
	private, err := pemfile.PrivateKey(d.PrivateKey.Bytes())
	switch key, missing := x509.ParsePKIXPublicKey(public); {
	case missing != nil:
		b.about("x509ClientPrivateKey", "must not be given without "+field)
	case err != nil || !pemfile.Matches(private, key):
		b.about("x509ClientPrivateKey", "does not belong to "+field)
	case d.BootstrapSecurity() == NoSec:
		b.about("x509ClientPrivateKey", "must not be given with bootstrapSecurityMode NO_SEC: bootstrap would send it unencrypted")
	}
}

// needModes are the values of securityMode with which a field of a Need may be given.
var needModes = map[Need][]string{
	NeedX509:        {string(X509)},
	NeedCertificate: {string(X509), string(EST)},
	NeedKeyPair:     {string(X509), string(RPK)},
	NeedRPK:         {string(RPK)},
}

// Fits reports whether the field may be given with these modes of the two connections.
func (f *Field) Fits(mode, bootstrapMode SecurityMode) bool {
	s := situation{mode: mode, bootstrapMode: bootstrapMode}
	return s.need(f.Need, true) == ""
}

// canonicalChoice turns the platform's other spelling of a mode into ours.
func canonicalChoice(s string) string {
	if strings.EqualFold(s, "X.509") {
		return string(X509)
	}
	return s
}
