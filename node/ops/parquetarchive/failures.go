package parquetarchive

import (
	"context"
	"errors"
	"fmt"

	"dormouse/internal/util/human"
)

// maxListedFailures is the number of failures that the error of a run describes.
const maxListedFailures = 20

// failures collects what has gone wrong with single days and tenants during a run.
type failures struct {
	listed  []error
	further int
}

func (f *failures) fail(err error) {
	if len(f.listed) < maxListedFailures {
		f.listed = append(f.listed, err)
	} else {
		f.further++
	}
}

// failure returns all failures as one error, or nil if there were none.
func (f *failures) failure() error {
	err := errors.Join(f.listed...)
	if f.further > 0 {
		return fmt.Errorf("%w\nand %s", err, human.Count(f.further, "further failure"))
	}
	return err
}

// survive notes the failure of one day or tenant, and returns nil if the run can continue with the others. It returns
// the failure if the node or the store does not respond at all, because each further step would wait for it in vain.
func (r *run) survive(ctx context.Context, failure error) error {
	err := ctx.Err()
	if err == nil {
		_, err = r.Feed.Cluster(ctx)
	}
	if err == nil && r.stored != nil {
		_, err = r.Store.Get(ctx, stateName, 0, 1)
	}
	if err != nil {
		return failure
	}
	r.fail(failure)
	return nil
}
