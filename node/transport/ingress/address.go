package ingress

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"dormouse/codec/wire"
)

// binding is one address of Options with the decision about its families.
type binding struct {
	text     string // as given
	listener uint8
	addr     netip.AddrPort
	wildcard bool // IP_PKTINFO is needed to know which address was asked
	anyIP    bool // no host was given: IPv4 will do where there is no IPv6
	network  string
}

// parseBindings resolves the addresses and decides which wildcards take IPv4
// in: "udp4" is IPv4 alone, "udp6" IPv6 alone, "udp" both in one socket.
func parseBindings(o *Options) ([]binding, error) {
	var bindings []binding
	for _, kind := range []struct {
		bits      uint8
		addresses []string
	}{
		{0, o.Addresses}, {wire.SecureListener, o.Secure},
		{wire.BootstrapListener, o.Bootstrap}, {wire.SecureListener | wire.BootstrapListener, o.SecureBootstrap},
	} {
		if len(kind.addresses) > MaxListeners {
			return nil, fmt.Errorf("%d addresses were specified for one kind of listener, but the limit is %d", len(kind.addresses), MaxListeners)
		}
		for i, text := range kind.addresses {
			b, err := parseBinding(text)
			if err != nil {
				return nil, fmt.Errorf("cannot read the address %q: %w", text, err)
			}
			b.listener = kind.bits | uint8(i)
			bindings = append(bindings, b)
		}
	}
	if len(bindings) == 0 {
		return nil, errors.New("at least one address to listen on is required")
	}
	for i := range bindings {
		if b := &bindings[i]; b.network == "udp" && hasIPv4(bindings, b.addr.Port()) {
			b.network = "udp6"
		}
	}
	return bindings, nil
}

func parseBinding(text string) (binding, error) {
	host, _, err := net.SplitHostPort(text)
	if err != nil {
		return binding{}, err
	}
	resolved, err := net.ResolveUDPAddr("udp", text)
	if err != nil {
		return binding{}, err
	}
	if resolved.IP == nil {
		resolved.IP = net.IPv6zero
	}
	addr := resolved.AddrPort()
	addr = netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
	if addr.Addr().IsMulticast() {
		return binding{}, errors.New("a multicast address cannot be used, because responses cannot be sent from it")
	}
	b := binding{text: text, addr: addr, wildcard: addr.Addr().IsUnspecified(), anyIP: host == ""}
	b.network = "udp6"
	switch {
	case addr.Addr().Is4():
		b.network = "udp4"
	case b.wildcard:
		b.network = "udp"
	}
	return b, nil
}

// hasIPv4 says whether an IPv4 socket of the same fixed port is asked for: a
// socket for both families beside it could not be bound.
func hasIPv4(bindings []binding, port uint16) bool {
	return port != 0 && slices.ContainsFunc(bindings, func(b binding) bool { return b.network == "udp4" && b.addr.Port() == port })
}
