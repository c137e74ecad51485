package connector

import (
	"testing"

	"dormouse/actors/connector"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// TestArgumentsAreGolden: they are a released format (docs/formats/calls.md).
func TestArgumentsAreGolden(t *testing.T) {
	for want, args := range map[string]any{
		`{"tenant":"t1","upload":{"form":1,"file":"a.csv"}}`: beginArgs{"t1", api.BulkFile{Form: connector.CSV, File: "a.csv"}},
		`{"tenant":"t1"}`:                              beginArgs{Tenant: "t1"},
		`{"id":7,"number":1,"sealed":"AQ=="}`:          pieceArgs{ID: 7, Number: 1, Sealed: []byte{1}},
		`{"id":7,"number":2,"size":9}`:                 pieceArgs{ID: 7, Number: 2, Size: 9},
		`{"id":7,"number":2,"size":9,"creator":"t/u"}`: pieceArgs{ID: 7, Number: 2, Size: 9, Creator: "t/u"},
	} {
		if got, err := owner.Encode(nil, args); err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}
