package bootstrap

import (
	"slices"

	"dormouse/codec/lwm2m"
)

// KeyPair holds the credentials that bootstrap writes to a device in the RPK, X509 and EST security
// modes, in addition to Security.Key and Security.ServerKey. Empty fields are not written, so the
// device keeps its factory-installed keys.
type KeyPair struct {
	Public     []byte // /0/x/3: the device's certificate or SubjectPublicKeyInfo, DER
	ServerCA   []byte // the CA of the certificate in Security.ServerKey, DER
	ServerName string // /0/x/14: the server name (SNI) that the device sends
	// UnnamedKey replaces Security.ServerKey for devices older than LwM2M 1.1. Such devices have no SNI
	// resource (/0/x/14), so they cannot ask the server to present Security.ServerKey.
	UnnamedKey []byte
	Usage      *uint8 // /0/x/15; if nil, ServerCA (if set) is written as the trust anchor
}

// Certificate usages of /0/x/15 (RFC 6698 section 2.1.1).
const (
	usageCAConstraint = 0
	usageDomainIssued = 3 // the behaviour of an LwM2M 1.0 device
	usageTrustAnchor  = 2
)

func (m Mode) usesKeyPair() bool { return m == RPK || m == X509 || m == EST }

// keepsKeys reports whether the device should continue to use its existing private key, which is the
// case in the RPK and X509 modes if no key is configured.
func (s *Security) keepsKeys() bool { return (s.Mode == RPK || s.Mode == X509) && s.Key.Len() == 0 }

// keepsKeys reports whether the device should continue to use its existing private key for at least one
// of the configured servers.
func (c *Config) keepsKeys() bool {
	return slices.ContainsFunc(c.Servers, func(s Server) bool { return s.keepsKeys() })
}

// missingKey returns a hint to append to the error message when a device rejects a configuration that
// relies on the device's own private key. For other configurations it returns "".
func (s *Session) missingKey() string {
	if !s.config.keepsKeys() {
		return ""
	}
	return "; if the device's Security instance has no private key, specify x509ClientPrivateKey"
}

// keepsInstance reports whether the server's Security object (/0) instance holds something that bootstrap cannot write
// again. Such an instance is written over instead of being deleted.
func (s Server) keepsInstance() bool { return s.keepsKeys() || s.KeepsSMSNumber }

// moveToKeptInstances makes bootstrap reuse the device's existing Security object (/0) instances for the
// servers that rely on the keys or the SMS number in them. A newly created instance would have neither. If
// the configuration selects the instances explicitly with its Offset field, nothing is changed.
func (n *numbers) moveToKeptInstances(c *Config, f *found) {
	if c.Offset != nil {
		return
	}
	for i := range c.Servers {
		unused := slices.IndexFunc(f.security, func(instance uint16) bool {
			return !slices.Contains(n.servers, instance) && (n.account == nil || instance != *n.account)
		})
		if c.Servers[i].keepsInstance() && !slices.Contains(f.security, n.servers[i]) && unused >= 0 {
			n.servers[i] = f.security[unused]
		}
	}
}

// securityInstance returns the resources to write to one Security object (/0) instance. It omits empty
// keys in the key pair modes, and resources that the device's LwM2M version does not have.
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

// trustAnchor returns the values with which a device verifies the server: Server Public Key (/0/x/4) and
// Certificate Usage (/0/x/15). The result usage is nil if that resource should not be written. Devices older
// than LwM2M 1.1 have no certificate usages and compare the server's certificate directly, so for them
// serverKey is never the CA's certificate.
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

// withheld returns a message suffix that describes the settings that could not be applied because the
// device is older than LwM2M 1.1. It returns "" if there are no such settings.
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
		text += "; the certificate usage was not written, because the device is treated as an LwM2M 1.0 device"
	}
	if certificate {
		text += "; the device received the server certificate for the host in its server URI instead of the selected certificate, " +
			"because it is treated as an LwM2M 1.0 device"
	}
	return text
}
