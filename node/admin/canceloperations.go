package admin

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

const cancelExample = `{"q":"state:lost","before":"2027-01-01T00:00:00Z"}`

const (
	// cancelTime is how long one request may spend on cancelling operations before it responds.
	cancelTime = 5 * time.Second
	// cancelConcurrency is the number of devices whose operations one request cancels concurrently, so
	// that the changes can share commits.
	cancelConcurrency = 64
)

// cancelOperations cancels the PENDING operations of the devices that match a search filter. It stops
// after cancelTime, and the response indicates whether operations may remain.
func (s *site) cancelOperations(_ http.ResponseWriter, r *http.Request, wanted api.CancelRequest) (answer, error) {
	if err := checkFilterPermission(r, wanted.Q); err != nil {
		return answer{}, err
	}
	search, err := groups.ParseSelection("No operations were cancelled: ", "waiting:>0 "+wanted.Q)
	switch {
	case err != nil:
		return answer{}, err
	case len(search.Words) < 2: // the only term is the one added above
		return answer{}, api.Refuse(api.ErrUnprocessable, "No operations were cancelled: the field \"q\" must contain a search filter, as in %s.", cancelExample)
	}
	review, err := s.reviewAction(r, wanted.Q, "")
	if err != nil {
		return answer{}, err
	}
	spared, notes := s.findSpared(r, search.String(), wanted.IncludeUnknown)
	warnings := append(review.Warnings, notes...)
	plan := api.Plan{Effects: review.Effects(), Notices: warnings}
	// Operations end all the time, so the plan is also bound to the selected devices for which none is waiting.
	s.bindToSelection(r, &plan, platform.BulkSelection{Filter: wanted.Q, IncludeUnknown: wanted.IncludeUnknown}, false)
	return plannedWithWarnings(plan, func(api.Consent) (answer, error) {
		search.Current = true
		c := &canceller{fleet: s.in(r), before: wanted.Before, deadline: time.Now().Add(cancelTime)}
		more, err := c.run(r.Context(), search.Unsorted().ForAction(wanted.IncludeUnknown))
		return jsonAnswer("", api.Cancelled{Count: c.count.Load(), More: more, Spared: spared, Warnings: warnings}, err)
	})
}

// canceller holds the state of one request that cancels the pending operations of many devices.
type canceller struct {
	fleet    api.Backend
	before   time.Time // operations created later are kept; zero cancels all
	deadline time.Time
	count    atomic.Int64
}

// timeIsUp reports whether the request's deadline has passed. It returns false until at least one
// operation has been cancelled, so that every request makes progress.
func (c *canceller) timeIsUp() bool { return c.count.Load() > 0 && time.Now().After(c.deadline) }

// run cancels the pending operations of all devices that match the search, one page of devices at a
// time. The result more is true if operations may remain.
func (c *canceller) run(ctx context.Context, search search.Search) (more bool, err error) {
	for page := (api.Page{Size: 500}); ; {
		found, err := c.fleet.Find(ctx, search, page)
		if err != nil {
			return true, err
		}
		var work errgroup.Group
		work.SetLimit(cancelConcurrency)
		for _, d := range found.Devices {
			work.Go(func() error { return c.cancelOfDevice(ctx, d.ID) })
		}
		if err := work.Wait(); err != nil || c.timeIsUp() {
			return true, err
		}
		more = more || !found.Count.Exact
		page.Cursor = found.Cursor
		if page.Cursor == "" {
			return more, nil
		}
	}
}

// cancelOfDevice cancels the PENDING operations of one device. It stops early if the request's deadline
// passes.
func (c *canceller) cancelOfDevice(ctx context.Context, id string) error {
	device, err := ids.ParseObject(id)
	if err != nil {
		return err
	}
	pending := api.OperationFilter{Device: device, HasDevice: true, Status: platform.Pending, To: c.before}
	for page := (api.Page{Size: 20}); !c.timeIsUp(); {
		list, err := c.fleet.Operations(ctx, pending, page)
		if err != nil {
			return err
		}
		for _, op := range list.Items {
			switch _, err := c.fleet.UpdateOperation(ctx, op.ID, platform.OperationChange{Status: platform.Failed}); {
			case err == nil:
				c.count.Add(1)
			case errors.Is(err, api.ErrConflict), errors.Is(err, api.ErrNotFound): // the operation has ended in the meantime
			default:
				return err
			}
		}
		page.Cursor = list.Cursor
		if page.Cursor == "" {
			break
		}
	}
	return nil
}
