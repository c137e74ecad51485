package backup

import (
	"context"
	"errors"
	"io"
	"testing"

	"dormouse/codec/wire"
	"dormouse/node/api"
)

// countedHistory is the History of a system group that never loses data.
type countedHistory struct{ last int64 }

func (h *countedHistory) Mark(context.Context) (int64, error) { h.last++; return h.last, nil }
func (h *countedHistory) Has(mark int64) (bool, error)        { return mark <= h.last, nil }

func TestARolledBackShardCannotFollowItsBackup(t *testing.T) {
	n := newJournaled(t)
	n.UseHistory(new(countedHistory))
	save := func() Stored {
		m := must(chunkShelf{}.save(n, -1))
		return Stored{m.Cluster, m.Mark}
	}
	n.rejects = func() bool { return true }
	withoutMarks := save()
	commits := 0
	n.rejects = func() bool { commits++; return commits == 1 }
	withFullDisk, older, lost := save(), save(), save()

	var rollback wire.Batch
	rollback.Delete(wire.ClassMeta, []byte("backed up \x00\x00\x00\x00\x00\x00\x00\x04"))
	n.apply(0, &rollback)
	elsewhere := save()
	for follows, want := range map[Stored]error{withoutMarks: nil, withFullDisk: nil, older: nil, lost: api.ErrConflict, elsewhere: nil} {
		if err := n.Take(t.Context(), Request{Follows: follows}.Body(nil), io.Discard); !errors.Is(err, want) {
			t.Errorf("following backup %d: got %v, want %v", follows.Mark, err, want)
		}
	}
}
