package archive

import (
	"bytes"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"testing/iotest"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
)

func randomChunkIDs(count int) []ID {
	list, random := make([]ID, count), rand.NewChaCha8([32]byte{})
	for i := range list {
		must(random.Read(list[i][:]))
	}
	return list
}

// sealWhole gives a large manifest the form that it has in backups before release 0.5.0.
func sealWhole(m *Manifest, key ids.Key) {
	e := &m.stored
	e.byDigest = false
	e.Manifest = bytes.Replace(e.Manifest, []byte(`,"sealedByDigest":true`), nil, 1)
	e.Sealed = ring.Seal(nil, key[:], e.authenticated())
	e.Checksum = e.checksum()
}

func TestManifestText(t *testing.T) {
	for _, c := range []struct {
		chunks   int
		byDigest bool
	}{{3, false}, {digestFrom, false}, {digestFrom, true}} {
		list := randomChunkIDs(c.chunks)
		m := &Manifest{Cluster: listStart, Level: format.LowestInForce, Shards: []Shard{{Chunks: list[:1]}, {ID: 1}, {ID: 2, Chunks: []ID{}}, {ID: ids.System, Chunks: list[1:]}}}
		check(m.encode(ring, Secrets{Key: ids.Key{9}}))
		if c.chunks >= digestFrom && !c.byDigest {
			sealWhole(m, ids.Key{9})
		}
		var text bytes.Buffer
		if n := must(m.WriteTo(&text)); n != m.Size() || n != int64(text.Len()) {
			t.Errorf("%+v: wrote %d bytes, but reported %d and announced %d", c, text.Len(), n, m.Size())
		}

		var whole envelope // as earlier releases read it
		check(json.Unmarshal(text.Bytes(), &whole))
		_, err := ring.Open(nil, whole.Sealed, whole.Manifest)
		if whole.Checksum != crc32.Checksum(slices.Concat(whole.Manifest, whole.Sealed), castagnoli) || (err != nil) != c.byDigest {
			t.Errorf("%+v: the checksum or the additional data is wrong: %v", c, err)
		}

		read := must(ReadManifest("m", bytes.NewReader(text.Bytes())))
		if !reflect.DeepEqual(read.Shards[:3], m.Shards[:3]) || !slices.Equal(read.Shards[3].Chunks, list[1:]) || must(read.Unseal(ring)).Key != (ids.Key{9}) {
			t.Errorf("%+v: the manifest has changed", c)
		}
		read.stored.lists[2][1][0]++
		if _, err := read.Unseal(ring); !errors.Is(err, ErrDamaged) {
			t.Errorf("%+v: with another chunk: %v", c, err)
		}
		failing := io.MultiReader(io.LimitReader(&text, m.Size()/2), iotest.ErrReader(io.ErrClosedPipe))
		if _, err := ReadManifest("m", failing); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%+v: with a failing reader: %v", c, err)
		}
	}
}

func TestIDSet(t *testing.T) {
	var set IDSet
	list := randomChunkIDs(4000)
	for i := range list {
		if list[i][0] = 0; i%2 == 0 { // the groups have several members
			set.Add(list[i])
		}
	}
	for i, id := range list {
		if set.Has(id) != (i%2 == 0) {
			t.Fatalf("the answer for ID %d is wrong", i)
		}
	}
}

func TestProgressInTheStream(t *testing.T) {
	var stream bytes.Buffer
	w, want := must(NewWriter(&stream, time.Now())), []Progress{{Total: 9}, {Total: 8, Done: 8, Read: 3, Reused: 5}}
	check(errors.Join(w.Report(want[0]), w.Mark(), w.Report(want[1]), w.Finish(ring, &Manifest{Shards: make([]Shard, 2)}, Secrets{})))
	var got []Progress
	r := must(CopyWithProgress(io.Discard, &stream, func(p Progress) { got = append(got, p) }))
	if !slices.Equal(got, want) || r.Progress != want[1] {
		t.Errorf("got the reports %v, and finally %v", got, r.Progress)
	}
}
