package connector

import (
	"errors"
	"strings"
	"testing"

	"dormouse/actors/connector"
	"dormouse/codec/format"
	"dormouse/node/backend"
)

// A node of the first release would take such a job for a plain import.
func TestUpdateWaitsForTheUpgrade(t *testing.T) {
	w := newWorld()
	w.env.Level = func() format.Level { return format.First }
	_, err := w.service().Upload(t.Context(), "", backend.BulkFile{Form: connector.CSV, Update: true}, strings.NewReader("ID\na\n"))
	if !errors.Is(err, format.ErrUpgrade) {
		t.Errorf("%v", err)
	}
}
