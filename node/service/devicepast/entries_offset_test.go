package devicepast

import (
	"strings"
	"testing"

	"dormouse/node/api/access"
)

func TestOffsetLeadsToTheChangedFields(t *testing.T) {
	e := changeEntry(&access.Entry{Actor: "name, owner", Activity: "object.changed", After: []byte(`{"name":"a","owner":"b"}`)}, 1, nil)
	if e.Fields != "name, owner" || e.Offset == 0 || !strings.HasPrefix(e.Text[e.Offset:], e.Fields) {
		t.Errorf("got %+v", e)
	}
}
