package endpoint

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Fifth byte of flags of the contact, of version 5.
const (
	contactRole      byte = 3 // the two lowest bits are a GatewayRole
	contactOverdue   byte = 4
	contactEndDevice byte = 8 // its gateway follows
)

func (c *Contact) appendGateway(dst []byte) []byte {
	switch {
	case c.Gateway == 0:
		return append(dst, byte(c.AsGateway))
	case c.Overdue:
		return c.Gateway.Append(append(dst, contactEndDevice|contactOverdue))
	}
	return c.Gateway.Append(append(dst, contactEndDevice))
}

// parseGateway reports whether the device is a gateway or an end device, as version 5 says.
func (c *Contact) parseGateway(f *wire.Fields) bool {
	flags := f.Byte()
	if flags&^contactOverdue != contactEndDevice {
		c.AsGateway = GatewayRole(flags & contactRole)
		return flags != 0 && flags&^contactRole == 0
	}
	c.Gateway, c.Overdue = ids.Endpoint(f.Uint64()), flags&contactOverdue != 0
	return c.Gateway != 0
}
