package archive

import (
	"fmt"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/storetest"
)

func TestRecordReaderReadsLikeAStore(t *testing.T) {
	random := seedtest.Rand(t)
	var store storetest.Store
	packed := map[ID][]byte{}
	b := &Backup{Manifest: &Manifest{Shards: []Shard{{}, {ID: 1}}}, chunk: func(id ID) ([]byte, error) { return packed[id], nil }}
	for _, class := range []wire.Class{'b', 'd', 'f'} {
		for key := 0; key < 250; {
			var chunk wire.Batch
			for more := true; more && key < 250; more = random.IntN(8) > 0 {
				chunk.Put(class, []byte{byte(key)}, fmt.Append(nil, class, key))
				key += 1 + random.IntN(3)
			}
			store.Apply(0, &chunk)
			id := IDOf(ring, &chunk)
			packed[id] = Pack(ring, id, &chunk)
			b.Shards[0].Chunks = append(b.Shards[0].Chunks, id)
		}
	}
	reader := b.NewRecordReader(ring)
	for range 2000 {
		shard := ids.Shard(random.IntN(10) / 9)
		class := wire.Class('a' + random.IntN(7))
		from := []byte{byte(random.IntN(256))}[:min(1, random.IntN(8))]
		to := []byte{byte(random.IntN(256))}[:min(1, random.IntN(8))]
		reverse := random.IntN(2) == 0
		limit := 1 + random.IntN(100)
		read := func(r wire.Reader) (values []string) {
			check(r.Scan(shard, class, from, to, reverse, func(_, value []byte) bool {
				values = append(values, string(value))
				return len(values) < limit
			}))
			return append(values, fmt.Sprint(r.Get(shard, class, from, nil)))
		}
		if got, want := fmt.Sprint(read(reader)), fmt.Sprint(read(&store)); got != want {
			t.Fatalf("class %c from %v to %v, reverse %v:\n got %s\nwant %s", class, from, to, reverse, got, want)
		}
	}
	clear(packed)
	_, _, err := b.NewRecordReader(ring).Get(0, 'd', []byte{1}, nil)
	if err == nil {
		t.Error("a damaged backup gives no error")
	}
}
