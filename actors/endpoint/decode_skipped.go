package endpoint

import (
	"slices"

	"dormouse/actors/decoding"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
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

// selectsOrSkips reports whether the filter of the decoder action a selects the device. If it does not, and the filter
// depends on the device's model while that is still unknown, the payload from p is counted as skipped. It must be
// called only for payloads that will not wait for the model any longer.
func (c *decoderChoice) selectsOrSkips(m *protocol.Mapping, a *protocol.Action, p lwm2m.Path) bool {
	if c.selects(m, a) {
		return true
	}
	if lacksModel(m.FilterOf(a), c.describe(m)) && c.e.reg().learn().skips.Add(a.Decoder, p) {
		c.e.saveRegistration = true
	}
	return false
}

// settleSkips accounts for the payloads that were skipped while the device's model was unknown. It removes the count of
// each decoder whose filter can now be evaluated, and adds that count to c.lost if the filter selects the device. The
// payloads in recovered will be decoded after all, so they do not count as lost.
func (c *decoderChoice) settleSkips(recovered []mapping.Job) {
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
