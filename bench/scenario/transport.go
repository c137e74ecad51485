package scenario

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/lwm2m"
)

// UsesTCP reports whether any group uses CoAP over TCP or TLS.
func (s *Scenario) UsesTCP() bool {
	return slices.ContainsFunc(s.Groups, func(g *Group) bool { return g.TCP })
}

// checkTransport rejects keys of a group that do not fit its transport.
func (g *Group) checkTransport(given map[string]bool) error {
	switch {
	case g.Resume && (g.TCP || g.Security == Plain):
		return errors.New(`the key "resume" requires DTLS`)
	case !g.TCP:
		return nil
	case g.Security != Plain && g.Security != X509:
		return errors.New(`"transport: tcp" requires the key "security" to be none or x509`)
	case g.Version == lwm2m.V1_0:
		return errors.New(`"transport: tcp" requires LwM2M version 1.1 or 1.2`)
	}
	for _, key := range []string{"suite", "loss", "notifications", "meter"} {
		if given[key] {
			return fmt.Errorf(`"transport: tcp" cannot be combined with the key %q`, key)
		}
	}
	return nil
}

// checkTransport rejects an action that the transport of the load's group does not have.
func (l *Load) checkTransport() error {
	switch g := l.Group; {
	case l.Action == Connect && !g.TCP && g.Security == Plain:
		return fmt.Errorf(`"do: connect" requires DTLS or TCP, but group %q uses plain CoAP over UDP`, g.Name)
	case l.Action == Stall && !g.TCP:
		return fmt.Errorf(`"do: stall" requires "transport: tcp", but group %q uses UDP`, g.Name)
	}
	return nil
}
