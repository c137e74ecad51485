package present

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
)

// Transport returns the transport that a device has used last. The result is empty for a device that has never
// connected, and for an end device, which uses its gateway's connection.
func Transport(c *endpoint.Contact) platform.Transport {
	switch path := &c.Path; {
	case path.IsZero() || c.Gateway != 0:
		return ""
	case path.IsStream() && path.Secure():
		return platform.TransportTLS
	case path.IsStream():
		return platform.TransportTCP
	case path.Secure():
		return platform.TransportDTLS
	}
	return platform.TransportUDP
}

// Disconnection returns the reason why a registered device has no connection or address at which the server could reach
// it. The result is empty for all other devices.
func Disconnection(c *endpoint.Contact) platform.Disconnection {
	switch {
	case !c.Registered:
		return ""
	case c.Path.IsStream() && (c.Secured && c.Session == nil || !c.Secured && c.Displaced):
		return platform.ConnectionClosed
	case c.Secured || !c.Displaced:
		return ""
	case c.Signposted:
		return platform.AddressTaken
	}
	return platform.AddressDropped // only a restore clears Signposted and leaves Displaced set
}
