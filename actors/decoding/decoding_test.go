package decoding

import (
	"encoding/hex"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

var start = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

func job(device ids.Object, value string) *Job {
	return &Job{Device: device, Path: lwm2m.NewPath(33456, 0, 123), At: start, Value: []byte(value)}
}

func TestGoldenBytes(t *testing.T) {
	j := job(7, "ab")
	j.Tried, j.Failure = 2, "no"
	const want = "01" + "0000000000000007" + "02" + "0382b00000007b" + "80f8ce97c668" + "026e6f" + "6162"
	if got := hex.EncodeToString(j.Append(nil)); got != want {
		t.Errorf("a job is %s, want %s", got, want)
	}
	if read, err := ParseJob(j.Append(nil)); err != nil || !reflect.DeepEqual(&read, j) {
		t.Errorf("%+v, %v; want %+v", read, err, j)
	}
	j.Old = true
	if read, err := ParseJob(j.Append(nil)); err != nil || !read.Old || hex.EncodeToString(j.Append(nil)) != "02"+want[2:] {
		t.Errorf("an old value is %x, and read as %+v, %v", j.Append(nil), read, err)
	}
	j.Inside = true
	if read, err := ParseJob(j.Append(nil)); err != nil || !reflect.DeepEqual(&read, j) || hex.EncodeToString(j.Append(nil)) != "04"+want[2:] {
		t.Errorf("an old payload for a script is %x, and read as %+v, %v", j.Append(nil), read, err)
	}
	p := Place{Queue: Queue{"acme", "valve"}, Dead: true, Due: start, ID: 9}
	const key = "61636d65" + "00" + "76616c7665" + "00" + "01" + "000001a23179de00" + "0000000000000009"
	if got := hex.EncodeToString(p.Key()); got != key {
		t.Errorf("its key is %s, want %s", got, key)
	}
	read, err := ParsePlace(p.Key())
	if err != nil || !read.Due.Equal(p.Due) || read.Queue != p.Queue || !read.Dead || read.ID != 9 {
		t.Errorf("%+v, %v", read, err)
	}
	for n := range p.Key() {
		if _, err := ParsePlace(p.Key()[:n]); !errors.Is(err, ErrRecord) {
			t.Errorf("%d bytes of a key: %v", n, err)
		}
	}
	for n := range 25 {
		if _, err := ParseJob(j.Append(nil)[:n]); !errors.Is(err, ErrRecord) {
			t.Errorf("%d bytes of a job: %v", n, err)
		}
	}
}

// A value is sent seven times within twenty-one minutes, and is a dead letter then.
func TestPauses(t *testing.T) {
	j, p, now := job(1, "a"), Place{Due: start, ID: 1}, start
	var pauses []time.Duration
	for !p.Dead {
		p = p.Failed(now, j, "no", false)
		pauses = append(pauses, p.Due.Sub(now))
		now = p.Due
	}
	want := append(slices.Clone(Pauses[:]), 0)
	if !slices.Equal(pauses, want) || j.Tried != 7 || now.Sub(start) != 20*time.Minute+40*time.Second {
		t.Errorf("%d calls, pauses %v, %s in all", j.Tried, pauses, now.Sub(start))
	}
	j = job(1, "a")
	if p = (Place{Due: start}).Failed(now, j, strings.Repeat("é", maxFailure), true); !p.Dead || j.Tried != 1 || len(j.Failure) > maxFailure+3 {
		t.Errorf("a value that is refused: %+v, %+v", p, j)
	}
}

// committed is a wire.Reader that has what was committed.
type committed struct{ storetest.Store }

func (c *committed) commit(b *wire.Batch) {
	c.Apply(0, b)
	b.Reset()
}

// places are where jobs lie.
func (c *committed) places(t *testing.T) (list []Place) {
	t.Helper()
	_ = c.Scan(0, wire.ClassDecoding, nil, nil, false, func(key, _ []byte) bool {
		p, err := ParsePlace(key)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, p)
		return true
	})
	return list
}

// A device and a tenant have room for so many, also for who counts anew after a restart, and
// there is room again when a value is gone.
func TestRoom(t *testing.T) {
	state, q := &committed{}, Queue{"", "d"}
	var b wire.Batch
	room := &Room{State: state}
	if err := room.Add(start, q, job(1, strings.Repeat("x", MaxValue+1)), &b); !errors.Is(err, ErrValue) {
		t.Errorf("a value that is too large: %v", err)
	}
	for range MaxDevice {
		if err := room.Add(start, q, job(1, "x"), &b); err != nil {
			t.Fatal(err)
		}
	}
	state.commit(&b)
	for _, room := range []*Room{room, {State: state}} {
		if err := room.Add(start, q, job(2, "x"), &b); err != nil || room.IsFull("", 2, false) {
			t.Errorf("one of another device: %v", err)
		}
		if !room.IsFull("", 1, false) || room.IsFull("", 1, true) {
			t.Error("the device must wait for decoder services, and only for them")
		}
		if err := room.Add(start, q, job(1, "x"), &b); err != nil {
			t.Errorf("one more of an accepted message: %v", err)
		}
		b.Reset()
		room.Forget()
	}
	all := state.places(t)
	if len(all) != MaxDevice {
		t.Fatalf("%d places: some have the same key", len(all))
	}
	j, found, err := room.Get(&all[0])
	if err != nil || !found {
		t.Fatal(found, err)
	}
	if err := room.Remove(&all[0], &j, &b); err != nil {
		t.Fatal(err)
	}
	if room.IsFull("", 1, false) {
		t.Error("there is no room in the place of one that is gone")
	}
	if err := room.Add(start, q, job(3, "x"), &b); err != nil {
		t.Fatal(err)
	}
	state.commit(&b)
	if some, err := room.Drop(1, &b); err != nil || !some {
		t.Fatal(some, err)
	}
	state.commit(&b)
	if all := state.places(t); len(all) != 1 {
		t.Errorf("%d values are left of another device", len(all))
	}
}

// Where a tenant has no room, dead letters give way, and values that wait do not.
func TestDeadLettersGiveWay(t *testing.T) {
	state, q := &committed{}, Queue{"acme", "d"}
	var b wire.Batch
	room := &Room{State: state}
	large := strings.Repeat("x", MaxValue)
	most := MaxBytes / (MaxValue + 30)
	for i := range most {
		if err := room.Add(start, q, job(ids.Object(i), large), &b); err != nil {
			t.Fatal(err)
		}
	}
	state.commit(&b)
	if err := room.Add(start, q, job(1, large), &b); err != nil || !room.IsFull("acme", 9999, false) {
		t.Fatalf("one more of the tenant is not accepted, or leaves room for the next message: %v", err)
	}
	if err := room.Add(start, Queue{"other", "d"}, job(1, large), &b); err != nil {
		t.Errorf("one of another tenant: %v", err)
	}
	b.Reset()
	room.Forget()
	first := state.places(t)[0]
	j, _, err := room.Get(&first)
	if err == nil {
		err = room.Remove(&first, &j, &b)
	}
	if err != nil {
		t.Fatal(err)
	}
	dead := first.Failed(start, &j, "no", true)
	room.Put(&dead, &j, &b)
	state.commit(&b)
	if err := room.Add(start, q, job(1, large), &b); err != nil {
		t.Fatalf("in the place of a dead letter: %v", err)
	}
	state.commit(&b)
	if all := state.places(t); len(all) != most || slices.ContainsFunc(all, func(p Place) bool { return p.Dead }) {
		t.Errorf("%d values are left, want %d that wait", len(all), most)
	}
}

// Payloads for scripts have their own bound, beyond which those of an admitted message still find room.
func TestRoomInside(t *testing.T) {
	var b wire.Batch
	room := &Room{State: &committed{}, Shards: 32}
	for i := range MaxInside/32 + 2 {
		j := job(ids.Object(i+1), "x")
		j.Inside = true
		if full, err := room.IsFull("a", j.Device, true), room.Add(start, Queue{"a", "script"}, j, &b); err != nil || full != (i >= MaxInside/32) {
			t.Fatalf("payload %d: full %t, %v", i, full, err)
		}
	}
	if err := room.Add(start, Queue{"a", "service"}, job(1, "x"), &b); err != nil || room.IsFull("a", 1, false) || room.IsFull("b", 0, true) {
		t.Errorf("a service or another tenant has no room: %v", err)
	}
}
