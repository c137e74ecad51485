package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/ops/backup"
	"dormouse/persistence/archive"
)

func TestBackupOffersFewerChunksAfterAProxyRejectsTheList(t *testing.T) {
	suite.Integration(t)
	const idSize = 35
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if size, _ := io.CopyN(io.Discard, r.Body, backup.MaxHave*40); size/idSize != backup.MaxHave {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		}
	}))
	defer node.Close()
	var told strings.Builder
	run := backupRun{node: &nodeAPI{base: node.URL, token: "token"}, progress: System{Err: &told}.showProgress("")}
	from, err := run.source(t.Context())(new(archive.Manifest), slices.Values(make([]archive.ID, 2*backup.MaxHave)))
	if err != nil || !strings.Contains(told.String(), "downloaded again") {
		t.Fatalf("got %v and the output %q", err, &told)
	}
	from.Close()
}
