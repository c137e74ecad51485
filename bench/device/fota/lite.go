package fota

import (
	"time"

	"dormouse/codec/coap"
)

// litePatience is how long Anjay Lite waits for the next block.
const litePatience = 50 * time.Second

func (o *Object) lite() bool {
	return o.options.Dialect == AnjayLite || o.options.Dialect == AnjayLiteNoCache
}

// appendBlock takes a block as Anjay Lite does. It counts the blocks of a transfer from 0,
// whatever the number of the first one is, and does not look at offsets.
func (o *Object) appendBlock(now time.Time, b coap.Block, data []byte) coap.Code {
	switch {
	case o.Busy() && int(b.Num) != o.nextBlock:
		return coap.ServiceUnavailable
	case o.options.NoPush || o.State != stateIdle:
		return coap.MethodNotAllowed
	case !o.appending:
		o.begin()
		o.State = stateIdle
		o.appending = true
	}
	o.nextBlock++
	o.lastBlock = now
	if !b.More {
		o.nextBlock = 0
	}
	return o.take(now, data, !b.More)
}
