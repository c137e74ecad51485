package outbound

import (
	"net/netip"
	"strings"
)

// IsLoopback reports whether a host name or address always means this machine, so that traffic to it needs no TLS.
func IsLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || err == nil && address.Unmap().IsLoopback()
}
