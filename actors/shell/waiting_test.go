package shell

import (
	"net/netip"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/overload"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const herd = 2 * overload.ShareTurns

// behindAHerd runs f while nothing is committed, and devices 100 and up wait. Device 1 is in an exchange.
func behindAHerd(t *testing.T, o Options, f func(r *rig)) {
	o.Loops, o.Idle, o.Chains, o.Tenant = 1, time.Hour, true, func(uint32) string { return "" }
	in(t, o, func(r *rig) {
		r.tell(byLocation(1), "b")
		release := r.hold()
		for n := range herd {
			r.deliver(byLocation(100+n), "w")
		}
		release()
		f(r)
	})
}

func (r *rig) wantAmongFirst(n int, answers ...string) {
	r.t.Helper()
	if at := slices.Index(r.sent, answers[0]); at < 0 || at > n || !slices.Equal(r.sent[at:at+len(answers)], answers) {
		r.t.Errorf("%q is answer %d of %d, want it among the first %d, with %q", answers[0], at, len(r.sent), n, answers[1:])
	}
}

// commitInOrder ends one proposal at a time, so that answers leave in about the order of the turns.
func (r *rig) commitInOrder() {
	for r.desk.commitAll(nil) {
		synctest.Wait()
	}
}

func TestAPlaceIsOneLoadAndOneEvent(t *testing.T) {
	behindAHerd(t, Options{}, func(r *rig) {
		for range 3 {
			r.tell(byLocation(2), "w")
			r.tell(byLocation(3), "r")
		}
		if w := r.shell.Waiting(); w.Datagrams != w.Devices+4 || w.Bytes == 0 {
			t.Errorf("%+v", w)
		}
		r.commitInOrder()
		r.wantAmongFirst(2*herd, said("wrote", 1, device(2)), said("wrote", 2, device(2)), said("wrote", 3, device(2)))
		if w := r.shell.Waiting(); w != (Waiting{MaxBytes: 8 << 20}) || len(r.sent) != herd+6 {
			t.Errorf("%d were answered, and then: %+v", len(r.sent), w)
		}
	})
}

func TestAnAwaitedAnswerOvertakesTheHerd(t *testing.T) {
	behindAHerd(t, Options{}, func(r *rig) {
		r.tell(byLocation(1), "r")
		r.commitInOrder()
		r.wantAmongFirst(herd/2, said("read", 0, device(1)))
	})
}

// So an Update that waits is handled before the timer that would end its registration.
func TestNoEventOvertakesTheDatagramsOfItsDevice(t *testing.T) {
	for name, ev := range map[string]endpoint.Event{
		"a timer":   endpoint.Deadline{},
		"a command": &endpoint.Submit{Text: "w", Reply: func(endpoint.OperationView, error) {}},
	} {
		t.Run(name, func(t *testing.T) {
			behindAHerd(t, Options{}, func(r *rig) {
				r.tell(byLocation(2), "r")
				if err := r.shell.Post(device(2), ev); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				r.commitInOrder()
				r.wantAmongFirst(herd/2, said("read", 0, device(2)))
			})
		})
	}
}

func TestDatagramsWaitForAMinute(t *testing.T) {
	behindAHerd(t, Options{}, func(r *rig) {
		waiting := r.shell.Waiting().Datagrams
		pass(MaxWait - time.Second)
		r.tell(byLocation(2), "r")
		if w := r.shell.Waiting(); w.Datagrams != waiting+1 || w.Longest < MaxWait-2*time.Second {
			t.Errorf("%+v", w)
		}
		pass(2 * time.Second)
		if w, s := r.shell.Waiting(), r.shell.Stats(); w.Datagrams != 1 || s.Expired != uint64(waiting) || s.Dropped != s.Expired {
			t.Errorf("%+v, %+v", w, s)
		}
	})
}

func TestTheLongestWaitGrowsWhileTheLoopStandsStill(t *testing.T) {
	behindAHerd(t, Options{}, func(r *rig) {
		defer r.hold()()
		if pass(20 * time.Second); r.shell.Waiting().Longest != 20*time.Second {
			t.Errorf("%+v", r.shell.Waiting())
		}
	})
}

func TestUnknownSendersShareOneSmallLine(t *testing.T) {
	known := map[uint32]bool{device(1).Handle(): true, device(2).Handle(): true}
	for n := range herd {
		known[device(100+n).Handle()] = true
	}
	behindAHerd(t, Options{Known: func(handle uint32) bool { return known[handle] }}, func(r *rig) {
		before := r.shell.Waiting()
		for n := range maxUnknownSenderDatagrams {
			r.deliver(byLocation(10_000+n), "r")
			r.deliver(bySignpost(n), "r")
		}
		r.tell(byLocation(2), "r")
		if w, s := r.shell.Waiting(), r.shell.Stats(); w.Devices != before.Devices+1 || s.StrangersShed != maxUnknownSenderDatagrams || s.Shed != 0 {
			t.Errorf("%+v, %+v", w, s)
		}
	})
}

func TestWhatWaitsGoesToTheNextLeader(t *testing.T) {
	var began time.Time
	var forwarded atomic.Int64
	elsewhere := func(_ ids.Shard, d *endpoint.Datagram) bool {
		if forwarded.Add(1); !d.Arrived.Equal(began) {
			t.Errorf("it arrived at %v, not at %v", d.Arrived, began)
		}
		return true
	}
	behindAHerd(t, Options{Elsewhere: elsewhere}, func(r *rig) {
		began = time.Now()
		r.tell(byLocation(100+herd-1), "w")
		pass(time.Second)
		for shard := range ids.Shard(8) {
			r.yield(shard)
		}
		atOnce := forwarded.Load()
		pass(time.Second)
		if atOnce > herd*3/4 || forwarded.Load() != herd+1 {
			t.Errorf("%d of %d were sent on, %d of them at once", forwarded.Load(), herd+1, atOnce)
		}
	})
}

func TestWaitingRecordsKeepAllOfADatagram(t *testing.T) {
	epoch := time.Now()
	linkLocal := wire.ReturnPath{Peer: netip.MustParseAddrPort("[fe80::1%eth0]:9"), Local: netip.MustParseAddr("fe80::2"), Listener: 1, Node: 7, Port: 5683}
	for to, want := range map[Destination]*endpoint.Datagram{
		byLocation(1):  {Path: linkLocal, Arrived: epoch.Add(-time.Second), Late: true},
		byToken(2):     {Path: wire.ReturnPath{Peer: peer(2)}, Arrived: epoch.Add(time.Hour), Hops: 3},
		asForwarded(3): {Path: wire.ReturnPath{Peer: peer(3)}, Arrived: epoch, Endpoint: device(3), Hinted: true},
	} {
		want.Sealed, want.Buffer = true, []byte("records")
		got := new(endpoint.Datagram)
		gotTo, rest := parseWaiting(append(appendWaiting(nil, to, want, want.Arrived.Sub(epoch)), 0xee), got, epoch)
		if gotTo != to || len(rest) != 1 || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v for %+v, want %+v", got, gotTo, want)
		}
	}
}

// An Update from an address that was another device's waits. What the router sends after it is its device's,
// even if the endpoint does not know the address.
func TestASendFollowsTheUpdateFromItsAddress(t *testing.T) {
	behindAHerd(t, Options{}, func(r *rig) {
		r.desk.post(r.signShard(7), signOf(peer(7)), device(3))
		r.denied = map[wire.Sign]bool{signOf(peer(7)): true}
		for _, m := range []struct {
			to   Destination
			text string
		}{{byLocation(2), "s7"}, {bySignpost(7).Found(device(2), true), "w"}} {
			r.shell.Deliver(m.to, &endpoint.Datagram{Path: wire.ReturnPath{Peer: peer(7)}, Buffer: []byte(m.text)})
			synctest.Wait()
		}
		r.commitInOrder()
		if !slices.Contains(r.sent, said("wrote", 1, device(2))) || slices.Contains(r.sent, said("wrote", 1, device(3))) {
			t.Errorf("the last answers are %q", r.sent[len(r.sent)-3:])
		}
	})
}

func TestDatagramsTakeNoRoomFromCommands(t *testing.T) {
	behindAHerd(t, Options{Inbox: 4096}, func(r *rig) {
		release := r.hold()
		for n := 0; r.deliver(byLocation(100+n), "w"); n++ {
		}
		asked := r.submit(device(2), "r")
		release()
		r.automatic()
		asked.want(t, nil)
	})
}

// dueAt is a timer queue that notes for which time it was last asked.
type dueAt struct {
	Timers
	asked *atomic.Pointer[time.Time]
}

func (q dueAt) Due(now time.Time, _ int) ([]Due, time.Time, error) {
	q.asked.Store(&now)
	return nil, time.Time{}, nil
}

func TestTimersAreAsLateAsTheLongestWait(t *testing.T) {
	var asked atomic.Pointer[time.Time]
	behindAHerd(t, Options{Timers: func(ids.Shard) Timers { return dueAt{asked: &asked} }}, func(r *rig) {
		began := time.Now()
		if pass(30 * time.Second); asked.Load().Sub(began) > time.Second {
			t.Errorf("timers fire up to %v after the herd came", asked.Load().Sub(began))
		}
		r.automatic()
		if pass(2 * time.Second); time.Since(*asked.Load()) > time.Second {
			t.Errorf("timers are %v late, and nothing waits", time.Since(*asked.Load()))
		}
	})
}
