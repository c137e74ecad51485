package endpoint

import (
	"slices"

	"dormouse/actors/decoding"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// The server stops holding the payloads of a device that seems to have no model. It only counts them from then
// on, and reports them as lost if the device turns out to have a model that a decoder's filter selects.

// skips returns the numbers of payloads, by decoder and resource, that were not decoded because the device's model was
// unknown.
func (c *decoderChoice) skips() decoding.Skips {
	if l := c.e.reg().learned; l != nil {
		return l.skips
	}
	return nil
}

// selectsOrSkips reports whether the given decoder applies to the device. If it does not, and its filter needs a device
// model that is still unknown, the payload is counted as skipped. It must not be called for a payload that will keep
// waiting for the model.
func (c *decoderChoice) selectsOrSkips(m *devicetype.Mapping, a *devicetype.Action, p lwm2m.Path) bool {
	if c.selects(m, a) {
		return true
	}
	if lacksModel(m.FilterOf(a), c.describe(m)) && c.e.reg().learn().skips.Add(a.Decoder, p) {
		c.e.saveRegistration = true
	}
	return false
}

// settleSkips determines how many of the payloads that were skipped while the device's model was unknown should have
// been decoded. It adds that number to c.lost, and removes the counters that it has resolved. The payloads in
// `recovered` will still be decoded, so they do not count as lost.
func (c *decoderChoice) settleSkips(recovered []devicetype.DecoderJob) {
	before := len(c.skips())
	kept := slices.DeleteFunc(c.skips(), func(s decoding.Skip) bool {
		m := mappingAt(c.e, s.Path)
		a := m.Decoder(s.Decoder)
		switch {
		case a == nil: // the decoder was taken out of the mapping
		case lacksModel(m.FilterOf(a), c.describe(m)):
			return false
		case c.selects(m, a):
			for _, j := range recovered {
				if s.Covers(j.Decoder, j.Path) {
					s.Payloads--
				}
			}
			c.lost += max(s.Payloads, 0)
		}
		return true
	})
	if len(kept) < before {
		c.e.reg().learned.skips = kept
		c.e.saveRegistration = true
	}
}
