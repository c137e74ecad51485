package binaries

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// heads are the golden bytes of docs/formats/binary.md.
var heads = []struct {
	head Head
	hex  string
}{
	{Head{Upload: 0x0102030405060708, Part: PartSize, Length: 300}, "01" + "0102030405060708" + "808008" + "ac02"},
	{Head{Upload: 1, Part: 1, Length: 0, Tenant: "t1"}, "01" + "0000000000000001" + "01" + "00" + "7431"},
}

func TestHeadsBothWaysAndCut(t *testing.T) {
	for _, tc := range heads {
		raw := tc.head.Append(nil)
		if got := hex.EncodeToString(raw); got != tc.hex {
			t.Errorf("%+v: %s, want %s", tc.head, got, tc.hex)
		}
		if got, err := ParseHead(raw); err != nil || got != tc.head {
			t.Errorf("%+v, %v", got, err)
		}
		for n := range len(raw) - len(tc.head.Tenant) {
			if _, err := ParseHead(raw[:n]); !errors.Is(err, ErrRecord) {
				t.Errorf("cut at %d: %v", n, err)
			}
		}
		if _, err := ParseHead(append([]byte{2}, raw[1:]...)); !errors.Is(err, ErrRecord) {
			t.Errorf("version 2: %v", err)
		}
	}
	if got := hex.EncodeToString(PartKey(7, 0x0102030405060708, 9)); got != "0000000000000007"+"0102030405060708"+"00000009" {
		t.Errorf("key %s", got)
	}
}

func FuzzParseHead(f *testing.F) {
	for _, tc := range heads {
		f.Add(tc.head.Append(nil))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := ParseHead(data)
		if err != nil {
			return
		}
		if again, err := ParseHead(h.Append(nil)); err != nil || again != h {
			t.Fatalf("%x: %+v became %+v, %v", data, h, again, err)
		}
	})
}

// disk is one shard in memory.
type disk struct {
	storetest.Store
	gets int
}

func (d *disk) Get(s ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	d.gets++
	return d.Store.Get(s, c, key, dst)
}

func (d *disk) upload(t *testing.T, o ids.Object, u Upload, content []byte) Head {
	t.Helper()
	w := Writer{Most: int64(len(content)), Commit: func(number uint32, part []byte) error {
		d.Put(0, wire.ClassBytes, PartKey(o, u, number), part)
		return nil
	}}
	if _, err := io.Copy(&w, iotest.HalfReader(bytes.NewReader(content))); err != nil {
		t.Fatal(err)
	}
	length, err := w.Close()
	if err != nil || length != int64(len(content)) {
		t.Fatalf("%d of %d bytes: %v", length, len(content), err)
	}
	return Head{Upload: u, Part: PartSize, Length: length}
}

func (d *disk) take(o ids.Object, h Head) {
	d.Put(0, wire.ClassBinary, wire.ObjectKey(o), h.Append(nil))
}

// TestBytesBothWays writes streams around the length of a part and reads them whole and
// at any offset.
func TestBytesBothWays(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, length := range []int{0, 1, PartSize - 1, PartSize, PartSize + 1, 3*PartSize + 7} {
		content := make([]byte, length)
		for i := range content {
			content[i] = byte(random.Uint32())
		}
		d := &disk{}
		d.take(5, d.upload(t, 5, 9, content))
		b, found, err := Open(d, new(Cache), 0, 5)
		if err != nil || !found {
			t.Fatal(err)
		}
		if err := iotest.TestReader(io.NewSectionReader(b, 0, b.Length), content); err != nil {
			t.Errorf("%d bytes: %v", length, err)
		}
		if most := int(b.Parts()) + 1; d.gets > most {
			t.Errorf("%d bytes: %d reads, %d are enough", length, d.gets, most)
		}
	}
	if _, found, err := Open(&disk{}, nil, 0, 5); found || err != nil {
		t.Errorf("what there is not: %v, %v", found, err)
	}
}

func TestWriterIsBounded(t *testing.T) {
	broken := errors.New("the disk is broken")
	w := Writer{Most: 10, Commit: func(uint32, []byte) error { return nil }}
	if _, err := io.Copy(&w, strings.NewReader("12345678901")); !errors.Is(err, ErrTooLong) {
		t.Errorf("%v", err)
	}
	if _, err := w.Close(); !errors.Is(err, ErrTooLong) {
		t.Errorf("%v", err)
	}
	w = Writer{Most: 10, Commit: func(uint32, []byte) error { return broken }}
	w.Write([]byte("1"))
	if _, err := w.Close(); err != broken {
		t.Errorf("%v", err)
	}
}

// TestGone: a reader whose bytes were replaced is told so, and gets none of the new ones.
func TestGone(t *testing.T) {
	d := &disk{}
	d.take(5, d.upload(t, 5, 9, []byte("old")))
	b, _, err := Open(d, new(Cache), 0, 5)
	if err != nil {
		t.Fatal(err)
	}
	d.Delete(0, wire.ClassBytes, PartKey(5, 9, 0))
	d.take(5, d.upload(t, 5, 10, []byte("new")))
	if _, err := b.ReadAt(make([]byte, 1), 0); err != ErrGone {
		t.Errorf("%v", err)
	}
}

func TestAbandoned(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	old, young := NewUpload(now.Add(-3*MaxUpload), 1), NewUpload(now.Add(-MaxUpload), 2)
	if !old.Late(now) || young.Late(now) {
		t.Error("what is late?")
	}
	d := &disk{}
	long := make([]byte, 2*PartSize)
	d.take(1, d.upload(t, 1, old, long))
	d.upload(t, 1, old+1, long) // replaced nothing
	d.upload(t, 1, young, long)
	d.upload(t, 2, old, long)
	left, err := Abandoned(t.Context(), d, 0, now)
	if want := []Left{{1, old + 1}, {2, old}}; err != nil || !slices.Equal(left, want) {
		t.Errorf("%v, %v; want %v", left, err, want)
	}
}

func TestFilesBothWaysAndCut(t *testing.T) {
	f := File{Time: 5, N: 2, Head: heads[0].head}
	raw := f.Append(nil)
	if got := hex.EncodeToString(raw); got != "010502"+heads[0].hex {
		t.Errorf("%+v: %s", f, got)
	}
	if got, err := ParseFile(raw); err != nil || got != f {
		t.Errorf("%+v, %v", got, err)
	}
	for n := range len(raw) {
		if _, err := ParseFile(raw[:n]); !errors.Is(err, ErrRecord) {
			t.Errorf("cut at %d: %v", n, err)
		}
	}
}
