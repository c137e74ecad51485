package credentials

import (
	"errors"
	"fmt"
	"testing"
)

func TestKeysDuringRotation(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for name, next := range map[string]string{"same": "same", "other": "next"} {
			n.add(name, name, "old", false)
			if _, err := n.Rotate(background, of(name, next, "new")); err != nil {
				t.Fatal(err)
			}
		}
		for identity, want := range map[string]string{"same": "new@same old@same ", "other": "old@other ", "next": "new@other ", "nobody": ""} {
			keys, err := n.validKeys([]byte(identity))
			got := ""
			for _, k := range keys {
				got += fmt.Sprintf("%s@%s ", k.Secret, k.Endpoint)
			}
			if err != nil || got != want || len(keys) == 2 && keys[0].Serial <= keys[1].Serial {
				t.Errorf("%s: %q, %+v, %v", identity, got, keys, err)
			}
		}
	})
}

func TestKeysThatCannotBeReadAreNotUnknown(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.add("a", "i", "key", false)
		n.disk.FailReads(errBroken)
		for _, lookup := range []func([]byte) ([]Key, error){n.validKeys, n.validBootstrapKeys} {
			if keys, err := lookup([]byte("i")); keys != nil || !errors.Is(err, errBroken) {
				t.Errorf("a broken disk: %+v, %v", keys, err)
			}
		}
		n.disk.FailReads(nil)
		n.spoil("a")
		if keys, err := n.validKeys([]byte("i")); keys != nil || err == nil {
			t.Errorf("a key that does not open: %+v, %v", keys, err)
		}
	})
}
