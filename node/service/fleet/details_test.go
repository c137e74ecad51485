package fleet

import (
	"errors"
	"strings"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Release 0.3.0 and its predecessors stored any value under the name of the attributes' fragment. A client can still
// send such a value back unchanged.
func TestStoredAttributesThatAreInvalid(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		const legacy = `{"Bad":1,"good":"x"}`
		id := n.device("meter", func(r *endpoint.Registration, _ *endpoint.Contact) {
			r.Settings.Fragments = `{"` + attributes.Fragment + `":` + legacy + `}`
		}).Object()
		put := func(fragment string) error {
			change := platform.Fragments{{Name: attributes.Fragment, Raw: []byte(fragment)}}
			_, err := n.UpdateObject(t.Context(), id, platform.ObjectChange{Fragments: change})
			return err
		}
		exportsColumn := func() bool {
			var file strings.Builder
			if err := n.Export(t.Context(), false, nil, &file); err != nil {
				t.Fatal(err)
			}
			return strings.Contains(file.String(), "attr.good")
		}
		if err := put(legacy); err != nil || !exportsColumn() {
			t.Errorf("the stored value: %v", err)
		}
		if err := put(`{"Bad":2}`); !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("another invalid value: %v", err)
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
