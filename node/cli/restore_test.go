package cli

import (
	"io"
	"os"
	"strings"
	"testing"

	"dormouse/node/ops/backup"
)

// No node starts while a restore reads its standard input, and one that fails leaves nothing.
func TestRestoreFromInputBarsAStart(t *testing.T) {
	dir := t.TempDir()
	in, feed := io.Pipe()
	ended := make(chan error)
	go func() {
		_, err := (&invocation{System: System{In: in}}).openBackup("-", dir, false)
		ended <- err
	}()
	_, _ = io.WriteString(feed, "no backup") // it returns when the restore has read it
	if err := backup.CheckStart(dir, false); err == nil || !strings.Contains(err.Error(), "was killed") {
		t.Errorf("a start gets %v", err)
	}
	feed.Close()
	err := <-ended
	if left, _ := os.ReadDir(dir); err == nil || len(left) > 0 {
		t.Errorf("the restore ends with %v, and leaves %v", err, left)
	}
}
