package connector

import (
	"errors"
	"strings"
	"testing"

	"dormouse/actors/connector"
	"dormouse/codec/format"
	"dormouse/node/backend"
)

// Until the upgrade is finalized, a file with attributes is rejected. A file with a column latitude, which earlier
// releases ignore, is still accepted.
func TestAttributesWaitForTheUpgrade(t *testing.T) {
	w := newWorld()
	w.env.Level = func() format.Level { return format.Fourth }
	for column, want := range map[string]error{"attr.customer": format.ErrUpgrade, "latitude": nil} {
		file := strings.NewReader("ID;securityMode;" + column + "\na;NO_SEC;1\n")
		if _, err := w.service().Upload(t.Context(), "", backend.BulkFile{Form: connector.CSV}, file); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", column, err, want)
		}
	}
}
