package decoder

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
)

// Targets lists the networks, in addition to the public Internet, in which the server may contact
// decoder services. The zero value allows only public addresses.
type Targets []netip.Prefix

// AnyTarget is the word that ParseTargets accepts to allow all networks.
const AnyTarget = "any"

// ParseTargets parses a comma-separated list of networks and IP addresses, such as
// "10.0.0.0/8,127.0.0.1". The word "any" allows all networks.
func ParseTargets(text string) (t Targets, err error) {
	for one := range strings.SplitSeq(text, ",") {
		one = strings.TrimSpace(one)
		if one == AnyTarget {
			t = append(t, netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0))
			continue
		}
		p, err := netip.ParsePrefix(one)
		if addr, failed := netip.ParseAddr(one); failed == nil {
			p = netip.PrefixFrom(addr, addr.BitLen())
			err = nil
		}
		if err != nil {
			return nil, fmt.Errorf("%q is not valid: it must be a network such as 10.0.0.0/8, an IP address, or %s", one, AnyTarget)
		}
		t = append(t, p.Masked())
	}
	return t, nil
}

// special lists the networks that are not part of the public Internet, such as private, loopback and
// multicast ranges. It follows IANA's registries of special-purpose addresses.
var special = func() (list []netip.Prefix) {
	for _, p := range []string{
		"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24",
		"192.88.99.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3",
		"2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20",
	} {
		list = append(list, netip.MustParsePrefix(p))
	}
	return list
}()

// global is the IPv6 global unicast range, from which Internet addresses are assigned.
var global = netip.MustParsePrefix("2000::/3")

// Allow reports whether the server may contact a decoder at addr, which must be a public Internet
// address or belong to one of the networks in t.
func (t Targets) Allow(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	has := func(p netip.Prefix) bool { return p.Contains(addr) }
	return addr.IsValid() && (slices.ContainsFunc(t, has) || (addr.Is4() || global.Contains(addr)) && !slices.ContainsFunc(special, has))
}

// path is the URL path at which decoder services accept requests.
const path = "/decode"

// Address returns the URL to which requests are sent for a decoder configured with the URL text. It
// appends /decode unless the path already ends with it. It returns an error if text is not an HTTP or
// HTTPS URL, or contains user information.
func Address(text string) (string, error) {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https":
		return "", fmt.Errorf("%.200q is not an HTTP or HTTPS URL; use, for example, https://decoder.example.com", platform.MaskURL(text))
	case u.User != nil:
		return "", fmt.Errorf("the URL must not contain a user name: configure an Authorization header for the decoder instead")
	}
	u.Fragment = ""
	u.RawFragment = ""
	if !strings.HasSuffix(strings.TrimSuffix(u.Path, "/"), path) {
		u = u.JoinPath(path)
	}
	return u.String(), nil
}
