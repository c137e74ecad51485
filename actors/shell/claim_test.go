package shell

import (
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestTheClaimThatArrivedLastGetsTheAddress(t *testing.T) {
	type claim struct {
		device int
		age    time.Duration
	}
	for name, c := range map[string]struct {
		claims []claim
		want   int
	}{
		"in order":                {[]claim{{1, 9 * time.Second}, {2, 5 * time.Second}}, 2},
		"overtaken":               {[]claim{{2, 5 * time.Second}, {1, 9 * time.Second}}, 2},
		"at the same time":        {[]claim{{1, 0}, {2, 0}}, 2},
		"confirmed since":         {[]claim{{2, 9 * time.Second}, {2, time.Second}, {1, 5 * time.Second}}, 2},
		"an old confirmation":     {[]claim{{2, time.Second}, {2, 9 * time.Second}, {1, 5 * time.Second}}, 2},
		"late but still the last": {[]claim{{1, 50 * time.Second}, {2, 40 * time.Second}, {1, 30 * time.Second}}, 1},
	} {
		for _, commitEach := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", commitEach), func(t *testing.T) {
				in(t, Options{}, func(r *rig) {
					if commitEach {
						r.automatic()
					}
					for _, one := range c.claims {
						r.shell.Deliver(ToEndpoint(device(one.device)), &endpoint.Datagram{
							Path: wire.ReturnPath{Peer: peer(9)}, Buffer: []byte("s9"), Arrived: time.Now().Add(-one.age),
						})
						synctest.Wait()
					}
					r.automatic()
					synctest.Wait()
					value, _, _ := r.desk.Get(r.signShard(9), wire.ClassAddress, keyOf(signOf(peer(9))), nil)
					if got, _ := ids.ParseEndpoint(value); got != device(c.want) {
						t.Errorf("the signpost leads to %x, want %x", got, device(c.want))
					}
				})
			})
		}
	}
}

func TestClaimTimesWrapAround(t *testing.T) {
	for _, c := range []struct {
		stored, claim, now claimTime
		want               bool
	}{
		{5, 4, 9, true}, {5, 5, 9, false}, {5, 6, 9, false}, {0, math.MaxUint32, 9, false},
		{5, math.MaxUint32, 9, true}, {math.MaxUint32, 5, 9, false},
		{5, 3 << 30, 3<<30 + 1, false}, // 37 days ago
	} {
		if got := c.stored.isAfter(c.claim, c.now); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestTheLoserOfAnAddressIsToldAndItsSendsAreDropped(t *testing.T) {
	told := make(chan time.Duration, 2)
	o := Options{
		ExclusiveAddresses: true,
		RemoteDisplace: func(_ ids.Endpoint, ev *endpoint.AddressTaken) {
			told <- time.Since(ev.At)
			ev.Reply(nil)
		},
	}
	in(t, o, func(r *rig) {
		loser, winner, port := device(1), device(2), 1
		for r.signShard(port) == r.shardOf(loser) {
			port++
		}
		sign := signOf(peer(port))
		r.automatic()
		r.yield(r.shardOf(loser))
		r.setSign(loser, sign)
		pass(time.Minute)
		if err := r.shell.ClaimSign(sign, winner, time.Now().Add(-time.Second), func(error) {}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if len(told) != 1 || <-told != time.Second {
			t.Error("the loser must be told when the winner's request arrived, because it may have returned since")
		}
		for _, age := range []time.Duration{time.Second + time.Millisecond, time.Second} {
			r.shell.Deliver(ToSign(sign), &endpoint.Datagram{Buffer: []byte("r"), Arrived: time.Now().Add(-age)})
			synctest.Wait()
		}
		r.wantSent(said("read", 0, winner))
	})
}

// A crash after the signpost has changed would leave nobody who knows that the loser must be told.
func TestAnAddressChangesHandsOnlyAfterItsLoserHasBeenTold(t *testing.T) {
	for name, c := range map[string]struct {
		isExclusive bool
		reply       func(ev *endpoint.AddressTaken)
		want        error
	}{
		"told":                         {true, func(ev *endpoint.AddressTaken) { ev.Reply(nil) }, nil},
		"not committed":                {true, func(ev *endpoint.AddressTaken) { ev.Reply(errDisk) }, errDisk},
		"no reply":                     {true, func(*endpoint.AddressTaken) {}, endpoint.ErrBusy},
		"devices may share an address": {false, func(ev *endpoint.AddressTaken) { ev.Reply(errDisk) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{
				ExclusiveAddresses: c.isExclusive,
				RemoteDisplace:     func(_ ids.Endpoint, ev *endpoint.AddressTaken) { c.reply(ev) },
			}
			in(t, o, func(r *rig) {
				holder, claimant, port := device(1), device(2), 1
				for r.signShard(port) == r.shardOf(holder) || r.shardOf(claimant) == r.shardOf(holder) {
					port, claimant = port+1, device(port+2)
				}
				sign := signOf(peer(port))
				r.automatic()
				r.yield(r.shardOf(holder))
				r.desk.post(r.signShard(port), sign, holder)
				claim := r.sign(port, claimant)
				pass(displaceTimeout)
				claim.want(t, c.want)

				r.shell.Deliver(ToSign(sign), &endpoint.Datagram{Buffer: []byte("r")})
				synctest.Wait()
				if c.want == nil {
					r.wantSent(said("read", 0, claimant))
				} else {
					r.wantSent()
				}
			})
		})
	}
}
