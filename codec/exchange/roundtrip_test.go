package exchange

import (
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/codec/coap"
)

// radioLink has a round-trip time that varies between two limits, and loses datagrams in each direction.
type radioLink struct {
	shortest, longest time.Duration
	loss              float64
}

// linkTotals holds averages over the requests that follow the first five of each device.
type linkTotals struct{ copies, seconds, failed float64 }

// run sends 50 requests to each of 400 devices.
func (l radioLink) run(t *testing.T, adapts bool) (mean linkTotals) {
	const devices, requests, learning = 400, 50, 5
	const share = 1.0 / (devices * (requests - learning))
	for device := range uint64(devices) {
		var estimate RoundTrip
		for n := range uint64(requests) {
			r := &Request{Method: coap.GET, Observe: NoObserve, Token: []byte{1}}
			if adapts {
				r.RoundTrip, r.AckTimeout = &estimate, estimate.Timeout()
			}
			copies, took, isAnswered := l.exchange(t, r, rand.New(rand.NewPCG(device, n)))
			if n < learning {
				continue
			}
			mean.copies += float64(copies) * share
			mean.seconds += took.Seconds() * share
			if !isAnswered {
				mean.failed += share
			}
		}
	}
	return mean
}

func (l radioLink) exchange(t *testing.T, r *Request, random *rand.Rand) (copies int, took time.Duration, isAnswered bool) {
	var c Client
	var ids MIDs
	start := time.Unix(1e9, 0)
	now, arrival := start, start.Add(time.Hour)
	for out := c.Start(now, r, &ids, random.Uint32()); out.Result == nil; out = c.Tick(now) {
		if elapsed := now.Sub(start); elapsed < DefaultAckTimeout*(1<<copies-1) || elapsed > MaxTransmitWait {
			t.Fatalf("retransmission %d leaves after %v", copies, elapsed)
		}
		copies++
		back := now.Add(l.shortest + time.Duration(random.Int64N(int64(l.longest-l.shortest)+1)))
		if random.Float64() < (1-l.loss)*(1-l.loss) && back.Before(arrival) {
			arrival = back
		}
		now = c.Deadline()
		if arrival.Before(now) {
			out, _ = c.Handle(arrival, &coap.Message{Type: coap.Acknowledgement, Code: coap.Content, MessageID: c.MessageID(), Token: r.Token}, &ids)
			return copies, arrival.Sub(start), out.Result.Outcome == Answered
		}
	}
	if copies < 2 {
		t.Fatalf("the request is given up after %d copies and %v", copies, now.Sub(start))
	}
	return copies, now.Sub(start), false
}

func TestSlowLinksGetOneCopy(t *testing.T) {
	const s = time.Second
	for _, l := range []radioLink{{5 * s, 5 * s, 0}, {8 * s, 12 * s, 0}, {20 * s, 20 * s, 0}, {5 * s, 20 * s, 0}} {
		before, after := l.run(t, false), l.run(t, true)
		t.Logf("%v to %v: %.2f copies instead of %.2f", l.shortest, l.longest, after.copies, before.copies)
		if after.copies > 1.2 {
			t.Error("that is more than 1.2")
		}
	}
}

func TestLossesDoNotSlowDownAFastLink(t *testing.T) {
	l := radioLink{200 * time.Millisecond, 200 * time.Millisecond, 0.1}
	ratio := l.run(t, true).seconds / l.run(t, false).seconds
	t.Logf("requests take %.3f times as long", ratio)
	if ratio > 1.1 {
		t.Error("that is more than 1.1")
	}
}

func TestSlowLinkWithLosses(t *testing.T) {
	l := radioLink{20 * time.Second, 20 * time.Second, 0.1}
	before, after := l.run(t, false), l.run(t, true)
	t.Logf("%+.4v instead of %+.4v", after, before)
	if after.failed > 0.005 || after.copies > before.copies/2 {
		t.Error("too many requests fail, or are repeated")
	}
}
