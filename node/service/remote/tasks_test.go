package remote

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

func numberKey(i int) []byte { return ids.Object(i).Append(nil) }

// putNumbers stores n records across all shards. Each value is the key, followed by padding.
func (w *world) putNumbers(n, padding int) (numbers []int) {
	for i := range n {
		w.Put(ids.Shard(i%shards), wire.ClassValue, numberKey(i), append(numberKey(i), make([]byte, padding)...))
		numbers = append(numbers, i)
	}
	return numbers
}

// readNumber reads a record with a get, and then again with a scan that depends on the result.
func readNumber(state wire.Reader, i int) (number int, err error) {
	value, found, err := state.Get(ids.Shard(i%shards), wire.ClassValue, numberKey(i), nil)
	if number = -1; found {
		err = state.Scan(ids.Shard(i%shards), wire.ClassValue, value[:8], wire.PrefixEnd(value[:8]), false, func(key, _ []byte) bool {
			if bytes.Equal(key, numberKey(i)) {
				number = i
			}
			return true
		})
	}
	return number, err
}

func TestReadsOfAListAreCombined(t *testing.T) {
	const roundTrip = time.Millisecond
	for name, c := range map[string]struct {
		fault             func(w *world)
		calls, roundTrips int // at most
	}{
		"healthy":      {func(*world) {}, 4, 2},
		"stale leader": {func(w *world) { w.nodes[0].believes[1].Store(3) }, 260, 260},
		"lost response": {func(w *world) {
			w.set(func(_ ids.Node, kind byte, _ []byte) (bool, bool) { return false, kind == owner.KindReads })
		}, 760, 760},
	} {
		inTime(t, func(w *world) {
			want := w.putNumbers(400, 0)
			w.delay = func() (time.Duration, bool) { return roundTrip, false }
			c.fault(w)
			state, began := w.nodes[0].router.State().Request(), time.Now()
			got, err := listing.Map(background, state, want, func(i int) (int, error) { return readNumber(state, i) })
			calls, trips := w.called(), int(time.Since(began)/roundTrip)
			if err != nil || !slices.Equal(got, want) || len(calls) > c.calls || trips > c.roundTrips {
				t.Errorf("%s: %v after %d calls in %d round trips: %v", name, err, len(calls), trips, got)
			}
			if name == "healthy" && w.reads != shards {
				t.Errorf("%s: %d barriers and the calls %v", name, w.reads, calls)
			}
		})
	}
}

// A shard without a leader costs one timeout if the list reaches it, and nothing if the list ends before it.
func TestListWithALeaderlessShard(t *testing.T) {
	for wanted, wantErr := range map[int]error{5: nil, 400: api.ErrBusy} {
		inTime(t, func(w *world) {
			numbers := w.putNumbers(400, 0)
			w.move(5, 0)
			state, began, used := w.nodes[0].router.State().Request(), time.Now(), 0
			err := listing.Each(background, state, listing.All, listing.Keys(numbers),
				func(i int) (int, error) { return readNumber(state, i) },
				func(int) (bool, error) { used++; return used < wanted, nil })
			if took := time.Since(began); !errors.Is(err, wantErr) || used != 5 || took > owner.Patience || err == nil && took > 0 {
				t.Errorf("%d of %d items after %v: %v", used, wanted, took, err)
			}
		})
	}
}

func TestListOfLargeRecordsReadsLittleAhead(t *testing.T) {
	inTime(t, func(w *world) {
		const size = 256 << 10
		state, loaded, used := w.nodes[0].router.State().Request(), 0, 0
		err := listing.Each(background, state, listing.All, listing.Keys(w.putNumbers(120, size)), func(i int) ([]byte, error) {
			value, _, err := state.Get(ids.Shard(i%shards), wire.ClassValue, numberKey(i), nil)
			loaded++
			return value, err
		}, func(value []byte) (bool, error) {
			if !bytes.HasPrefix(value, numberKey(used)) || (loaded-used)*size > maxLoadedBytes+2*size {
				return false, errors.New("the record is wrong, or too many were loaded")
			}
			used++
			return true, nil
		})
		if err != nil || used != 120 {
			t.Errorf("%d loaded, %d used: %v", loaded, used, err)
		}
	})
}

// The reference is a single node, which reads one record after another.
func TestPagesByNumberAreThoseOfOneNode(t *testing.T) {
	suite.Integration(t)
	inTime(t, func(w *world) {
		b, one := w.nodes[0].backend, w.single()
		for i := range 40 {
			if _, err := b.CreateOperation(background, read(w.device(fmt.Sprint("d", i))), api.IdempotencyKey{}); err != nil {
				t.Fatal(err)
			}
		}
		for skip := range 43 {
			p := api.Page{Size: 1 + skip%11, Skip: int64(skip), Total: skip%2 == 0, MaxBytes: skip % 3 * 400}
			for _, s := range []string{"", "query=name+eq+'d1*'", "query=$orderby%3Dname"} {
				got, err := b.Objects(background, selected(t, s), p)
				want, wantErr := one.Objects(background, selected(t, s), p)
				if same(t, []api.List[platform.ManagedObject]{got}, []api.List[platform.ManagedObject]{want}); err != nil || wantErr != nil {
					t.Fatal(err, wantErr)
				}
			}
			for _, f := range []api.OperationFilter{{}, {Status: platform.Pending}, {FragmentType: "c8y_Command", Revert: true}, {FragmentType: "none"}} {
				got, err := b.Operations(background, f, p)
				want, wantErr := one.Operations(background, f, p)
				if same(t, []api.List[platform.Operation]{got}, []api.List[platform.Operation]{want}); err != nil || wantErr != nil {
					t.Fatal(err, wantErr)
				}
			}
		}
	})
}

func TestReadsAreGolden(t *testing.T) {
	inTime(t, func(w *world) {
		w.Put(0, 'v', []byte("k"), []byte("x"))
		const get, absent, elsewhere, scan = "0601000076006b", "0601000076006c", "0601000176006b", "0703000076000100"
		for request, want := range map[string]string{
			get + absent + elsewhere + scan: "10" + "020178" + "0100" + "00" + "0500016b0178",
			// These are malformed: no entry, a truncated entry, an empty entry, an unknown kind and an unknown shard.
			"": "", get[:12]: "", "00": "", "0604000076006b": "", "0601006476006b": "",
		} {
			encoded, _ := hex.DecodeString("01" + request)
			answer, err := w.nodes[0].router.Serve(background, 2, owner.KindReads, encoded)
			if hex.EncodeToString(answer) != want || (err != nil) != (want == "") {
				t.Errorf("%s: %x, %v", request, answer, err)
			}
		}
	})
}
