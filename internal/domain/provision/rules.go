package provision

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
)

// Rules are what the settings of a node say about fields.
type Rules struct {
	// MaxRequestTimeout is the most that lwm2mRequestTimeout may be; 0: 600 s.
	MaxRequestTimeout time.Duration
	// ServerKnown: a bootstrap without lwm2mServerUri is given the address of this server
	// (--public-host).
	ServerKnown bool
	// Unreachable: generateBootstrapServerConfig has no address to write, for the same reason.
	Unreachable bool
	// Off are listeners that there are not: then there is no such address to give.
	Off Listeners
	// Bootstrap are the addresses of the bootstrap server, host:port in lower case, as far as
	// they are known. No device can register there.
	Bootstrap []string
	// HasServerCertificate reports whether serverPublicKey may be this name; nil: any name.
	HasServerCertificate func(name string) bool
}

// Listeners are those of the LwM2M and the bootstrap server, plain and over DTLS.
type Listeners struct{ CoAP, CoAPS, BootstrapCoAP, BootstrapCoAPS bool }

// knows says that there is an address of this server to give to a device.
func (r *Rules) knows(mode SecurityMode) bool {
	return r.ServerKnown && !(mode == NoSec && r.Off.CoAP) && !(mode != NoSec && r.Off.CoAPS)
}

// bounds are those of an integer.
func (c check) bounds() (least, most int64) {
	if c.Name != "lwm2mRequestTimeout" {
		return c.Min, c.Max
	}
	most = c.rules.MaxRequestTimeout.Milliseconds()
	most = cmp.Or(most, 600_000)
	return c.Min, max(c.Min, min(c.Max, most))
}

// Check holds a device that was put together or changed by code against all
// rules; the keys must be in it.
func (d Device) Check(rules Rules) Faults {
	b := builder{device: d, rules: rules, generated: true}
	b.device.Servers = append([]Server(nil), d.Servers...) // which the look at its values writes
	reread(&b, devices, &b.device, "")
	for i := range b.device.Servers {
		reread(&b, servers, &b.device.Servers[i], serverName(i))
	}
	b.related()
	return b.faults
}

// reread holds each value against its own rule: the one of its parser.
func reread[T any](b *builder, t *table[T], v *T, at string) {
	for i := range t.columns {
		c := &t.columns[i]
		if s, given := c.text(v); given {
			if reason := c.parse(check{&c.Field, b.rules}, v, s); reason != "" {
				b.fault(&c.Field, at, reason)
			}
		}
	}
}

// related has the rules between fields. A field that has a fault of its own is
// left alone by them, and so is what hangs on it.
func (b *builder) related() {
	d := &b.device
	s := situation{mode: d.Mode, bootstrapMode: d.BootstrapSecurity(), bootstrap: d.HasBootstrap(), listed: len(d.Servers) > 0, known: b.rules.knows(d.Mode)}
	s.account = d.BootstrapPSKID != "" || !d.BootstrapPSKKey.IsZero()
	if b.faulty("bootstrapSecurityMode") {
		s.bootstrapMode = ""
	}
	needs(b, devices, d, "", &s)
	if d.Mode == PSKGenerated {
		b.generatedPSK()
	}
	if s.listed && d.ServerURI != "" {
		b.about("lwm2mServerUri", "must not be specified together with "+serversName)
	}
	if reason := mismatch(d.ServerURI, d.Mode); reason != "" {
		b.about("lwm2mServerUri", reason)
	}
	b.checkServerKey()
	b.checkKeyPair()
	b.servers()
	b.checkBindings()
	b.possible(s.bootstrapMode)
}

// situation is what it depends on whether a field is needed.
type situation struct {
	mode, bootstrapMode SecurityMode // "": not known, nothing depends on it
	bootstrap           bool         // the device has a bootstrap
	account             bool         // it has a part of a bootstrap account with PSK
	listed              bool         // its servers are a list
	known               bool         // there is an address where none is given
}

// inherited is the mode of a server that is the device's.
const inherited SecurityMode = "inherited"

// needs goes through the fields that must or must not be there.
func needs[T any](b *builder, t *table[T], v *T, at string, s *situation) {
	for i := range t.columns {
		c := &t.columns[i]
		if c.Need == NeedNever {
			continue
		}
		if reason := s.need(c.Need, c.has(v)); reason != "" && !b.faulty(member(at, c.Name)) {
			b.fault(&c.Field, at, reason)
		}
	}
}

// need says what is wrong with a field that is given or not.
func (s *situation) need(n Need, given bool) string {
	switch {
	case n == NeedAlways && !given:
		return "is missing"
	case n == NeedBootstrap && !given && s.bootstrap && !s.listed && !s.known:
		return "is required for a bootstrap"
	case n == NeedPSK && !given && s.mode == PSK:
		return "is required for the security mode PSK"
	case n == NeedPSK && given && (s.mode == NoSec || s.mode.UsesKeyPair()):
		return "must not be specified for the security mode " + string(s.mode)
	case n == NeedPSK && given && s.mode == inherited:
		return "must not be specified unless the same server has the securityMode PSK"
	case n == NeedBootstrapPSK && !given && s.bootstrapMode == PSK && (s.bootstrap || s.account):
		return "is required for a bootstrap with PSK"
	case n == NeedBootstrapPSK && given && s.bootstrapMode != PSK && s.bootstrapMode != "",
		n == NeedBootstrapRPK && given && s.bootstrapMode != RPK && s.bootstrapMode != "":
		return "must not be specified for a bootstrap with " + string(s.bootstrapMode)
	case n == NeedRPK && !given && s.mode == RPK:
		return "is required for the security mode RPK"
	case n == NeedBootstrapRPK && !given && s.bootstrapMode == RPK && s.mode != RPK:
		return "is required for a bootstrap with RPK"
	case given && s.mode != "" && needModes[n] != nil && !slices.Contains(needModes[n], string(s.mode)):
		return "must not be specified for the security mode " + string(s.mode) + ": it applies only to " + human.Or(needModes[n])
	}
	return ""
}

// generatedPSK has the rules of an identity that is the endpoint's name.
func (b *builder) generatedPSK() {
	d := &b.device
	if d.PSKID != "" && d.PSKID != d.Endpoint {
		b.about("lwm2mPskId", "must be omitted or equal to the endpoint id for PSK_GENERATED")
	}
	if !d.PSKKey.IsZero() && !b.generated {
		b.about("lwm2mPskKey", "must not be specified for PSK_GENERATED, because the server generates the key")
	}
	if len(d.Endpoint) > platform.MaxIdentity {
		b.about("endpointId", fmt.Sprintf("has %d bytes, but the limit is %d for PSK_GENERATED, "+
			"which uses it as the PSK identity", len(d.Endpoint), platform.MaxIdentity))
	}
}

// mismatch holds the scheme of a server against the mode of its connection.
func mismatch(uri string, mode SecurityMode) string {
	if isOverTCP(uri) {
		return tcpMismatch(uri, mode)
	}
	secure := len(uri) >= 6 && strings.EqualFold(uri[:6], "coaps:")
	switch {
	case uri == "" || mode == "" || secure == (mode != NoSec):
		return ""
	case secure:
		return "must begin with coap:// for NO_SEC"
	}
	return "must begin with coaps:// for " + string(mode)
}

// servers has the rules of a list of servers.
func (b *builder) servers() {
	if len(b.device.Servers) == 0 {
		return
	}
	seen := make(map[uint16]int, len(b.device.Servers))
	for i := range b.device.Servers {
		s, at := &b.device.Servers[i], serverName(i)
		b.server(s, at)
		if b.faulty(member(at, "shortServerId")) {
			continue
		}
		id := s.ShortServerID.Or(b.device.ShortServerID.Or(DefaultShortServerID))
		if before, found := seen[id]; found {
			b.fault(&servers.columns[servers.names["shortServerId"]].Field, at, "is already used by "+serverName(before))
		} else {
			seen[id] = i
		}
	}
}

func (b *builder) server(s *Server, at string) {
	mode := s.Security.Mode
	switch {
	case b.faulty(member(at, "securityMode")):
		mode = ""
	case mode == "":
		mode = inherited
	}
	needs(b, servers, s, at, &situation{mode: mode})
	if mode == inherited {
		mode = b.device.Mode
	}
	if reason := mismatch(s.URI, mode); reason != "" && !b.faulty(member(at, "uri")) {
		b.fault(&servers.columns[servers.names["uri"]].Field, at, reason)
	}
}
