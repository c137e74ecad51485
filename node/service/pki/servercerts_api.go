package pki

import (
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/pemfile"
	"dormouse/node/api"
)

// ServerCertificatesPath is the base path of the API routes for server certificates.
const ServerCertificatesPath = "/service/lwm2m-agent/serverCertificates"

// NewServerCertificate is the request to add a server certificate. It sets either Hosts, for a certificate
// that the cluster generates, or Certificate and PrivateKey.
type NewServerCertificate struct {
	Name        string   `json:"name"`
	Server      Server   `json:"server"`
	Default     bool     `json:"default,omitempty"`
	Hosts       []string `json:"hosts,omitempty"`
	Certificate string   `json:"certificate,omitempty"`
	PrivateKey  string   `json:"privateKey,omitempty"`
}

// ServerView is the API representation of a server certificate.
type ServerView struct {
	Name        string    `json:"name"`
	Server      Server    `json:"server"`
	Default     bool      `json:"default"`
	Hosts       []string  `json:"hosts"`
	Subject     string    `json:"subject"`
	Issuer      string    `json:"issuer"`
	NotBefore   time.Time `json:"notBefore"`
	NotAfter    time.Time `json:"notAfter"`
	SHA256      string    `json:"sha256"`
	Certificate string    `json:"certificate"`
	CA          string    `json:"ca,omitempty"`
	Object0     Object0   `json:"object0"`
	Warnings    []string  `json:"warnings,omitempty"`
}

// Object0 holds the values to write into a device's LwM2M Security object (object 0) so that the device
// trusts a server certificate. Binary values are in hex.
type Object0 struct {
	Certificate  string `json:"certificate"`
	CA           string `json:"ca,omitempty"`
	RawPublicKey string `json:"rawPublicKey"`
	SNI          string `json:"sni,omitempty"`
}

// View returns the API representation of the certificate c, which must be in the set.
func (s ServerSet) View(c *ServerCertificate, now time.Time) ServerView {
	leaf := c.Leaf()
	v := ServerView{
		Name: c.Name, Server: c.Server, Default: c.Default, Hosts: append([]string{}, c.Hosts()...), Subject: leaf.Subject.String(), Issuer: leaf.Issuer.String(),
		NotBefore: leaf.NotBefore, NotAfter: c.End(), SHA256: AuthorityFingerprint(leaf), Certificate: pemfile.Encode(leaf),
		Object0:  Object0{Certificate: hex.EncodeToString(leaf.Raw), RawPublicKey: hex.EncodeToString(leaf.RawSubjectPublicKeyInfo), SNI: s.SNI(c, now)},
		Warnings: s.warnings(c, now),
	}
	if issuer := c.CA(); issuer != nil {
		v.CA = pemfile.Encode(issuer)
		v.Object0.CA = hex.EncodeToString(issuer.Raw)
	}
	return v
}

// warnings returns the reasons why devices may not be offered a server certificate, or may not accept
// it (RFC 7925 section 4.4).
func (s ServerSet) warnings(c *ServerCertificate, now time.Time) (list []string) {
	warnIf := func(applies bool, warning string) {
		if applies {
			list = append(list, warning)
		}
	}
	isChosen := func(host string) bool { return !isAddress(host) && s.Choose(c.Server, host, now) == c }
	warnIf(c.keyErr != nil, "The private key cannot be decrypted with this node's seal keys, so handshakes with this certificate fail.")
	warnIf(now.Before(c.Leaf().NotBefore), "The certificate is not valid yet.")
	warnIf(now.After(c.End()), "The certificate has expired.")
	warnIf(!c.Default && !slices.ContainsFunc(c.Hosts(), isChosen), "No device is offered this certificate until you make it the default, because no host name (SNI) selects it.")
	warnIf(slices.ContainsFunc(c.Chain, func(c *x509.Certificate) bool { return c.PublicKeyAlgorithm == x509.RSA }), "The certificate chain contains an RSA key, which constrained devices cannot verify.")
	warnIf(len(c.Chain) > 3, "The chain has more than three certificates, which constrained devices are not required to accept.")
	return list
}

// ServerFiles lists the file names that ServerCertificate.File accepts.
var ServerFiles = []string{"certificate.pem", "certificate.der", "ca.pem", "ca.der", "public-key.pem", "public-key.der"}

// File returns the certificate, its CA or its public key in PEM or DER, as selected by a name from
// ServerFiles. It returns api.ErrNotFound for other names, and for the CA if the chain does not include
// one.
func (c *ServerCertificate) File(name string) ([]byte, error) {
	if !slices.Contains(ServerFiles, name) {
		return nil, api.Refuse(api.ErrNotFound, "Unknown file name. The files available for a server certificate are %s.", strings.Join(ServerFiles, ", "))
	}
	part, encoding, _ := strings.Cut(name, ".")
	block := pem.Block{Type: "CERTIFICATE", Bytes: c.Leaf().Raw}
	switch {
	case part == "public-key":
		block = pem.Block{Type: "PUBLIC KEY", Bytes: c.Leaf().RawSubjectPublicKeyInfo}
	case part == "ca" && c.CA() == nil:
		return nil, api.Refuse(api.ErrNotFound, "No CA file is available because the certificate %q was added without its CA.", c.Name)
	case part == "ca":
		block.Bytes = c.CA().Raw
	}
	if encoding == "der" {
		return block.Bytes, nil
	}
	return pem.EncodeToMemory(&block), nil
}
