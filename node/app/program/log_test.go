package program

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"dormouse/codec/ids"
)

func TestFieldsOfLogLines(t *testing.T) {
	for want, fields := range map[string][]any{
		"msg=m shard=system\n":      {"shard", int(ids.System), "error", nil},
		"msg=m shard=7 error=EOF\n": {"shard", 7, "error", io.EOF},
		"msg=m bytes=2048\n":        {"bytes", int(ids.System)},
	} {
		var line strings.Builder
		newLogger(&line, slog.LevelInfo).Info("m", fields...)
		if !strings.HasSuffix(line.String(), want) {
			t.Errorf("%q, want %q", &line, want)
		}
	}
}
