package overload

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func newRoom(t *testing.T, size int) *WaitingRoom {
	r, err := NewWaitingRoom(size)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

// drain returns the places in the order in which they leave.
func drain(r *WaitingRoom) (places []string) {
	for r.Devices() > 0 {
		places = append(places, string(r.Next(nil)))
	}
	return places
}

func TestOrder(t *testing.T) {
	// A datagram is its tenant and its device, with ! if it is urgent.
	for name, c := range map[string]struct{ come, leave string }{
		"a device's datagrams leave together":  {"a1 a2 a1 a3 a1", "a1a1a1 a2 a3"},
		"tenants take turns":                   {"a1 a2 a3 b4 b5", "a1 b4 a2 b5 a3"},
		"a large place costs as many turns":    {"a1 a1 a1 a2 b3 b4 b5 b6", "a1a1a1 b3 b4 b5 a2 b6"},
		"an urgent one brings its place":       {"a1 a2 a3 a4 a4!", "a1 a4a4! a2 a3"},
		"urgent ones take their tenant's turn": {"a1 a2! a3! b4 b5", "a1 b4 a2! b5 a3!"},
		"a crowded place":                      {"a1 a2 a3" + strings.Repeat(" a4", maxDatagrams/crowdedShare), "a1 " + strings.Repeat("a4", maxDatagrams/crowdedShare) + " a2 a3"},
	} {
		r := newRoom(t, 1<<20)
		for _, word := range strings.Fields(c.come) {
			r.Add(WaitingEntry{Handle: uint32(word[1]), Tenant: word[:1], Urgent: len(word) > 2, Record: []byte(word)})
		}
		if got := strings.Join(drain(r), " "); got != c.leave {
			t.Errorf("%s: %s, want %s", name, got, c.leave)
		}
	}
}

func TestADeviceThatComesAgainWaitsAgain(t *testing.T) {
	r := newRoom(t, 1<<20)
	add := func(n uint32) { r.Add(WaitingEntry{Handle: n, Record: fmt.Append(nil, n)}) }
	add(1)
	add(2)
	r.Take(nil, 1)
	add(1)
	if got := drain(r); !slices.Equal(got, []string{"2", "1"}) {
		t.Error(got)
	}
}

// A shard can return to a node while datagrams from its previous term there are still queued. They must
// then wait for the older datagrams that the other leader forwards, like any other held datagrams.
func TestADeviceThatWasAlreadyWaitingIsHeldToo(t *testing.T) {
	r := newRoom(t, 1<<20)
	r.Add(WaitingEntry{Handle: 1, Record: []byte("a")})
	r.Add(WaitingEntry{Handle: 2, Record: []byte("x")})
	r.Add(WaitingEntry{Handle: 1, Held: true, Record: []byte("b")})
	for _, want := range []string{"x", ""} {
		if got := string(r.Next(nil)); got != want {
			t.Fatalf("during the hold, Next returned %q, want %q", got, want)
		}
	}
	r.Advance(func(uint32) bool { return true })
	if got := string(r.Next(nil)); got != "ab" {
		t.Errorf("after the hold, Next returned %q, want both datagrams of the held device", got)
	}
}

func TestAFullRoomRefusesWhatIsNew(t *testing.T) {
	const cells = 900
	r := newRoom(t, cells*cellSize)
	for n := range uint32(2 * cells) {
		r.Add(WaitingEntry{Handle: n, Tenant: "loud", Record: fmt.Append(nil, n)})
	}
	if r.Devices() != 800 || !r.Has(0) || !r.Add(WaitingEntry{Handle: 5000, Tenant: "quiet", Record: []byte("q")}) {
		t.Errorf("%d places, and none for the quiet tenant", r.Devices())
	}
	taken := 1
	for r.Add(WaitingEntry{Handle: 5000, Record: []byte("q")}) {
		taken++
	}
	if taken != maxDatagrams {
		t.Errorf("a place takes %d datagrams", taken)
	}
}

func TestExpire(t *testing.T) {
	r := newRoom(t, 1<<20)
	for n, second := range []time.Duration{0, 1, 5, 30} {
		r.Add(WaitingEntry{Handle: uint32(n % 3), Tenant: fmt.Sprint(n % 2), Arrived: second * time.Second, Record: []byte{'0' + byte(n)}})
	}
	if dropped, longest := r.Expire(MaxWait); dropped != 0 || longest != MaxWait {
		t.Errorf("%d dropped, longest %v", dropped, longest)
	}
	if dropped, longest := r.Expire(MaxWait + 2*time.Second); dropped != 3 || longest != MaxWait-3*time.Second || string(r.Next(nil)) != "2" {
		t.Errorf("%d dropped, longest %v", dropped, longest)
	}
}

// A sealed Send of one value takes 130 bytes here.
func TestAMillionDevicesFitWithTheirRetransmissions(t *testing.T) {
	const scale = 100
	r, record := newRoom(t, 768<<20/scale), make([]byte, 130)
	for n := range uint32(5_000_000 / scale) {
		if !r.Add(WaitingEntry{Handle: n % (1_000_000 / scale), Record: record}) {
			t.Fatalf("datagram %d found no room", n)
		}
	}
}

// Whatever was taken in leaves once, whole and in its device's order, and the memory is free afterwards.
func TestAgainstAModel(t *testing.T) {
	for seed := range uint64(50) {
		random, r := rand.New(rand.NewPCG(seed, 0)), newRoom(t, 32<<10)
		model := map[uint32][]byte{}
		left := func(got []byte) {
			if len(got) > 0 {
				if !bytes.Equal(got, model[uint32(got[0])]) {
					t.Fatalf("seed %d: device %d has other bytes", seed, got[0])
				}
				delete(model, uint32(got[0]))
			}
		}
		for step := range 3000 {
			switch handle := random.Uint32N(40); random.IntN(10) {
			case 0:
				left(r.Next(nil))
			case 1:
				left(r.Take(nil, handle))
			case 2:
				r.Advance(func(h uint32) bool { return h == handle })
			default:
				record := append([]byte{byte(handle)}, bytes.Repeat([]byte{byte(step)}, random.IntN(400))...)
				if r.Add(WaitingEntry{Handle: handle, Tenant: fmt.Sprint(handle % 3), Urgent: step%9 == 0, Record: record}) {
					model[handle] = append(model[handle], record...)
				}
			}
			if r.Devices() != len(model) || r.Bytes() > 32<<10 {
				t.Fatalf("seed %d: %d places in %d bytes, want %d", seed, r.Devices(), r.Bytes(), len(model))
			}
		}
		for range len(model) {
			left(r.Next(nil))
		}
		if len(model)+r.Devices()+r.Datagrams()+r.Bytes() != 0 {
			t.Fatalf("seed %d: %d places are lost, %d bytes in use", seed, len(model), r.Bytes())
		}
	}
}
