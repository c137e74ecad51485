package devicetype

import (
	"encoding/hex"
	"errors"
	"reflect"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// What lies on disks already: these bytes must not change.
const goldenDefinition = "01" + "80f8e4be8267" + "d087e5be8267" + "9c400100" + "0100" + "08" +
	"0450756d70" + "1575726e3a6f6d613a6c776d326d3a783a3430303030" + "0b4d6f766573207761746572" + "04" +
	"0000" + "1104" + "085072657373757265" + "05302e2e3130" + "03626172" + "0d617420746865206f75746c6574" +
	"0001" + "0302" + "0953657420506f696e74" + "00" + "00" + "00" +
	"0002" + "0400" + "055265736574" + "00" + "00" + "00" +
	"0003" + "0a01" + "034b6579" + "00" + "00" + "00"

func TestStoredDefinition(t *testing.T) {
	d := Definition{Object: pump(), Created: time.UnixMilli(1769860800000), Updated: time.UnixMilli(1769860801000)}
	b := d.Append(nil)
	if got := hex.EncodeToString(b); got != goldenDefinition {
		t.Errorf("stored as %s", got)
	}
	got, err := ParseDefinition(b)
	if err != nil || !reflect.DeepEqual(got, d) {
		t.Errorf("%+v, %v", got, err)
	}
	for cut := range b {
		if got, err := ParseDefinition(b[:cut]); !errors.Is(err, ErrRecord) || got.Object != nil {
			t.Fatalf("cut at %d: %+v, %v", cut, got, err)
		}
	}
	for name, bad := range map[string][]byte{"a later version": append([]byte{2}, b[1:]...), "more than there is": append(b[:len(b):len(b)], 0)} {
		if _, err := ParseDefinition(bad); !errors.Is(err, ErrRecord) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestStoredCore(t *testing.T) {
	for _, o := range model.Core().Objects() {
		d := Definition{Object: o}
		if got, err := ParseDefinition(d.Append(nil)); err != nil || !reflect.DeepEqual(got, d) {
			t.Errorf("object %d %s: %+v, %v", o.ID, o.Version, got.Object, err)
		}
	}
}

func TestKey(t *testing.T) {
	k := Key{40000, lwm2m.Version{Major: 1, Minor: 2}}
	if got, err := ParseKey(k.String()); k.String() != "40000/1.2" || got != k || err != nil {
		t.Errorf("%s, %v, %v", k, got, err)
	}
	for _, bad := range []string{"", "40000", "40000/", "40000/1", "70000/1.0", "040/1.0", "3/1.0/5"} {
		if got, err := ParseKey(bad); !errors.Is(err, ErrRecord) || got != (Key{}) {
			t.Errorf("%q: %v, %v", bad, got, err)
		}
	}
}

func FuzzParseDefinition(f *testing.F) {
	d := Definition{Object: pump(), Created: time.UnixMilli(1)}
	f.Add(d.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		d, err := ParseDefinition(b)
		if err != nil {
			return
		}
		if again, err := ParseDefinition(d.Append(nil)); err != nil || !reflect.DeepEqual(again, d) {
			t.Fatalf("%x: %+v, %v", b, again, err)
		}
	})
}
