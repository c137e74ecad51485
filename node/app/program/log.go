package program

import (
	"io"
	"log/slog"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

// newLogger returns the logger of a node.
func newLogger(out io.Writer, level slog.Leveler) *slog.Logger {
	return slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: level, ReplaceAttr: tidyField}))
}

// tidyField omits a field whose value is nil, such as an absent error. It also gives the system group the name that
// commands and pages use, instead of its shard number.
func tidyField(_ []string, field slog.Attr) slog.Attr {
	switch {
	case field.Value.Kind() == slog.KindAny && field.Value.Any() == nil:
		return slog.Attr{}
	case field.Key == "shard" && field.Value.Equal(slog.IntValue(int(ids.System))):
		return slog.String(field.Key, api.ShardName(ids.System))
	}
	return field
}
