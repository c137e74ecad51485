package pki

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/platform"
)

// RevocationsPath is the API path of the certificate revocation list of the caller's tenant.
const RevocationsPath = "/tenant/trusted-certificates/settings/crl"

// The response to an uploaded revocation file has these headers, which count the newly revoked and the
// already revoked certificates.
const (
	NewlyRevokedHeader   = "Dormouse-Newly-Revoked"
	AlreadyRevokedHeader = "Dormouse-Already-Revoked"
)

// Path returns the API path of a tenant's trusted certificates. The path for proofs of possession is
// the same with "-pop" appended.
func Path(tenant string) string {
	return platform.TenantsPath + "/" + url.PathEscape(tenant) + "/trusted-certificates"
}

// These are the values of a trusted certificate's status field.
const (
	Enabled  = "ENABLED"
	Disabled = "DISABLED"
)

// Change holds the fields of a trusted certificate that an API client may set. Fields that are nil stay
// unchanged.
type Change struct {
	PEM              *string `json:"certInPemFormat,omitempty"`
	Status           *string `json:"status,omitempty"`
	Name             *string `json:"name,omitempty"`
	AutoRegistration *bool   `json:"autoRegistrationEnabled,omitempty"`
}

// NewCertificates is the request that adds several trusted certificates at once.
type NewCertificates struct {
	Certificates []Change `json:"certificates"`
}

// Certificate is the API representation of a CA certificate that a tenant trusts.
type Certificate struct {
	Self             string             `json:"self"`
	Fingerprint      string             `json:"fingerprint"`
	SHA256           string             `json:"sha256"`
	Name             string             `json:"name"`
	Status           string             `json:"status"`
	AutoRegistration bool               `json:"autoRegistrationEnabled"`
	RegistersDevices bool               `json:"registersDevices"`
	Revoked          bool               `json:"revoked"`
	DisabledAbove    string             `json:"disabledAbove,omitempty"`
	EnabledBeside    string             `json:"enabledBeside,omitempty"`
	EndAbove         platform.Timestamp `json:"endAbove,omitzero"`
	Own              bool               `json:"tenantCertificateAuthority"`
	Subject          string             `json:"subject"`
	Issuer           string             `json:"issuer"`
	Serial           string             `json:"serialNumber"`
	SerialHex        string             `json:"serialNumberInHex"`
	NotBefore        platform.Timestamp `json:"notBefore"`
	NotAfter         platform.Timestamp `json:"notAfter"`
	Algorithm        string             `json:"algorithmName"`
	Version          int                `json:"version"`
	PEM              string             `json:"certInPemFormat"`
	Proven           bool               `json:"proofOfPossessionValid"`
	Code             string             `json:"proofOfPossessionUnsignedVerificationCode,omitempty"`
	CodeUntil        platform.Timestamp `json:"proofOfPossessionVerificationCodeUsableUntil,omitzero"`

	CA CAID `json:"-"` // the ID by which a session's Proof refers to this CA
}

// SignedCode is the request body of a proof of possession. It contains the verification code's
// signature, made with the CA's private key.
type SignedCode struct {
	Signature string `json:"proofOfPossessionSignedVerificationCode"`
}

// Revocation is an entry of a tenant's revocation list.
type Revocation struct {
	Serial string             `json:"serialNumberInHex"`
	Date   platform.Timestamp `json:"revocationDate,omitzero"`
	Issuer string             `json:"issuer,omitempty"` // if empty, the serial number is revoked for every CA
}

// Revocations is the body of a request that revokes certificates.
type Revocations struct {
	List []Revocation `json:"crls"`
}

// RevocationCount gives the number of certificates that a request newly revoked, and the number that
// were already revoked.
type RevocationCount struct{ Newly, Already int }

// HasEndedAbove reports whether a trusted CA higher in the certificate's chain has expired by now.
func (c *Certificate) HasEndedAbove(now time.Time) bool {
	return !c.EndAbove.IsZero() && now.After(c.EndAbove.Time)
}

// Fingerprint returns the identifier of a certificate in the API, which is its SHA-1 hash in hex, as in
// Cumulocity IoT. The fingerprint is never used for trust decisions.
func Fingerprint(c *x509.Certificate) string {
	sum := sha1.Sum(c.Raw)
	return hex.EncodeToString(sum[:])
}

// plainHex converts a hex string to lower case, and removes the colons and spaces that tools insert
// between digits.
func plainHex(text string) string {
	return strings.ToLower(strings.NewReplacer(":", "", " ", "").Replace(text))
}

// view returns the API representation of the tenant's trusted certificate a.
func (s *snapshot) view(t *tenantTrust, a *authority) Certificate {
	c := a.cert
	sum := sha256.Sum256(c.Raw)
	v := Certificate{
		Self: Path(t.name) + "/" + a.fingerprint, Fingerprint: a.fingerprint, SHA256: hex.EncodeToString(sum[:]), Name: a.Name, Status: Enabled,
		AutoRegistration: a.AutoRegistration, RegistersDevices: a.registers() && a.valid.has(time.Now()) && s.registrarOf(a) == t, Revoked: a.revoked, Own: a.Own,
		Subject: c.Subject.String(), Issuer: c.Issuer.String(), Serial: c.SerialNumber.String(), SerialHex: c.SerialNumber.Text(16),
		NotBefore: timestamp(c.NotBefore), NotAfter: timestamp(c.NotAfter), Algorithm: algorithmName(c.SignatureAlgorithm), Version: c.Version,
		PEM: base64.StdEncoding.EncodeToString(c.Raw), Proven: a.proven(), Code: a.Code, CodeUntil: timestamp(a.CodeUntil), CA: a.id(),
	}
	if a.Disabled {
		v.Status = Disabled
	} else if a.disabledBy != nil {
		v.DisabledAbove = a.disabledBy.Name
	}
	if other := t.anchors[a.id()]; a.Disabled && other != nil && !other.revoked {
		v.EnabledBeside = other.fingerprint
	}
	if a.until.Before(c.NotAfter) {
		v.EndAbove = timestamp(a.until)
	}
	return v
}

func timestamp(t time.Time) platform.Timestamp { return platform.Timestamp{Time: t} }

// algorithmName returns the Java name of a signature algorithm, such as SHA256withECDSA.
func algorithmName(a x509.SignatureAlgorithm) string {
	if hash, isECDSA := strings.CutPrefix(a.String(), "ECDSA-"); isECDSA {
		return hash + "withECDSA"
	}
	return strings.Replace(a.String(), "-", "with", 1)
}
