package route

import (
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/shell"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// relay keeps what is delivered.
type relay struct {
	to shell.Destination
	d  *endpoint.Datagram
}

func (r *relay) Take() *endpoint.Datagram { return new(endpoint.Datagram) }

func (r *relay) Deliver(to shell.Destination, d *endpoint.Datagram) bool {
	r.to, r.d = to, d
	return true
}

func TestAShortWaitGivesTheArrivalButIsNotLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for waited, late := range map[time.Duration]bool{50 * time.Millisecond: false, time.Second: true} {
			var d endpoint.Datagram
			if forwarded(&d, shell.ToEndpoint(owner), &wire.Forward{Waited: waited}); time.Since(d.Arrived) != waited || d.Late != late {
				t.Errorf("after %v: %+v", waited, d)
			}
		}
	})
}

func TestALongWaitInTheSocketMakesADatagramLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for waited, isLate := range map[time.Duration]bool{999 * time.Millisecond: false, 7 * time.Second: true} {
			plain, secure, path := &relay{}, &relay{}, wire.ReturnPath{Peer: peer}
			(&Router{Shell: plain, Key: key}).ReceiveAfter(waited, path, build(con, coap.POST, "dp"))
			(&Guard{Shell: secure, Front: &keep{}, Key: key, Shards: 8}).ReceiveAfter(waited, path, record(dtlsrec.TypeCID, 1, connection))
			for _, d := range []*endpoint.Datagram{plain.d, secure.d} {
				if d.Late != isLate || isLate && time.Since(d.Arrived) != waited {
					t.Errorf("after %s: late %v, arrived at %s", waited, d.Late, d.Arrived)
				}
			}
		}
	})
}

// TestWhatNodesBeforeFoundOut goes with the datagram, also where it must go on; a
// hint is about the sign that the datagram has, and about nothing where it has none.
func TestWhatNodesBeforeFoundOut(t *testing.T) {
	address, cid := shell.ToSign(wire.AddressSign(peer)), shell.ToSign(wire.CIDSign(connection))
	dtls, send, update := record(dtlsrec.TypeCID, 1, connection), build(con, coap.POST, "dp"), build(con, coap.POST, "rd/"+location)
	for name, tc := range map[string]struct {
		f  wire.Forward
		to shell.Destination
	}{
		"nothing":                        {wire.Forward{Datagram: send}, address},
		"a signpost":                     {wire.Forward{Datagram: send, Endpoint: 7}, address.Found(7, false)},
		"a hint":                         {wire.Forward{Datagram: send, Endpoint: 7, Hinted: true}, address.Found(7, true)},
		"a record":                       {wire.Forward{Datagram: dtls, DTLS: true}, cid},
		"a record's signpost":            {wire.Forward{Datagram: dtls, DTLS: true, Endpoint: 7}, cid.Found(7, false)},
		"a record's hint":                {wire.Forward{Datagram: dtls, DTLS: true, Endpoint: 7, Hinted: true}, cid.Found(7, true)},
		"a hint for what needs none":     {wire.Forward{Datagram: update, Endpoint: 7, Hinted: true}, shell.ToEndpoint(owner)},
		"a signpost for what needs none": {wire.Forward{Datagram: update, Endpoint: 7}, shell.ToEndpoint(owner)},
	} {
		s := &relay{}
		router := &Router{Shell: s, Key: key, Answer: func(wire.ReturnPath, []byte) {}, Count: func(intake.Fault) {}}
		guard := &Guard{Shell: s, Front: &keep{}, Key: key, Shards: 8, Count: func(intake.Fault) {}}
		tc.f.Path, tc.f.Hops = path, 2
		if tc.f.DTLS {
			guard.Forwarded(&tc.f)
		} else {
			router.Forwarded(&tc.f)
		}
		if s.d == nil || s.to != tc.to || s.d.Endpoint != tc.f.Endpoint || s.d.Hinted != tc.f.Hinted || s.d.Hops != 2 || s.d.Path != path {
			t.Errorf("%s: %+v to %+v, want %+v", name, s.d, s.to, tc.to)
		}
	}
}
