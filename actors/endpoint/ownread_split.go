package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// Every task that embeds ownRead falls back to smaller Reads if the response is too large for the device
// (agenda.Split). The task does not see the parts: it gets one End, and ownRead.decode returns all values.

// readingTask is a task that sends a Read on the server's own initiative. Types implement it by embedding ownRead.
type readingTask interface {
	task
	reading() *ownRead
}

func (t *ownRead) reading() *ownRead { return t }

// splitRead tracks a Read that was split into smaller Reads because the device could not send the whole response.
type splitRead struct {
	*agenda.Split
	began time.Time // when the original Read was sent
	fault error     // the first error in decoding a part
}

// continueRead replaces a Read whose response is too large with a series of smaller Reads. It is called whenever a
// request ends, and returns true if it has sent the next part. Otherwise it returns the final outcome, which is
// unchanged for a request that was not split.
func continueRead(e *Endpoint, now time.Time, of task, end agenda.End, fx *Effects) (whole agenda.End, continues bool) {
	reader, reads := of.(readingTask)
	if !reads {
		return end, false
	}
	t := reader.reading()
	switch {
	case t.split == nil && !end.IsTooLarge():
		return end, false
	case t.split == nil:
		parts := agenda.NewSplit(t.Read, e.reg().Objects.Objects)
		if parts == nil {
			return end, false
		}
		t.split = &splitRead{Split: parts, began: t.since}
	case end.Answered() && e.refusedFormat(t.request.Accept, end.Response.Code):
	// The part is read again in the next content format.
	default:
		t.addPart(e, end)
	}
	for part, found := t.split.Next(); found; part, found = t.split.Next() {
		if t.prepareRequest(e, now, part) {
			e.ask(now, reader, fx)
			if t.idle {
				t.since = t.split.began // splitting a Read must not make an operation wait longer
			}
			return end, true
		}
		t.split.Add(agenda.Response(coap.NotAcceptable), nil)
	}
	whole = t.split.End()
	whole.Waited = end.Waited
	whole.Prompt = end.Prompt
	whole.Delivery = end.Delivery
	whole.Delivery.Asked = t.split.began
	return whole, false
}

func (t *ownRead) addPart(e *Endpoint, end agenda.End) {
	var values []lwm2m.Node
	if part, _ := t.split.Next(); end.Succeeded() {
		var fault error
		values, fault = t.decodeLeniently(e, part, &end.Response)
		if t.split.fault == nil {
			t.split.fault = fault
		}
	}
	t.split.Add(end, values)
}
