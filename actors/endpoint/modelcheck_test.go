package endpoint

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"strings"

	"dormouse/actors/observe"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// hash adds something that the endpoint wants to the sum.
func (m *trial) hash(values ...any) {
	h := fnv.New64a()
	fmt.Fprint(h, m.sum)
	for _, v := range values {
		if raw, isBytes := v.([]byte); isBytes {
			h.Write(raw)
		} else {
			fmt.Fprint(h, v)
		}
	}
	m.sum = h.Sum64()
}

// checkEffects looks at one Handle: at most one request leaves, a Confirmable
// request of the device has one answer, and the sum is the same in every run.
func (m *trial) checkEffects(ev Event, fx *Effects) {
	m.hash(fx.Batch.Bytes(), fx.Signposts, fx.Wake.UnixNano(), fx.Wake.IsZero())
	for _, n := range fx.Notices {
		m.hash(n.Kind, n.Detail)
	}
	requests, answers := 0, 0
	d, _ := ev.(*Datagram)
	for _, s := range fx.Sends {
		m.hash(s.Payload)
		var sent coap.Message
		if err := coap.Parse(s.Payload, &sent); err != nil {
			m.fail("sent % x: %v", s.Payload, err)
		}
		if sent.Code.IsRequest() {
			requests++
		}
		if d != nil && sent.Type == coap.Acknowledgement && sent.MessageID == d.Message.MessageID {
			answers++
		}
	}
	if requests > 1 {
		m.fail("%d requests at once", requests)
	}
	if d != nil && d.Message.Type == coap.Confirmable && d.Message.Code.IsRequest() && answers != 1 {
		m.fail("%d answers", answers)
	}
}

// checkMemory looks at what the endpoint holds, and at what it would be if it
// were loaded now.
func (m *trial) checkMemory() {
	e := m.e
	busy := e.client != nil && e.client.Busy()
	if (e.task != nil) != busy || busy && m.wake.IsZero() {
		m.fail("task %v, client busy %v, wake %v", e.task != nil, busy, m.wake)
	}
	if !e.known {
		return
	}
	r := e.reg()
	if len(e.queue) > m.env.Config.MaxQueued || len(r.Observations) > observe.MaxObservations ||
		len(e.rests().fetches()) > len(r.Observations) || e.conn().KeptResponses() > exchange.MaxAnswers || len(e.at.Marks) > len(r.Observations) {
		m.fail("%d operations, %d observations, %d fetches, %d answers, %d marks", len(e.queue), len(r.Observations), len(e.rests().fetches()), e.conn().KeptResponses(), len(e.at.Marks))
	}
	loaded, err := LoadFrom(m.shard, e.id)
	if err != nil {
		m.fail("load: %v", err)
	}
	if a, b := loaded.reg().Append(nil), r.Append(nil); !bytes.Equal(a, b) {
		m.fail("the registration that is stored differs:\n%x\n%x", a, b)
	}
	kept, stored := e.at, loaded.at
	kept.MessageID, stored.MessageID = 0, 0 // ahead by refusals that are not stored
	if a, b := stored.Append(nil), kept.Append(nil); !bytes.Equal(a, b) {
		m.fail("the contact that is stored differs:\n%x\n%x", a, b)
	}
	m.checkOwnRecords(loaded)
}

// checkStore looks at what is committed: counts and indexes agree, operations
// move along their statuses, and nothing was done twice.
func (m *trial) checkStore() {
	now, active := map[ids.Operation]operations.Operation{}, 0
	m.eachStored(func(op *operations.Operation) {
		now[op.ID] = *op
		if !op.Status.Ended() {
			active++
		}
		if was, ok := m.before[op.ID]; ok {
			m.checkMove(&was, op)
		}
	})
	m.before = now
	if active != m.store.Count(wire.ClassActive) || len(now) != m.store.Count(wire.ClassByDevice) {
		m.fail("%d active of %d operations, %d and %d in the indexes", active, len(now), m.store.Count(wire.ClassActive), m.store.Count(wire.ClassByDevice))
	}
	if raw, found, _ := m.store.Get(m.shard.ID, wire.ClassContact, wire.EndpointKey(m.shardEndpoint()), nil); found {
		var c Contact
		if err := c.Parse(raw); err != nil || int(c.Active) != active || int(c.Values) != m.store.Count(wire.ClassValue) {
			m.fail("contact says %d active, %d values; there are %d, %d (%v)", c.Active, c.Values, active, m.store.Count(wire.ClassValue), err)
		}
	}
	for deed, times := range m.device.did {
		if times > 1 && !m.twice[deed] && !strings.HasPrefix(deed, "update") {
			m.fail("%q was done %d times", deed, times)
		}
	}
}

func (m *trial) eachStored(f func(*operations.Operation)) {
	_ = m.store.Scan(m.shard.ID, wire.ClassOperation, nil, nil, false, func(_, value []byte) bool {
		op, err := operations.Parse(value)
		if err != nil {
			m.fail("%x: %v", value, err)
		}
		f(op)
		return true
	})
}

func (m *trial) checkMove(was, is *operations.Operation) {
	if strings.Contains(is.Extra, afterMark) && !was.Status.Ended() {
		return // it begins anew with each Register
	}
	switch {
	case was.Status == operations.Failed && strings.HasPrefix(is.Text, "fwupdate"): // a device that is back corrects its verdict
	case was.Status.Ended() && was.Status != is.Status:
		m.fail("operation moved from %s to %s", was.Status, is.Status)
	case is.Line < was.Line || was.Status.Ended() && is.Line != was.Line:
		m.fail("operation moved from line %d to %d", was.Line, is.Line)
	case was.Results != "" && !strings.HasPrefix(is.Results, was.Results[:len(was.Results)-1]):
		m.fail("results were %s and are %s", was.Results, is.Results)
	}
}
