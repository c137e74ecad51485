package credentials

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// crash lets so many commits through, and then none: what was asked is never
// answered. It returns the node that is started over what is on the disk.
func (n *node) crash(after int, change func()) *node {
	n.disk.mu.Lock()
	n.disk.hold = func(ids.Shard, *wire.Batch) bool { after--; return after < 0 }
	n.disk.mu.Unlock()
	go change()
	synctest.Wait()
	left := &disk{Store: n.disk.Clone()}
	n.disk.letGo(errBroken) // so that the old node may stop
	return start(n.T, left)
}

// TestCrashBetweenSteps: whatever step was the last one, nobody has an identity
// without a claim, whoever is known is the one who was or the one who was to
// be, the same call again goes through, and sweeping leaves nothing behind.
func TestCrashBetweenSteps(t *testing.T) {
	for name, tc := range map[string]struct {
		change        func(n *node) // of a, which has i and key 1
		before, after map[string]string
		again         bool
	}{
		"another key": {func(n *node) { n.Add(background, of("a", "i", "2"), true) },
			map[string]string{"i": "1@a"}, map[string]string{"i": "2@a"}, true},
		"another identity": {func(n *node) { n.Add(background, of("a", "j", "2"), true) },
			map[string]string{"i": "1@a"}, map[string]string{"i": "", "j": "2@a"}, true},
		"another endpoint": {func(n *node) { n.Add(background, of("b", "j", "2"), false) },
			map[string]string{"i": "1@a", "j": ""}, map[string]string{"i": "1@a", "j": "2@b"}, true},
		"removal": {func(n *node) { n.Remove(background, "a") },
			map[string]string{"i": "1@a"}, map[string]string{"i": ""}, true},
	} {
		for after := range 5 {
			inTime(t, func(t *testing.T, n *node) {
				n.add("a", "i", "1", false)
				n = n.crash(after, func() { tc.change(n) })
				n.check()
				if !n.all(tc.before) && !n.all(tc.after) {
					t.Errorf("%s after %d commits: neither what was nor what was to be", name, after)
				}
				if pass(keyring.ReserveFor); after%2 == 0 {
					n.sweepAll()
					n.check()
				}
				tc.change(n)
				if !n.all(tc.after) {
					t.Errorf("%s again after %d commits: it is not done", name, after)
				}
				n.sweepAll()
				n.check()
				if claims, all := n.disk.Count(wire.ClassClaim), n.disk.Count(wire.ClassCredentials); claims != all {
					t.Errorf("%s after %d commits: %d claims of %d endpoints", name, after, claims, all)
				}
			})
		}
	}
}

// all says that handshakes find just this.
func (n *node) all(want map[string]string) bool {
	for identity, want := range want {
		key, name, _, ok := n.newestKey([]byte(identity))
		if got := fmt.Sprintf("%s@%s", key, name); (ok || want != "") && got != want {
			return false
		}
	}
	return true
}

func TestAGivenIdentityConfirmsOnlyItsOwnReservation(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		until := begin(t).Add(keyring.ReserveFor)
		for _, c := range []struct {
			stored keyring.Claim
			want   string
		}{
			{keyring.Claim{Identity: "i", Endpoint: "a", Until: until}, "a"},
			{keyring.Claim{Identity: "i", Endpoint: "a", Until: until.Add(time.Second)}, "a?"},
			{keyring.Claim{Identity: "i", Endpoint: "b", Until: until}, "b?"},
			{keyring.Claim{Identity: "i", Endpoint: "a"}, ""}, // the call is late, and the endpoint has lost the identity
		} {
			n.storeClaim(c.stored)
			err := n.Settle(background, "i", "a", until, true)
			if got := n.claimed("i"); err != nil || got != c.want {
				t.Errorf("%+v became %q, %v; want %q", c.stored, got, err, c.want)
			}
		}
	})
}

// TestSweep settles what is left and nothing else.
func TestSweep(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.add("has", "i", "1", false)
		n.add("other", "j", "1", false)
		for identity, name := range map[string]string{"i": "has", "j": "has", "k": "none", "l": "late"} {
			until := begin(t).Add(keyring.ReserveFor)
			if identity == "l" {
				until = until.Add(1e9)
			}
			c := keyring.Claim{Identity: identity, Endpoint: name, Until: until}
			n.storeClaim(c)
		}
		n.storeClaim(keyring.Claim{Identity: "m", Endpoint: "other"}) // left by a removal
		n.disk.Put(3, wire.ClassClaim, []byte("damaged"), []byte{9})
		pass(keyring.ReserveFor)
		failed := 0
		for shard := range ids.Shard(shards) {
			if err := n.Sweep(background, n.at(shard)); err != nil {
				failed++
			}
		}
		for identity, want := range map[string]string{"i": "has", "j": "", "k": "", "l": "late?", "m": ""} {
			if got := n.claimed(identity); got != want {
				t.Errorf("%s is claimed by %q, want %q", identity, got, want)
			}
		}
		if failed != 1 {
			t.Errorf("%d shards told of what cannot be read", failed)
		}
	})
}

// slowScans makes each step of a sweep take simulated time.
type slowScans struct{ wire.Reader }

func (s slowScans) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	<-time.After(10 * time.Millisecond)
	return s.Reader.Scan(shard, class, from, to, reverse, f)
}

func TestSweepPausesBetweenClaims(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for i := range 2*256 + 1 {
			c := keyring.Claim{Identity: fmt.Sprint(i), Endpoint: "late", Until: begin(t).Add(keyring.ReserveFor)}
			n.disk.Put(0, wire.ClassClaim, []byte(c.Identity), c.Append(nil))
		}
		n.env.State = slowScans{n.env.State}
		pauses := 0
		p := owner.Pacer{Pressure: func() owner.Pressure { pauses++; return owner.PressureCalm }}
		if err := p.Run(background, owner.UpkeepWork, func(ctx context.Context) error { return n.Sweep(ctx, n.at(0)) }); err != nil || pauses != 3 {
			t.Errorf("it paused %d times: %v", pauses, err)
		}
	})
}

func (n *node) storeClaim(c keyring.Claim) {
	i := n.env.Key.Identity([]byte(c.Identity))
	n.disk.Put(n.env.Shards.OfIdentity(i), wire.ClassClaim, wire.ClaimKey(i), c.Append(nil))
}
