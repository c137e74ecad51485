package api

import (
	"context"
	"io"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
)

// These are the routes from which `dormouse archive` updates a Parquet archive of readings.
const (
	ArchivePath            = "/cluster/archive"
	ArchiveRunsPath        = ArchivePath + "/runs"
	ArchiveRetractionsPath = ArchivePath + "/retractions"
	ArchivePeriodsPath     = ArchivePath + "/periods"
	ArchiveDaysPath        = ArchivePath + "/days"
	ArchiveReadingsPath    = ArchivePath + "/readings"
)

// MaxArchiveDays is the number of days that one request for ArchiveReadingsPath can cover.
const MaxArchiveDays = 32

// FromArchiveParameter is the query parameter with which a deletion asks to remove the readings from archives too.
const FromArchiveParameter = "fromArchive"

// ArchiveFeed is what an archive reads from a cluster. The service and the command's client both implement it.
type ArchiveFeed interface {
	// Cluster identifies the cluster, and lists its tenants.
	Cluster(ctx context.Context) (ArchiveCluster, error)
	// BeginRun makes every shard keep a log of retractions, and returns where these logs end.
	BeginRun(ctx context.Context) (ArchiveRun, error)
	// Retractions returns the next entries of a shard's log after a sequence number, or none at its end.
	Retractions(ctx context.Context, shard int, after int64) (ArchiveRetractions, error)
	// Periods returns a fingerprint of each time bucket in which a tenant has measurements.
	Periods(ctx context.Context, t ArchiveTenant) (ArchivePeriods, error)
	// Days returns the digests of the days that overlap a time bucket.
	Days(ctx context.Context, t ArchiveTenant, period series.Bucket) (ArchiveDays, error)
	// WriteDays passes a tenant's readings of count consecutive days to store, as one Parquet file for each day, sorted by
	// time and source. It may end after fewer days, but not before the first one.
	WriteDays(ctx context.Context, t ArchiveTenant, first retraction.Day, count int, store FileStorer) error
}

// FileStorer takes the next of several files. It calls write once, and fails if that fails.
type FileStorer func(write func(io.Writer) error) error

// ArchiveCluster identifies a cluster as in the manifests of its backups.
type ArchiveCluster struct {
	ID       string          `json:"id"`
	Restored int64           `json:"restored"` // when the data was last restored, in Unix milliseconds, or 0
	Now      int64           `json:"now"`
	Tenants  []ArchiveTenant `json:"tenants"`
}

// ArchiveTenant identifies a tenant among all that have ever had its ID.
type ArchiveTenant struct {
	ID      string `json:"id"`
	Created int64  `json:"created"` // Unix milliseconds; 0 for the management tenant
}

// ArchiveRun is the result of ArchiveFeed.BeginRun.
type ArchiveRun struct {
	Newest []int64 `json:"newest"` // the last sequence number of each shard
}

// ArchiveRetractions is a part of a shard's log of retractions.
type ArchiveRetractions struct {
	Entries []retraction.Entry `json:"entries"`
}

// ArchivePeriods is the result of ArchiveFeed.Periods.
type ArchivePeriods struct {
	Periods []ArchivePeriod `json:"periods"`
}

// ArchivePeriod has a fingerprint that changes whenever the readings of a time bucket change, and sometimes otherwise.
type ArchivePeriod struct {
	Period      series.Bucket `json:"period"`
	Fingerprint uint64        `json:"fingerprint,string"`
}

// ArchiveDays is the result of ArchiveFeed.Days. It omits days without readings.
type ArchiveDays struct {
	Fingerprint uint64       `json:"fingerprint,string"` // of the period, at the moment of the digests
	Days        []ArchiveDay `json:"days"`
}

// ArchiveDay has the sum of the digests of a day's readings (see retraction.SeriesPrint.Digest).
type ArchiveDay struct {
	Day    retraction.Day `json:"day"`
	Digest uint64         `json:"digest,string"`
}

type fromArchiveKey struct{}

// WithFromArchive returns a context that says whether deleted measurements must also leave archives. The context does
// not travel between nodes, so a call to the leader of a shard must carry the choice as an argument.
func WithFromArchive(ctx context.Context, isWanted bool) context.Context {
	return context.WithValue(ctx, fromArchiveKey{}, isWanted)
}

// IsFromArchive returns the choice of [WithFromArchive], which is false by default.
func IsFromArchive(ctx context.Context) bool {
	isWanted, _ := ctx.Value(fromArchiveKey{}).(bool)
	return isWanted
}
