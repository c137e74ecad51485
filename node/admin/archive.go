package admin

import (
	"context"
	"io"
	"math"
	"mime/multipart"
	"net/http"
	"net/textproto"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/readingfile"
)

// archiving are the permissions of the archive's routes. Unlike a backup, an archive is not encrypted.
const archiving = access.PlatformAdmin | access.DataRead

const mediaParts = "multipart/mixed"

// ArchiveRoutes returns the API routes from which `dormouse archive` updates a Parquet archive.
func ArchiveRoutes(feed api.ArchiveFeed) RouteSet {
	return RouteSet{func(s *site) []route { return archiveRoutes{s, feed}.routes() }}
}

type archiveRoutes struct {
	*site
	feed api.ArchiveFeed
}

func (x archiveRoutes) routes() []route {
	number := func(name, description string) parameter {
		return parameter{name: name, schema: tree{"type": "integer", "format": "int64"}, description: description + " The default is 0."}
	}
	tenant := parameter{name: "tenantId", schema: tree{"type": "string"}, description: "The tenant's ID. The default is management."}
	created := number("tenantCreated", "The field created of the tenant in "+api.ArchivePath+".")
	days := parameter{name: "dayCount", schema: tree{"type": "integer", "minimum": 1, "maximum": api.MaxArchiveDays},
		description: "The number of days. The default is 1. The files of several days are the parts of a multipart response."}
	return inArea("cluster", []route{
		{id: "getArchiveCluster", method: "GET", path: api.ArchivePath, serve: need(archiving, x.cluster), scope: denied,
			summary: "Identify the cluster and its tenants for a Parquet archive", answer: archiveClusterSchema},
		{id: "beginArchiveRun", method: "POST", path: api.ArchiveRunsPath, serve: need(archiving, x.begin), scope: denied,
			summary: "Begin an update of a Parquet archive. From the first call on, the cluster logs the readings that archives must remove",
			answer:  archiveRunSchema, audit: "archive.started", quotaFree: true},
		{id: "listArchiveRetractions", method: "GET", path: api.ArchiveRetractionsPath, serve: need(archiving, x.retractions), scope: denied,
			summary: "List the next entries of a shard's log of the readings that archives must remove", answer: archiveRetractionsSchema,
			parameters: []parameter{number("shard", "The number of the shard."), number("afterSequence", "The last sequence number that is known.")}},
		{id: "listArchivePeriods", method: "GET", path: api.ArchivePeriodsPath, serve: need(archiving, x.periods), scope: denied,
			summary: "List a fingerprint of each period of 2^30 milliseconds in which a tenant has measurements", answer: archivePeriodsSchema,
			parameters: []parameter{tenant, created}, changesMany: true},
		{id: "listArchiveDays", method: "GET", path: api.ArchiveDaysPath, serve: need(archiving, x.days), scope: denied,
			summary: "List a digest of a tenant's readings for each day that overlaps a period", answer: archiveDaysSchema,
			parameters: []parameter{tenant, created, number("periodNumber", "A period from "+api.ArchivePeriodsPath+".")}, changesMany: true},
		{id: "getArchiveReadings", method: "GET", path: api.ArchiveReadingsPath, serve: needRaw(archiving, http.HandlerFunc(x.readings)), scope: denied,
			summary: "Stream a tenant's readings as one Parquet file for each day", text: readingfile.MediaType + " " + mediaParts, limit: noTimeout,
			parameters: []parameter{tenant, created, number("dayNumber", "The first day in UTC, counted from 1 January 1970."), days}},
	})
}

var (
	archiveClusterSchema = schemaOf[api.ArchiveCluster]("ArchiveCluster", notes{
		"restored":        "When the cluster's data was last restored, in Unix milliseconds, or 0.",
		"now":             "The node's time in Unix milliseconds.",
		"tenants.created": "In Unix milliseconds. It tells apart tenants that have had the same ID.",
	})
	archiveRunSchema         = schemaOf[api.ArchiveRun]("ArchiveRun", notes{"newest": "The last sequence number in the log of each shard."})
	archiveRetractionsSchema = schemaOf[api.ArchiveRetractions]("ArchiveRetractions", notes{"entries": "The list is empty at the end of the log."})
	archivePeriodsSchema     = schemaOf[api.ArchivePeriods]("ArchivePeriods", notes{
		"periods.fingerprint": "It changes whenever the period's readings change, and also when they are stored in another form.",
	})
	archiveDaysSchema = schemaOf[api.ArchiveDays]("ArchiveDays", notes{"days.day": "The day in UTC, counted from 1 January 1970."})
)

// archiveTenant parses the query parameters that identify a tenant for an archive.
func (p *parameters) archiveTenant() api.ArchiveTenant {
	t := api.ArchiveTenant{ID: p.text("tenantId"), Created: p.integer("tenantCreated", 0, math.MinInt64, math.MaxInt64)}
	if t.ID == "" {
		t.ID = access.Management
	}
	return t
}

func (x archiveRoutes) cluster(_ http.ResponseWriter, r *http.Request) (answer, error) {
	c, err := x.feed.Cluster(r.Context())
	return jsonAnswer("", c, err)
}

func (x archiveRoutes) begin(_ http.ResponseWriter, r *http.Request) (answer, error) {
	run, err := x.feed.BeginRun(r.Context())
	return jsonAnswer("", run, err)
}

func (x archiveRoutes) retractions(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	shard := q.integer("shard", 0, 0, math.MaxUint16)
	after := q.integer("afterSequence", 0, 0, math.MaxInt64-1)
	if q.err != nil {
		return answer{}, q.err
	}
	page, err := x.feed.Retractions(r.Context(), int(shard), after)
	return jsonAnswer("", page, err)
}

func (x archiveRoutes) periods(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	tenant := q.archiveTenant()
	if q.err != nil {
		return answer{}, q.err
	}
	periods, err := x.feed.Periods(r.Context(), tenant)
	return jsonAnswer("", periods, err)
}

func (x archiveRoutes) days(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	tenant := q.archiveTenant()
	period := q.integer("periodNumber", 0, 0, math.MaxUint16)
	if q.err != nil {
		return answer{}, q.err
	}
	days, err := x.feed.Days(r.Context(), tenant, series.Bucket(period))
	return jsonAnswer("", days, err)
}

func (x archiveRoutes) readings(w http.ResponseWriter, r *http.Request) {
	q := parseQuery(r.URL.RawQuery)
	tenant := q.archiveTenant()
	day := retraction.Day(q.integer("dayNumber", 0, 0, int64(retraction.DayOf(series.MaxTime))))
	count := int(q.integer("dayCount", 1, 1, api.MaxArchiveDays))
	file := newExportStream(w)
	file.media = readingfile.MediaType
	file.name = day.String() + ".parquet"
	send := func() error {
		return x.feed.WriteDays(r.Context(), tenant, day, 1, func(write func(io.Writer) error) error { return write(file) })
	}
	if count > 1 {
		parts := multipart.NewWriter(file)
		file.media = mediaParts + "; boundary=" + parts.Boundary()
		file.name = ""
		send = func() error { return x.writeParts(r.Context(), tenant, day, count, parts) }
	}
	const failure = "the readings for an archive were interrupted before the file was complete"
	x.sendDownload(w, r, "cluster", failure, file, q.err, send)
}

// writeParts writes the file of each day as one part.
func (x archiveRoutes) writeParts(ctx context.Context, t api.ArchiveTenant, first retraction.Day, count int, parts *multipart.Writer) error {
	err := x.feed.WriteDays(ctx, t, first, count, func(write func(io.Writer) error) error {
		part, err := parts.CreatePart(textproto.MIMEHeader{"Content-Type": {readingfile.MediaType}})
		if err != nil {
			return err
		}
		return write(part)
	})
	if err != nil {
		return err
	}
	return parts.Close()
}

// fromArchiveParameter is the query parameter of the routes that [orFromArchive] wraps.
var fromArchiveParameter = []parameter{{
	name: api.FromArchiveParameter, schema: tree{"type": "boolean"},
	description: "With true, the next run of dormouse archive also removes the readings from its Parquet files, including " +
		"matching readings that the server no longer has. By default, an archive keeps them. The value true needs the " +
		"permission device:admin.",
}}

// orFromArchive lets a handler that deletes measurements obey the query parameter fromArchive. The archive may be the
// only copy of the readings, so the parameter needs the same permission as an erasure.
func orFromArchive(remove handler) handler {
	return func(w http.ResponseWriter, r *http.Request) (answer, error) {
		q := parseQuery(r.URL.RawQuery)
		isWanted := q.bool(api.FromArchiveParameter)
		if q.err != nil {
			return answer{}, q.err
		}
		if isWanted {
			if err := callerOf(r).Must(access.DeviceAdmin); err != nil {
				return answer{}, err
			}
		}
		return remove(w, r.WithContext(api.WithFromArchive(r.Context(), isWanted)))
	}
}
