package connector

import (
	"errors"
	"testing"
	"testing/synctest"

	"dormouse/actors/connector"
	"dormouse/node/backend"
)

// The single steps of the first release still import a file, or drop it.
func TestDeprecatedUploadSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const file = "ID;securityMode\na;NO_SEC\n"
		w, ctx := newWorld(), t.Context()
		s, sealed := w.service(), w.Seal(nil, []byte(file), nil)
		id, err := s.Begin(ctx, "", backend.BulkFile{Form: connector.CSV})
		dropped, failed := s.Begin(ctx, "", backend.BulkFile{Form: connector.CSV})
		if err := errors.Join(err, failed, s.Abort(ctx, dropped), s.Piece(ctx, id, 0, sealed), s.Commit(ctx, id, uint64(len(file)), 1)); err != nil {
			t.Fatal(err)
		}
		if err := s.Piece(ctx, dropped, 0, sealed); !errors.Is(err, backend.ErrConflict) {
			t.Errorf("a piece after Abort: %v", err)
		}
		defer w.run(t, s)()
		synctest.Wait()
		if got := w.results(t, s, id); got != "2;a;created;;\r\n" {
			t.Errorf("%q", got)
		}
	})
}
