package fleet

import (
	"dormouse/codec/format"
	"dormouse/codec/provision"
)

// checkTransport returns an error if the device is configured for CoAP over TCP or TLS while the cluster may still have
// nodes of an older release, which would neither accept that configuration nor serve the device.
func (f *Fleet) checkTransport(d *provision.Device) error {
	if !d.UsesTCP() {
		return nil
	}
	return format.Require(f.env.FormatLevel(), format.Fifth, "configure a device for CoAP over TCP or TLS")
}
