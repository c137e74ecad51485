package app

import (
	"log/slog"
	"strings"
	"testing"

	"dormouse/node/config"
)

func TestStartLogGivesSizesWithUnits(t *testing.T) {
	for want, memory := range map[string]config.Memory{
		"database_cache=754MiB device_cache=2260MiB memory_limit=none": config.Plan(0, 789_798_016),
		"database_cache=128MiB device_cache=256MiB memory_limit=1GiB":  config.Plan(1<<30, 0),
	} {
		var log strings.Builder
		a := &App{logger: slog.New(slog.NewTextHandler(&log, nil)), memory: memory}
		a.logMemory()
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q: %s", want, &log)
		}
	}
}
