package jsonobject

import (
	"testing"

	"dormouse/codec/platform"
)

func TestChangesNamesOnlyWhatDiffers(t *testing.T) {
	type pair struct{ A, B int64 }
	type value struct {
		Note          string `json:",omitempty"`
		Merged, Whole pair
	}
	before := value{"a", pair{1, 2}, pair{1, 2}}
	for want, after := range map[string]value{
		`{}`:                      before,
		`{"Note":null}`:           {"", pair{1, 2}, pair{1, 2}},
		`{"Merged":{"B":0}}`:      {"a", pair{1, 0}, pair{1, 2}},
		`{"Whole":{"A":1,"B":3}}`: {"a", pair{1, 2}, pair{1, 3}},
	} {
		if got := string(platform.Encode(Changes(before, after, "Merged"))); got != want {
			t.Errorf("%+v gives %s, want %s", after, got, want)
		}
	}
}
