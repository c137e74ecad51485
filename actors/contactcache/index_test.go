package contactcache

import (
	"math/rand/v2"
	"testing"

	"dormouse/codec/ids"
)

func TestRecordsWithCollidingHashesStayApart(t *testing.T) {
	pool, err := NewPool(4 << 20)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	pool.users++
	r := newRecords(pool)

	// Eight IDs share each hash, and the hashes lie around the end of a table of any size.
	var all []ids.Endpoint
	for i := range uint32(400) {
		hash := i/8 - 25
		all = append(all, ids.Endpoint(i)<<32|ids.Endpoint(hash^i))
	}
	want := map[ids.Endpoint]string{}
	random := rand.New(rand.NewPCG(1, 2))
	for turn := range 3000 {
		id := all[random.IntN(len(all))]
		if random.IntN(3) == 0 {
			r.remove(id)
			delete(want, id)
		} else {
			record := append(id.Append(nil), make([]byte, random.IntN(60))...)
			r.put(id, record)
			want[id] = string(record)
		}
		for _, id := range all {
			got, found := r.view(id)
			if string(got) != want[id] || found != (want[id] != "") {
				t.Fatalf("turn %d: the record of %x is %x, want %x", turn, id, got, want[id])
			}
		}
		if r.index.count != len(want) {
			t.Fatalf("turn %d: the index counts %d records, want %d", turn, r.index.count, len(want))
		}
	}
}
