package client

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/internal/domain/provision"
)

// ServerCertificate describes one of the cluster's server certificates in the form that bootstrap
// writes to a device. All byte slices are DER-encoded.
type ServerCertificate struct {
	Certificate []byte
	CA          []byte // the issuer's certificate; nil if Certificate is self-signed
	PublicKey   []byte // the SubjectPublicKeyInfo
	ServerName  string // the SNI that selects this certificate; "" if the host of the server URI selects it
}

// Certificates is a function that looks up one of the cluster's server certificates by name. If name is
// "", it returns the certificate that the server presents to a device that connects to host. It must
// not block.
type Certificates func(name, host string, bootstrap bool) (ServerCertificate, error)

var keyPairModes = map[provision.SecurityMode]bootstrap.Mode{provision.RPK: bootstrap.RPK, provision.X509: bootstrap.X509, provision.EST: bootstrap.EST}

// usages lists the certificate usages so that each index is the usage's number in resource /0/x/15.
var usages = []provision.CertificateUsage{provision.UsageCAConstraint, provision.UsageServiceCertificate, provision.UsageTrustAnchor, provision.UsageDomainIssued}

// serverKeyPair returns the security settings that bootstrap writes for the LwM2M server at uri when
// the device authenticates with a key pair. If the device's configuration has no server public key, the
// cluster's own certificate is used.
func (c *Configs) serverKeyPair(d *provision.Device, uri string) (s bootstrap.Security, err error) {
	s = bootstrap.Security{Mode: keyPairModes[d.Mode], Key: bootstrap.NewSecret(d.PrivateKey.Bytes()), ServerKey: d.ServerPublicKey}
	s.Public = d.Certificate
	if d.Mode == provision.RPK {
		s.Public = d.RawPublicKey
	}
	if i := slices.Index(usages, d.CertificateUsage); i >= 0 {
		s.Usage = new(uint8(i))
	}
	if len(s.ServerKey) == 0 {
		err = c.addOurCertificate(&s, d.ServerCertificate, uri, false)
	}
	return s, err
}

// addOurCertificate fills in the server key, CA and server name of the bootstrap settings s from one of the
// cluster's server certificates. It selects the certificate by name or, if name is "", by the host of uri.
// When a name is given, it also sets s.UnnamedKey, the server key for devices that cannot send a server name
// (SNI).
func (c *Configs) addOurCertificate(s *bootstrap.Security, name, uri string, atBootstrap bool) error {
	address, err := url.Parse(uri)
	if err != nil || c.Certificates == nil {
		return fmt.Errorf("%w: no server certificate is known for %q", bootstrap.ErrUnconfigured, uri)
	}
	ours, err := c.Certificates(name, address.Hostname(), atBootstrap)
	s.ServerKey = ours.Certificate
	s.ServerCA = ours.CA
	s.ServerName = ours.ServerName
	if s.Mode == bootstrap.RPK {
		s.ServerKey = ours.PublicKey
	}
	if err == nil && name != "" {
		unnamed := bootstrap.Security{Mode: s.Mode}
		err = c.addOurCertificate(&unnamed, "", uri, atBootstrap)
		s.UnnamedKey = unnamed.ServerKey
	}
	return err
}

// proofHolds reports whether the device's DTLS session may continue. It rechecks sessions that were
// authenticated with a certificate or a raw public key. Such a session is closed if that certificate or key
// is no longer accepted, or if the device's configuration has changed.
func (a *account) proofHolds(now time.Time, fx *endpoint.Effects) bool {
	proof := a.secure.Peer().Proof
	if len(proof) == 0 {
		return true
	}
	why, err := a.shard.Env.JudgeProof(now, proof)
	if why == "" && a.current() {
		return err == nil
	}
	a.closeSecure(fx)
	if why != "" {
		refused := a.endpoint.Turned(a.at, &coap.Message{}, why)
		refused.Proof = string(proof)
		fx.Notices[len(fx.Notices)-1].Refused = refused
	}
	return false
}
