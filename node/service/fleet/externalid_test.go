package fleet

import (
	"encoding/hex"
	"errors"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

var sample = Name{Tenant: "t1", ExternalID: platform.ExternalID{Type: "k", ID: "x/y", Object: 5}, Stamp: 0x0102030405060708}

func TestNamesBothWaysAndCut(t *testing.T) {
	raw := sample.Append(nil)
	if got := hex.EncodeToString(raw); got != "01"+"0102030405060708"+"0000000000000005"+"027431"+"016b"+"03782f79" {
		t.Errorf("%s", got)
	}
	if again, err := ParseName(raw); err != nil || again != sample {
		t.Errorf("%+v, %v", again, err)
	}
	for n := range raw {
		if _, err := ParseName(raw[:n]); !errors.Is(err, ErrNameRecord) {
			t.Errorf("cut at %d: %v", n, err)
		}
	}
	if _, err := ParseName(append([]byte{2}, raw[1:]...)); !errors.Is(err, ErrNameRecord) {
		t.Errorf("version 2: %v", err)
	}
}

// TestIdentity: where one part of a name ends is part of it, and whose it is not.
func TestIdentity(t *testing.T) {
	seen := map[ids.Identity]Name{}
	for _, n := range []Name{{}, {Tenant: "ab"}, {ExternalID: platform.ExternalID{Type: "ab"}}, {ExternalID: platform.ExternalID{ID: "ab"}},
		{ExternalID: platform.ExternalID{Type: "a", ID: "b"}}, {Tenant: "a", ExternalID: platform.ExternalID{Type: "b"}}} {
		i := n.Identity(ids.Key{1})
		if other, found := seen[i]; found {
			t.Errorf("%+v and %+v are one", n, other)
		}
		seen[i] = n
		if n.Object, n.Stamp = 5, 6; n.Identity(ids.Key{1}) != i {
			t.Errorf("%+v has another identity with an object", n)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(sample.Append(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		n, err := ParseName(data)
		if err != nil {
			return
		}
		if again, err := ParseName(n.Append(nil)); err != nil || again != n {
			t.Fatalf("%x: %+v became %+v, %v", data, n, again, err)
		}
	})
}
