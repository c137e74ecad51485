package app_test

import (
	"slices"
	"strings"
	"testing"

	"dormouse/internal/domain/records"
	"dormouse/node/app"
)

func TestANodeRefusesToStartWithoutAHook(t *testing.T) {
	t.Parallel()
	rows := slices.Clone(records.Declared.Rows())
	rows[0].On[records.Move].Hook = "notes"
	a, err := app.New(settings(t.TempDir()), app.Options{Records: records.NewTable(rows)})
	if err == nil {
		check(t, a.Stop())
	}
	if err == nil || !strings.Contains(err.Error(), `name the hook "notes" for Move, which does not exist`) {
		t.Errorf("the node starts with %v", err)
	}
}
