package bootstrap

import (
	"slices"

	"dormouse/codec/lwm2m"
)

// KeyPair is what a device gets in the modes RPK, X509 and EST, beside Security.Key and
// Security.ServerKey. What is empty is not written, so the keys from the factory stay.
type KeyPair struct {
	Public     []byte // /0/x/3: the device's certificate or SubjectPublicKeyInfo, DER
	ServerCA   []byte // the CA of the certificate in Security.ServerKey, DER
	ServerName string // /0/x/14
	// UnnamedKey replaces Security.ServerKey for a device before 1.1, which has no /0/x/14 to ask for that key.
	UnnamedKey []byte
	Usage      *uint8 // /0/x/15; nil: the CA as trust anchor, if there is one
}

// Certificate usages of /0/x/15 (RFC 6698 section 2.1.1).
const (
	usageCAConstraint = 0
	usageDomainIssued = 3 // what a device of 1.0 does
	usageTrustAnchor  = 2
)

func (m Mode) usesKeyPair() bool { return m == RPK || m == X509 || m == EST }

// keepsKeys reports that the device is to go on with a private key that it has.
func (s *Security) keepsKeys() bool { return (s.Mode == RPK || s.Mode == X509) && s.Key.Len() == 0 }

// keepsKeys reports that this holds for one of the servers.
func (c *Config) keepsKeys() bool {
	return slices.ContainsFunc(c.Servers, func(s Server) bool { return s.keepsKeys() })
}

// missingKey is a likely cause where a device rejects its configuration, or "".
func (s *Session) missingKey() string {
	if !s.config.keepsKeys() {
		return ""
	}
	return "; if its Security instance has no key, give x509ClientPrivateKey"
}

// moveToFactoryKeys gives each server that keeps its keys an instance of /0 that the device has, because
// a new instance has no keys. An offset says which instance that is, so it is obeyed.
func (n *numbers) moveToFactoryKeys(c *Config, f *found) {
	if c.Offset != nil {
		return
	}
	for i := range c.Servers {
		unused := slices.IndexFunc(f.security, func(instance uint16) bool {
			return !slices.Contains(n.servers, instance) && (n.account == nil || instance != *n.account)
		})
		if c.Servers[i].keepsKeys() && !slices.Contains(f.security, n.servers[i]) && unused >= 0 {
			n.servers[i] = f.security[unused]
		}
	}
}

// securityInstance returns an instance of /0 for a device of a version.
func securityInstance(at lwm2m.Path, uri string, bootstrap bool, s *Security, shortID uint16, version lwm2m.Version) []lwm2m.Node {
	nodes := securityNodes(at, uri, bootstrap, s, shortID)
	if !s.Mode.usesKeyPair() {
		return nodes
	}
	serverKey, usage := s.trustAnchor(version)
	out := nodes[:3:3] // URI, bootstrap server, mode
	for i, value := range [][]byte{s.Public, serverKey, s.Key.Reveal()} {
		if len(value) > 0 {
			out = append(out, lwm2m.Node{Path: at.Child(uint16(3 + i)), Value: lwm2m.Opaque(value)})
		}
	}
	out = append(out, nodes[6:]...) // the short server ID
	if s.ServerName != "" && !version.Less(lwm2m.V1_1) {
		out = append(out, lwm2m.Node{Path: at.Child(14), Value: lwm2m.String(s.ServerName)})
	}
	if usage != nil {
		out = append(out, lwm2m.Node{Path: at.Child(15), Value: lwm2m.Unsigned(uint64(*usage))})
	}
	return out
}

// trustAnchor returns /0/x/4, and /0/x/15 or nil. A device before 1.1 knows no usage: it compares
// the server's certificate itself.
func (s *Security) trustAnchor(version lwm2m.Version) (serverKey []byte, usage *uint8) {
	switch {
	case version.Less(lwm2m.V1_1) && s.UnnamedKey != nil:
		return s.UnnamedKey, nil
	case s.Mode == RPK || version.Less(lwm2m.V1_1):
		return s.ServerKey, nil
	case len(s.ServerCA) == 0:
		return s.ServerKey, s.Usage
	case s.Usage == nil:
		return s.ServerCA, new(uint8(usageTrustAnchor))
	case *s.Usage == usageCAConstraint || *s.Usage == usageTrustAnchor:
		return s.ServerCA, s.Usage
	}
	return s.ServerKey, s.Usage
}

// withheld names the settings that a device before 1.1 cannot be given, or is "".
func (s *Session) withheld() (text string) {
	if !s.r.Found.version.Less(lwm2m.V1_1) {
		return ""
	}
	var usage, certificate bool
	for i := range s.config.Servers {
		if k := &s.config.Servers[i].Security; k.Mode.usesKeyPair() {
			usage = usage || k.Mode != RPK && k.Usage != nil && *k.Usage != usageDomainIssued
			certificate = certificate || k.UnnamedKey != nil && !slices.Equal(k.UnnamedKey, k.ServerKey)
		}
	}
	if usage {
		text += "; the certificate usage was not written, because the device counts as LwM2M 1.0"
	}
	if certificate {
		text += "; the device got the server certificate of its URI's host, not the chosen one, because it counts as LwM2M 1.0"
	}
	return text
}
