package client

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/provision"
)

// ServerCertificate is one of the cluster's own, as a device is told of it. The bytes are DER.
type ServerCertificate struct {
	Certificate []byte
	CA          []byte // nil if it is self-signed
	PublicKey   []byte // the SubjectPublicKeyInfo
	ServerName  string // the SNI that the device must send to get it; "" if the host of its URI will do
}

// Certificates returns the cluster's certificate with a name. For "" it returns the one that a
// server shows to a device that asks for host. It must not block.
type Certificates func(name, host string, bootstrap bool) (ServerCertificate, error)

var keyPairModes = map[provision.SecurityMode]bootstrap.Mode{provision.RPK: bootstrap.RPK, provision.X509: bootstrap.X509, provision.EST: bootstrap.EST}

// usages are in the order of their numbers in /0/x/15.
var usages = []provision.CertificateUsage{provision.UsageCAConstraint, provision.UsageServiceCertificate, provision.UsageTrustAnchor, provision.UsageDomainIssued}

// serverKeyPair returns the security of an LwM2M server for a device with a key pair.
func (c *Configs) serverKeyPair(d *provision.Device, uri string) (s bootstrap.Security, err error) {
	s = bootstrap.Security{Mode: keyPairModes[d.Mode], Key: bootstrap.NewSecret(d.PrivateKey.Bytes()), ServerKey: d.ServerPublicKey}
	if s.Public = d.Certificate; d.Mode == provision.RPK {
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

func (c *Configs) addOurCertificate(s *bootstrap.Security, name, uri string, atBootstrap bool) error {
	address, err := url.Parse(uri)
	if err != nil || c.Certificates == nil {
		return fmt.Errorf("%w: no server certificate is known for %q", bootstrap.ErrUnconfigured, uri)
	}
	ours, err := c.Certificates(name, address.Hostname(), atBootstrap)
	s.ServerKey, s.ServerCA, s.ServerName = ours.Certificate, ours.CA, ours.ServerName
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

// proofHolds reports whether the DTLS session may go on. It ends a session with a key pair whose
// proof has lapsed, or whose registration has changed.
func (a *account) proofHolds(now time.Time, fx *endpoint.Effects) bool {
	proof := a.secure.Proof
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
