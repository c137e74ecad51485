package download

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/internal/timing"
	"dormouse/node/backend"
)

const (
	// reportEvery is how often a job hears of its download. The first and the last bytes are
	// reported within reportTick.
	reportEvery = 5 * time.Second
	reportTick  = time.Second
	// maxReports bounds the reports under way: each is a small write of a shard.
	maxReports = 16
	// forgetAfter is how long an unused token is remembered. It is above maxStall, so a
	// response under way keeps its transfer.
	forgetAfter = 3 * time.Minute
)

// reportProgress tells jobs how far their downloads are, away from the path of blocks.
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
			s.o.Logger.Debug("the progress of a download is reported later", "error", err)
		}
	}
}

// due returns the transfers that have progress to report, and forgets the idle ones.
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

// report also confirms the token, so a steady download never waits for a look-up.
func (s *Server) report(t *transfer) error {
	ctx, cancel := context.WithTimeout(s.life, reportEvery)
	defer cancel()
	t.moved.Store(false)
	switch err := s.o.Report(ctx, t.Endpoint, t.token, t.bytes.Load()); {
	case errors.Is(err, backend.ErrNotFound):
		s.transfers.end(t)
	case err != nil:
		t.moved.Store(true)
		return err
	default:
		t.checked.Store(time.Now().UnixNano())
	}
	return nil
}
