package fleet

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/binaries"
)

func fragments(t *testing.T, body string) platform.Fragments {
	t.Helper()
	f, err := platform.ParseFragments([]byte(body))
	noFault(t, err)
	return f
}

func fileChange(name string, length int) platform.ObjectChange {
	return platform.ObjectChange{Name: &name, Fragments: platform.BinaryInfoOf("text/plain", int64(length)).Fragments()}
}

// storeFile uploads a file as an object, a new one for 0.
func storeFile(ctx context.Context, f *Fleet, o ids.Object, content []byte) (m platform.ManagedObject, err error) {
	var u api.Upload
	if o == 0 {
		u, err = f.NewBinary(ctx)
	} else {
		u, err = f.ReplaceBinary(ctx, o)
	}
	if err != nil {
		return m, err
	}
	defer u.Drop()
	if _, err := u.Write(content); err != nil {
		return m, err
	}
	return u.Finish(ctx, fileChange("file", len(content)))
}

func contentOf(t *testing.T, f *Fleet, o ids.Object) []byte {
	t.Helper()
	b, err := f.Binary(t.Context(), o)
	noFault(t, err)
	all, err := io.ReadAll(b.Bytes)
	noFault(t, err)
	return all
}

// TestBinaries: bytes come, are replaced and go with their object, and leave nothing.
func TestBinaries(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for i := range 20 {
			n.device(string(rune('a'+i)), nil)
		}
		for _, tenant := range []string{"", "t1"} {
			fleet := n.In(tenant)
			long := bytes.Repeat([]byte("0123456789"), binaries.PartSize/5)
			m, err := storeFile(t.Context(), fleet, 0, long)
			noFault(t, err)
			if !bytes.Equal(contentOf(t, fleet, m.ID), long) {
				t.Error("what is read is not what was written")
			}
			_, err = n.In("t2").Binary(t.Context(), m.ID)
			wantSeen(t, false, err)
			_, err = storeFile(t.Context(), n.In("t2"), m.ID, nil)
			wantSeen(t, false, err)
			list, err := fleet.Objects(t.Context(), selected(t, "fragmentType="+platform.IsBinary), api.Page{Size: 5, Total: true})
			noFault(t, err)
			if list.Total != 1 || list.Items[0].ID != m.ID {
				t.Errorf("%+v", list)
			}

			// A client that writes back what it read changes nothing of the bytes.
			m, err = fleet.UpdateObject(t.Context(), m.ID, platform.ObjectChange{Fragments: fragments(t, `{"c8y_IsBinary":null,"length":null,"contentType":"x/y","a":1}`)})
			noFault(t, err)
			if info, ok := m.Binary(); !ok || info.Length != int64(len(long)) || info.ContentType != "text/plain" || !m.Has("a") {
				t.Errorf("%+v", m)
			}
			before := n.count(wire.ClassBytes)
			_, err = storeFile(t.Context(), fleet, m.ID, []byte("short"))
			noFault(t, err)
			if got := contentOf(t, fleet, m.ID); string(got) != "short" || before != 3 && before != 2 || n.count(wire.ClassBytes) != 1 {
				t.Errorf("%q, %d parts, before %d", got, n.count(wire.ClassBytes), before)
			}
			noFault(t, fleet.DeleteObject(t.Context(), m.ID, api.Cascade{}))
			if left := n.count(wire.ClassBytes) + n.count(wire.ClassBinary) + n.count(wire.ClassObject); left != 0 {
				t.Errorf("%d records are left", left)
			}
		}
		thing, err := n.CreateObject(t.Context(), platform.ObjectChange{Fragments: fragments(t, `{"c8y_IsBinary":{}}`)}, api.IdempotencyKey{})
		if err != nil || thing.Has(platform.IsBinary) {
			t.Errorf("an object without bytes is a binary: %+v, %v", thing, err)
		}
	})
}

// TestUploadsThatBreakOff: what was finished stays, all else goes at once or by the sweep.
func TestUploadsThatBreakOff(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		begin := func() api.Upload {
			u, err := n.NewBinary(t.Context())
			noFault(t, err)
			_, err = u.Write(make([]byte, binaries.PartSize))
			noFault(t, err)
			return u
		}
		begin().Drop()
		if parts := n.count(wire.ClassBytes); parts != 0 {
			t.Errorf("%d parts of what was dropped", parts)
		}
		kept, err := storeFile(t.Context(), n.Fleet, 0, []byte("kept"))
		noFault(t, err)
		late := begin() // and its node dies
		sweep := func() {
			for shard := range ids.Shard(shards) {
				noFault(t, n.sweepUploads(t.Context(), n.at(shard)))
			}
		}
		if sweep(); n.count(wire.ClassBytes) != 2 {
			t.Error("an upload was swept that may yet be finished")
		}
		pass(3 * time.Hour)
		if sweep(); n.count(wire.ClassBytes) != 1 || string(contentOf(t, n.Fleet, kept.ID)) != "kept" {
			t.Errorf("%d parts", n.count(wire.ClassBytes))
		}
		if _, err := late.Finish(t.Context(), fileChange("late", binaries.PartSize)); !errors.Is(err, api.ErrConflict) {
			t.Errorf("finished what was swept: %v", err)
		}
	})
}

func TestBinaryLimits(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.limits = BinaryLimits{File: 10, Stored: func(tenant string) int64 { return map[string]int64{"t1": 15}[tenant] }}
		for i, tc := range []struct {
			tenant string
			length int
			want   error
		}{{"t1", 11, api.ErrTooLarge}, {"t1", 10, nil}, {"t1", 6, api.ErrLimit}, {"t1", 5, nil}, {"t1", 1, api.ErrLimit}, {"", 10, nil}, {"", 10, nil}} {
			if _, err := storeFile(t.Context(), n.In(tc.tenant), 0, make([]byte, tc.length)); !errors.Is(err, tc.want) {
				t.Errorf("%d: %v, want %v", i, err, tc.want)
			}
		}
		if parts := n.count(wire.ClassBytes); parts != 4 {
			t.Errorf("%d parts", parts)
		}
	})
}
