package fota

import (
	"time"

	"dormouse/codec/coap"
)

// collectBlock takes a block as Wakaama does. It gathers the body in memory, and the object sees
// nothing before the last block. It keeps the body afterwards, and it acknowledges a block
// behind a gap without taking it.
func (o *Object) collectBlock(now time.Time, b coap.Block, data []byte) coap.Code {
	switch {
	case b.Num == 0:
		o.body = append([]byte{}, data...)
		o.bodyBlock = 0
	case o.body == nil:
		return coap.RequestEntityIncomplete
	case b.Num <= o.bodyBlock && !b.More:
		return coap.Changed
	case b.Num == o.bodyBlock+1 && b.Offset() != len(o.body):
		return coap.RequestEntityIncomplete
	case b.Num == o.bodyBlock+1:
		o.body = append(o.body, data...)
		o.bodyBlock = b.Num
	}
	if b.More {
		return coap.Continue
	}
	return o.WritePackage(now, o.body)
}
