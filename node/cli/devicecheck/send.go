package devicecheck

import (
	"fmt"
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/trace"
)

// The server cannot request a Send from a device. The cases in this file therefore evaluate the Sends
// that the device makes on its own initiative.

// sendsIn returns the Send requests in log to which the server has responded. For a block-wise Send,
// only the last block is returned.
func sendsIn(log []trace.Explained) []trace.Explained {
	return slices.DeleteFunc(slices.Clone(log), func(x trace.Explained) bool {
		return x.What != "Send" || x.Code == "" || x.Code == coap.Continue.String()
	})
}

// awaitSends waits until the device has made n LwM2M Send requests since the test's last request, or until
// the timeout given by patience. It returns the Sends that have arrived.
func (t *test) awaitSends(n int, patience time.Duration) []trace.Explained {
	return sendsIn(t.watch(t.last, patience, func(log []trace.Explained) bool { return len(sendsIn(log)) >= n }))
}

// recordedSends returns all Send requests in the message log, newest first.
func (t *test) recordedSends() []trace.Explained {
	log, err := t.server.Messages(trace.Kept)
	t.abort(err)
	return sendsIn(log)
}

// sendOperation checks the device's most recent LwM2M Send request. If the message log has no Send, it waits
// for one. The wait is brief, unless the user selected the test cases explicitly, in which case it lasts for
// the full timeout.
func sendOperation(t *test) {
	sends := t.recordedSends()
	if len(sends) == 0 {
		mute := t.account + "/23"
		t.skipUnless(t.known.has(mute), "Mute Send, "+mute)
		if t.read(mute).at(mute).Bool() {
			t.skip("Send is muted by %s", mute)
		}
		patience := t.immediateActionTimeout()
		if t.options.Cases != nil {
			patience = t.options.Timeout
		}
		sends = t.awaitSends(1, patience)
		if len(sends) == 0 {
			t.skip("no Send within %v; use --case 306 to wait for the full --timeout", patience)
			return
		}
	}
	x := sends[0]
	t.step = "Send"
	t.first = ""
	t.result.Exchanges = sends[:1]
	m := parse(x.Messages[0])
	formats := []lwm2m.Format{lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR}
	if !t.version.Less(v12) {
		formats = append(formats, lwm2m.FormatLwM2MCBOR)
	}
	t.expect(m.Type == coap.Confirmable, "a Confirmable request", m.Type.String())
	t.expect(slices.Contains(formats, m.ContentFormat()), fmt.Sprintf("one of the Content-Formats %v", formats), m.ContentFormat().String())
	if x.Code == coap.ServiceUnavailable.String() {
		t.skip("the server was too busy to accept the device's Send")
	}
	t.expect(x.Code == coap.Changed.String(), "values of registered objects, which the server accepts with 2.04", x.Code+" "+x.Cause)
}

// sentValues checks that the constant resources in a recorded Send have the same values that a Read
// returned. It skips the test if no Send contains a constant resource.
func sentValues(t *test) {
	constants := t.constants()
	for _, x := range t.recordedSends() {
		m := parse(x.Messages[0])
		if _, inBlocks := m.Option(coap.OptBlock1); inBlocks || x.Blanked || x.Code != coap.Changed.String() {
			continue
		}
		sent := t.decodePayload(m.Payload, m.ContentFormat(), "/")
		if want := slices.DeleteFunc(slices.Clone(constants), func(n lwm2m.Node) bool { return !sent.has(n.Path.String()) }); len(want) > 0 {
			t.step = "Send"
			t.result.Exchanges = []trace.Explained{x}
			t.expectValues(sent, want)
			return
		}
	}
	t.skip("the device's Sends contain no constant resource, such as /3/0/0")
}

// muteSend checks that the device stops sending while Mute Send is true, and resumes afterwards. It
// requires a device that sends regularly, because otherwise silence would prove nothing.
func muteSend(t *test) {
	mute := t.account + "/23"
	t.skipUnless(t.known.has(mute), "Mute Send, "+mute)
	t.restoreOnExit(node(mute, lwm2m.Boolean(true)))
	sends := t.awaitSends(2, t.options.Timeout)
	if len(sends) < 2 {
		t.skip("needs a --timeout that is long enough for two Sends")
		return
	}
	silence := 2*parse(sends[1].Messages[0]).at.Sub(parse(sends[0].Messages[0]).at) + t.options.Tolerance
	t.put(t.format, node(mute, lwm2m.Boolean(true)))
	t.pause(t.options.Tolerance) // a Send may already be in transit
	t.read(mute)
	t.step = "Mute Send is true"
	t.expect(len(t.awaitSends(1, silence)) == 0, "no Send", "another one")
	t.put(t.format, node(mute, lwm2m.Boolean(false)))
	t.await("Send", "", max(silence, t.options.Timeout))
}
