package remote

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/service/binaries"
)

// TestBinariesOverNodes: a file goes to the node that leads its object while answers are
// lost and shards move, and is read at any node.
func TestBinariesOverNodes(t *testing.T) {
	inTime(t, func(w *world) {
		content := make([]byte, 5*binaries.PartSize/2)
		random := rand.New(rand.NewPCG(3, 4))
		for i := range content {
			content[i] = byte(random.Uint32())
		}
		calls := 0
		w.set(func(ids.Node, byte, []byte) (before, behind bool) {
			calls++
			return calls%5 == 1, calls%5 == 3
		})
		for i, n := range w.nodes {
			u, err := n.backend.NewBinary(background)
			if err != nil {
				t.Fatal(err)
			}
			for shard := range ids.Shard(shards) { // another node leads what the file is on its way to
				w.move(shard, w.nodes[(i+1+int(shard))%nodes].id)
			}
			if _, err := io.Copy(u, bytes.NewReader(content)); err != nil {
				t.Fatal(err)
			}
			m, err := u.Finish(background, platform.ObjectChange{Fragments: platform.BinaryInfoOf("", int64(len(content))).Fragments()})
			if err != nil {
				t.Fatal(err)
			}
			u.Drop()
			for _, other := range w.nodes {
				b, err := other.backend.Binary(background, m.ID)
				if err != nil {
					t.Fatal(err)
				}
				if got, err := io.ReadAll(b.Bytes); err != nil || !bytes.Equal(got, content) {
					t.Errorf("node %d reads %d bytes of node %d's, %v", other.id, len(got), n.id, err)
				}
			}
		}
		if parts := w.Count(wire.ClassBytes); parts != 3*nodes {
			t.Errorf("%d parts", parts)
		}
	})
}
