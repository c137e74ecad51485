package updates

import (
	"testing"

	"dormouse/node/core/owner"
)

// The JSON of the arguments is a released format (docs/formats/calls.md).
func TestArgumentsAreGolden(t *testing.T) {
	for want, args := range map[string]any{
		`{"id":5}`:                             fileArgs{5},
		`{"device":7,"token":"t","bytes":512}`: reportDownloadArgs{7, "t", 512},
	} {
		got, err := owner.Encode(nil, args)
		if err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}
