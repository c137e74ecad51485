package fleet

import (
	"errors"
	"strings"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/codec/words"
	"dormouse/internal/attributes"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// Earlier releases store any value under the name of the attributes' fragment. That works until the upgrade is
// finalized, and afterwards a client can still send such a value back unchanged.
func TestAttributesDuringAnUpgrade(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		level := format.Fourth
		n.env.Level = func() format.Level { return level }
		id := n.device("meter", func(*endpoint.Registration, *endpoint.Contact) {}).Object()
		put := func(fragment string) error {
			change := platform.Fragments{{Name: attributes.Fragment, Raw: []byte(fragment)}}
			_, err := n.UpdateObject(t.Context(), id, platform.ObjectChange{Fragments: change})
			return err
		}
		exportsColumn := func() bool {
			var file strings.Builder
			if err := n.Export(t.Context(), false, &file); err != nil {
				t.Fatal(err)
			}
			return strings.Contains(file.String(), "attr.good")
		}
		const legacy = `{"Bad":1,"good":"x"}`
		if err := put(legacy); err != nil || exportsColumn() || n.Rules().Details {
			t.Errorf("before the upgrade: %v", err)
		}
		if _, err := n.Find(t.Context(), words.Search{WithAttributes: true}, backend.Page{}); !errors.Is(err, format.ErrUpgrade) {
			t.Errorf("a list with attributes before the upgrade: %v", err)
		}
		level = format.Fifth
		if err := put(legacy); err != nil || !exportsColumn() {
			t.Errorf("the stored value after the upgrade: %v", err)
		}
		if err := put(`{"Bad":2}`); !errors.Is(err, backend.ErrUnprocessable) {
			t.Errorf("another invalid value after the upgrade: %v", err)
		}
	})
}

func TestMergeDetailsArguments(t *testing.T) {
	details := provision.Details{Attributes: map[string]string{"customer": "004711"}, Latitude: 54.5, Longitude: -10}
	const want = `{"id":7,"details":{"attributes":{"customer":"004711"},"latitude":54.5,"longitude":-10}}`
	if got, err := owner.Encode(nil, mergeDetailsArgs{7, details}); err != nil || strings.TrimSpace(string(got)) != want {
		t.Errorf("%s, want %s; %v", got, want, err)
	}
}
