package endpoint

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// updateBlock handles a block of an Update that arrives over a TCP connection, or over UDP if stream is 0, and checks
// the response. Each block has up to 16 bytes.
func (w *waiter) updateBlock(stream, number uint32, isLast bool, body string, want coap.Code) {
	w.t.Helper()
	w.block(w.updateOver(stream, 0), number, isLast, body, want)
}

func (w *waiter) block(d *Datagram, number uint32, isLast bool, body string, want coap.Code) {
	w.t.Helper()
	option := number << 4
	if !isLast {
		option |= 8
	}
	d.Message.AddUint(coap.OptBlock1, option)
	d.Message.Payload = []byte(body)
	w.handle(d)
	if !slices.ContainsFunc(w.fx.Sends, func(s Send) bool { return coap.Code(s.Payload[1]) == want }) {
		w.t.Fatalf("block %q over stream %d: the endpoint sends %v, want %s", body, d.Path.Stream, w.fx.Sends, want)
	}
}

func (w *waiter) wantObjects(stream uint32, want ...uint16) {
	w.t.Helper()
	var got []uint16
	for _, o := range w.e.reg().Objects.Objects {
		got = append(got, uint16(o.Path.Object()))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) || w.e.at.Path.Stream != stream {
		w.t.Errorf("the device has the objects %v and the stream %d, want %v and %d", got, w.e.at.Path.Stream, want, stream)
	}
}

func TestBlocksFromOtherPathsDoNotDisturbATransfer(t *testing.T) {
	w := newWaiter(t)
	w.handle(w.updateOver(1, 0))
	w.updateBlock(1, 0, false, "</1/0>,</3/0>,</", coap.Continue)
	for stray := range uint32(3 * maxUploadsOfEndpoint) {
		if stray != 1 {
			w.updateBlock(stray, 1, true, "9/0>", coap.RequestEntityIncomplete)
			w.updateBlock(stray, 0, false, "</6/0>,</7/0>,</", coap.Continue)
		}
	}
	w.updateBlock(1, 1, true, "5/0>", coap.Changed)
	w.wantObjects(1, 1, 3, 5)
	if w.e.shard.uploads > 16*maxUploadsOfEndpoint {
		t.Errorf("%d bytes are kept", w.e.shard.uploads)
	}
	if w.e.expireUploads(w.now.Add(time.Hour)); w.e.shard.uploads != 0 || w.e.Waiting() {
		t.Errorf("%d bytes are kept after their deadline", w.e.shard.uploads)
	}
}

func TestTheLastBlockOfAnUpdateMayBeEmpty(t *testing.T) {
	w := newWaiter(t)
	w.updateBlock(0, 0, false, "</1/0>,</3303/0>", coap.Continue)
	w.updateBlock(0, 1, true, "", coap.Changed)
	w.wantObjects(0, 1, 3303)
}

func TestALastBlockFromAnAbandonedPathDoesNotDisplaceANewerConnection(t *testing.T) {
	for _, abandoned := range []uint32{0, 1} {
		w := newWaiter(t)
		w.updateBlock(abandoned, 0, false, "</1/0>,</3/0>,</", coap.Continue)
		w.handle(w.updateOver(2, 0))
		w.updateBlock(abandoned, 1, true, "5/0>", coap.RequestEntityIncomplete)
		if w.e.at.Path.Stream != 2 {
			t.Errorf("the device has the stream %d", w.e.at.Path.Stream)
		}
	}
}

// sendBlock handles a block of 16 bytes of a Send over UDP, and checks the response. Each block has a new token.
func (w *waiter) sendBlock(tag string, number uint32, isLast bool, body string, want coap.Code) {
	w.t.Helper()
	d := w.atLocation(9, 0)
	d.Message.Options, d.Message.Token = nil, fmt.Append(nil, d.Message.MessageID)
	d.Message.AddString(coap.OptUriPath, "dp")
	d.Message.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	if tag != "" {
		d.Message.AddString(coap.OptRequestTag, tag)
	}
	w.block(d, number, isLast, body, want)
}

// Anjay interleaves the blocks of two Sends, and nothing in a block shows to which of them it belongs.
func TestOverlappingSendsAreNotJoined(t *testing.T) {
	const a0, b0, last = `[{"n":"/3/0/9"  `, `[{"n":"/3/0/10" `, `,"v":1}]`
	w := newWaiter(t)
	w.sendBlock("", 0, false, a0, coap.Continue)
	w.sendBlock("", 0, true, `[]`, coap.BadRequest) // a Send of one block, without values
	w.sendBlock("", 0, false, b0, coap.Continue)
	w.sendBlock("", 1, true, last, coap.RequestEntityIncomplete)
	w.sendBlock("", 1, true, last, coap.RequestEntityIncomplete)

	// Requests that can be told apart may overlap.
	w.sendBlock("", 0, false, a0, coap.Continue)
	w.sendBlock("b", 0, false, b0, coap.Continue)
	w.updateBlock(0, 0, false, "</1/0>,</3/0>,</", coap.Continue)
	w.sendBlock("", 1, true, last, coap.Changed)
	w.sendBlock("b", 1, true, last, coap.Changed)
	w.updateBlock(0, 1, true, "5/0>", coap.Changed)

	for _, giveUp := range []func(){
		func() { w.now = w.now.Add(exchange.MaxTransmitWait) },
		func() { w.handle(w.register(9, 0)) },
		func() { w.e.forgetRequests(w.now, new(Effects)) }, // as for a new session
	} {
		w.sendBlock("", 0, false, a0, coap.Continue)
		giveUp()
		w.sendBlock("", 0, false, b0, coap.Continue)
		w.sendBlock("", 1, true, last, coap.Changed)
	}
}
