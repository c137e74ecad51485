package exchange

import "dormouse/codec/coap"

// Part makes a Request one block of a Block1 transfer that the caller drives itself.
// The Result is the response to that block, with its Block1 option. All parts of a
// transfer may have the same token.
type Part struct {
	Block coap.Block
	Total uint32 // bytes of the whole body
}

// addOptions adds nothing to a body of one block.
func (p *Part) addOptions(m *coap.Message) {
	if p.Block.Num == 0 && !p.Block.More {
		return
	}
	m.AddBlock(coap.OptBlock1, p.Block)
	if p.Block.Num == 0 {
		m.AddUint(coap.OptSize1, p.Total)
	}
}

// takePart ends the request, unless m is the separate response to an earlier block.
func (x *outstanding) takePart(m *coap.Message, piggybacked bool) step {
	b, has, _ := m.Block(coap.OptBlock1)
	if !piggybacked && has && m.Code.IsSuccess() && !x.req.Part.Block.AnsweredBy(b) {
		return stepWait
	}
	x.down.head = m.Clone()
	return stepDone
}
