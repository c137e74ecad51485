package admin_test

import (
	"context"
	"io"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
)

// emptyFeed is a cluster without measurements.
type emptyFeed struct{}

func (emptyFeed) Cluster(context.Context) (api.ArchiveCluster, error) {
	return api.ArchiveCluster{ID: "0123456789abcdef", Tenants: []api.ArchiveTenant{{ID: "management"}}}, nil
}

func (emptyFeed) BeginRun(context.Context) (api.ArchiveRun, error) {
	return api.ArchiveRun{Newest: []int64{1}}, nil
}

func (emptyFeed) Retractions(context.Context, int, int64) (api.ArchiveRetractions, error) {
	return api.ArchiveRetractions{Entries: []retraction.Entry{retraction.Everything(5)}}, nil
}

func (emptyFeed) Periods(context.Context, api.ArchiveTenant) (api.ArchivePeriods, error) {
	return api.ArchivePeriods{Periods: []api.ArchivePeriod{}}, nil
}

func (emptyFeed) Days(context.Context, api.ArchiveTenant, series.Bucket) (api.ArchiveDays, error) {
	return api.ArchiveDays{Days: []api.ArchiveDay{}}, nil
}

func (emptyFeed) WriteDays(_ context.Context, _ api.ArchiveTenant, _ retraction.Day, _ int, store api.FileStorer) error {
	return store(func(to io.Writer) error { return readingfile.NewWriter(to).Close() })
}

func init() { features["ArchiveRoutes"] = statelessFeature(admin.ArchiveRoutes(emptyFeed{})) }
