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

// skips returns the device's counts of skipped payloads.
func (c *decoderChoice) skips() decoding.Skips {
	if l := c.e.reg().learned; l != nil {
		return l.skips
	}
	return nil
}

// selectsOrSkips reports whether a decoder gets a payload from the path p. It is called for payloads that will not be
// held any longer. It counts the payload as skipped if the decoder's filter needs the model, which is still unknown.
func (c *decoderChoice) selectsOrSkips(m *protocol.Mapping, a *protocol.Action, p lwm2m.Path) bool {
	if c.selects(m, a) {
		return true
	}
	if lacksModel(m.FilterOf(a), c.describe(m)) && c.e.reg().learn().skips.Add(a.Decoder, p) {
		c.e.saveRegistration = true
	}
	return false
}

// settleSkips removes the counts whose filters can now be evaluated, and adds the payloads that a decoder would
// have got to c.lost. The jobs in recovered are those of the last values, which are therefore not lost.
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
