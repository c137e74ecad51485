package decoding

import (
	"testing"
	"time"
)

func TestArrivalsReturnFromTheFuture(t *testing.T) {
	var r Room
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	r.nextID(now.AddDate(2, 0, 0))
	first, late := r.nextID(now), r.nextID(now.Add(-time.Minute))
	if !first.Time().Equal(now) || late != first+1 {
		t.Errorf("the IDs are of %v and %v", first.Time(), late.Time())
	}
}
