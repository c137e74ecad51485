package endpoint

import "dormouse/codec/wire"

// WantsStrays reports whether unexpected CoAP responses from the given address should be delivered to this endpoint if
// their token refers to it. This is true if the device uses unencrypted CoAP from that address.
func (e *Endpoint) WantsStrays(from wire.ReturnPath) bool {
	return e.known && !e.at.Secured && !from.Bootstrap() && from.SamePeer(e.at.Path)
}
