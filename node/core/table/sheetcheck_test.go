package table_test

import (
	"errors"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/core/table"
)

func TestSheetCheckAcceptsExactlyWhatFits(t *testing.T) {
	var check table.SheetCheck
	for range table.MaxRows {
		err := check.Row()
		if err != nil {
			t.Fatal(err)
		}
	}
	err := check.Row()
	if !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(err.Error(), "CSV") {
		t.Errorf("one row too many: %v", err)
	}
	for length, fits := range map[int]bool{32767: true, 32768: false} {
		err = new(table.SheetCheck).Row(table.Text(strings.Repeat("ä", length)))
		if (err == nil) != fits {
			t.Errorf("a text of %d characters: %v", length, err)
		}
	}
}
