package parquetarchive

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"testing"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
)

func TestADayThatCannotBeWrittenStopsNoOtherDay(t *testing.T) {
	c := newCluster("a", "b")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	c.add("a", 1, firstDay.End(), 2)
	c.add("b", 2, firstDay.Start(), 3)
	store.refused = "tenant=a/day=" + firstDay.String()
	_, err := Run(t.Context(), Options{Feed: c, Store: store})
	if !errors.Is(err, errKilled) || !strings.Contains(err.Error(), "day 2024-10-04 of tenant a was not archived") {
		t.Errorf("the run returns %v", err)
	}
	wantValues(t, store, "a:2 b:3")
	store.refused = ""
	mustRun(t, c, store)
	wantValues(t, store, "a:1 a:2 b:3")
}

// faultyCluster cannot describe the readings of one tenant, and can stop responding when a download begins.
type faultyCluster struct {
	*cluster
	damaged      string
	dies, isDown bool
}

var errFaulty = errors.New("faulty")

func (c *faultyCluster) Cluster(ctx context.Context) (api.ArchiveCluster, error) {
	if c.isDown {
		return api.ArchiveCluster{}, errFaulty
	}
	return c.cluster.Cluster(ctx)
}

func (c *faultyCluster) Periods(ctx context.Context, t api.ArchiveTenant) (api.ArchivePeriods, error) {
	if t.ID == c.damaged {
		return api.ArchivePeriods{}, errFaulty
	}
	return c.cluster.Periods(ctx, t)
}

func (c *faultyCluster) WriteDays(ctx context.Context, t api.ArchiveTenant, first day, count int, store api.FileStorer) error {
	c.isDown = c.dies
	if c.isDown {
		c.downloads++
		return errFaulty
	}
	return c.cluster.WriteDays(ctx, t, first, count, store)
}

func TestAFailingTenantStopsNoOtherButAFailingNodeEndsTheRun(t *testing.T) {
	c := newCluster("a", "b")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	c.add("b", 2, firstDay.Start(), 2)
	c.add("b", 2, firstDay.End(), 3)
	_, err := Run(t.Context(), Options{Feed: &faultyCluster{cluster: c, dies: true}, Store: store})
	if !errors.Is(err, errFaulty) || c.downloads != 1 {
		t.Errorf("after %d downloads, the run returns %v", c.downloads, err)
	}
	_, err = Run(t.Context(), Options{Feed: &faultyCluster{cluster: c, damaged: "a"}, Store: store})
	if !errors.Is(err, errFaulty) || !strings.Contains(err.Error(), "tenant a was not archived") {
		t.Errorf("the run returns %v", err)
	}
	wantValues(t, store, "b:2 b:3")
	mustRun(t, c, store)
	wantValues(t, store, "a:1 b:2 b:3")
}

func TestALaggingListingLosesNoReadingAndNoRemoval(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	c.add("a", 1, firstDay.Start(), 1)
	c.add("a", 2, (firstDay + 40).Start(), 2)
	c.add("a", 3, (firstDay + 80).Start(), 3)
	mustRun(t, c, store)
	c.readings = nil
	mustRun(t, c, store)
	store.isLagging = true
	c.add("a", 1, firstDay.End()-1, 4)
	c.erase("a", 2, today.Start())
	c.retract(retraction.Entry{Kind: retraction.Range, Tenant: "a", Source: 3, To: series.MaxTime})
	mustRun(t, c, store)
	wantValues(t, store, "a:1 a:4")
}

// forbiddenAborts is a Multipart whose credentials do not allow aborting uploads.
type forbiddenAborts struct{ Multipart }

func (forbiddenAborts) AbortUploads(context.Context, string) error { return fs.ErrPermission }

func TestAnUploadThatCannotBeAbortedFailsEachRun(t *testing.T) {
	c := newCluster("a")
	store := newStore()
	mustRun(t, c, store)
	store.objects[stateName] = append([]byte(`{"uploads":{"left":true},`), store.objects[stateName][1:]...)
	c.add("a", 1, firstDay.Start(), 1)
	for range 2 {
		_, err := Run(t.Context(), Options{Feed: c, Store: store, Multipart: forbiddenAborts{}})
		if err == nil || !strings.Contains(err.Error(), "s3:AbortMultipartUpload") {
			t.Errorf("the run returns %v", err)
		}
		wantValues(t, store, "a:1")
	}
}
