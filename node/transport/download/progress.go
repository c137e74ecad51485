package download

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

const (
	// reportEvery is the interval at which a download's progress is reported to the firmware update that it
	// belongs to. The start and the end of a download are reported sooner, within [reportTick].
	reportEvery = 5 * time.Second
	reportTick  = time.Second
	// maxReports is the maximum number of concurrent progress reports. Each report is a small write to
	// a shard.
	maxReports = 16
	// forgetAfter is how long an unused download token stays cached. It is longer than [maxStall], the time
	// for which an HTTP download may stall, so that the token of a download in progress is never evicted.
	forgetAfter = 3 * time.Minute
)

// reportProgress periodically reports the progress of downloads to their firmware jobs, until the
// server is closed. It runs in its own goroutine, so that reports do not delay blocks.
func (s *Server) reportProgress() {
	for timing.Sleep(s.life, reportTick) {
		var reports errgroup.Group
		reports.SetLimit(maxReports)
		for _, t := range s.transfers.due(time.Now()) {
			if s.life.Err() == nil {
				reports.Go(func() error { return s.report(t) })
			}
		}
		if err := reports.Wait(); err != nil {
			s.o.Logger.Debug("cannot report the progress of a firmware download; it will be reported later", "error", err)
		}
	}
}

// due returns the transfers whose progress should be reported now, and removes idle transfers from the
// cache.
func (all *transfers) due(now time.Time) (list []*transfer) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, t := range all.byToken {
		switch {
		case now.UnixNano()-t.checked.Load() > int64(forgetAfter):
			all.forgetLocked(t)
		case t.moved.Load() && (now.Sub(t.reported) >= reportEvery || t.bytes.Load() == t.Image.Size):
			t.reported = now
			list = append(list, t)
		}
	}
	return list
}

// report sends the progress of one download to the firmware update that it belongs to. A successful report
// also confirms that the download token is still valid, so a steady download never has to wait for a token
// lookup.
func (s *Server) report(t *transfer) error {
	ctx, cancel := context.WithTimeout(s.life, reportEvery)
	defer cancel()
	t.moved.Store(false)
	switch err := s.o.Report(ctx, t.Endpoint, t.token, t.bytes.Load()); {
	case errors.Is(err, api.ErrNotFound):
		s.transfers.end(t)
	case err != nil:
		t.moved.Store(true)
		return err
	default:
		t.checked.Store(time.Now().UnixNano())
	}
	return nil
}
