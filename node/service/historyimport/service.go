package historyimport

import (
	"context"
	"errors"
	"io"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/admission"
	"dormouse/node/core/owner"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/service/telemetry"
)

// runningLimits limit the imports that a node sorts and stores at the same time. Further ones wait. The API's limits for
// file transfers are reached before those of this queue.
var runningLimits = admission.Limits{Noun: "imports of readings", Share: 2, Queue: 64, Patience: time.Hour}

// ErrTooLarge is the refusal of a file that is larger than source.MaxFileSize.
var ErrTooLarge = api.Refuse(api.ErrTooLarge, "The file must not be larger than %d GiB. Import it in parts.", source.MaxFileSize>>30)

// Directory finds the managed objects of one tenant.
type Directory interface {
	ExternalID(ctx context.Context, kind, id string) (platform.ExternalID, error)
	Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error)
}

// Store holds the measurements of one tenant. It is implemented by telemetry.Service.
type Store interface {
	ImportHistory(ctx context.Context, source ids.Object, all []history.Measurement, o telemetry.ImportOptions) (telemetry.ImportResult, error)
	EachMeasurement(ctx context.Context, f api.MeasurementFilter, visit func(*api.StoredMeasurement) error) error
	EachShape(ctx context.Context, visit func(*series.Shape)) error
	DefinedSeries(source ids.Object) ([]telemetry.TypedSeries, error)
	SeriesWithValues(ctx context.Context, source ids.Object) ([]telemetry.TypedSeries, error)
}

// Tenant is the tenant into which a file is imported.
type Tenant struct {
	ID        string
	Directory Directory
	Store     Store
	Storage   api.Storage // nil if there are no quotas
}

// Options holds the dependencies of a Service.
type Options struct {
	Door *owner.Door
	// Dir is the folder for temporary files.
	Dir string
	// HasRoom reports whether the disk has room for a temporary file to grow to the given size.
	HasRoom func(size int64) bool
}

// Service imports files for all tenants. It is safe for concurrent use.
type Service struct {
	o       Options
	running *admission.Pool

	runLength, waveLength int // see the constants; tests use smaller values
}

// New returns a Service.
func New(o Options) *Service {
	return &Service{o: o, running: admission.New(runningLimits), runLength: runLength, waveLength: waveLength}
}

// Observer follows an import. Its functions are never called concurrently.
type Observer struct {
	// Event receives progress and problems. An error ends the import.
	Event func(Event) error
	// Storing is called once before the first reading is stored, and never in a dry run.
	Storing func(Totals)
}

// checkQuota refuses an import, and also its dry run, if the tenant's storage quota is used up.
func checkQuota(ctx context.Context, to Tenant, r Request) error {
	if to.Storage == nil {
		return nil
	}
	room, err := to.Storage.Reserve(ctx, to.ID, 0)
	if r.DryRun && errors.Is(err, api.ErrLimit) {
		_, reason := api.Judge(err)
		return api.Refuse(api.ErrLimit, "The import would be refused. %s", reason)
	}
	if err != nil {
		return err
	}
	room.End(nil)
	return nil
}

// receive copies an upload to a file.
func receive(file *tempFile, body io.Reader) error {
	size, err := io.CopyBuffer(file, io.LimitReader(uploadReader{body}, source.MaxFileSize+1), make([]byte, 256<<10))
	if err == nil && size > source.MaxFileSize {
		return ErrTooLarge
	}
	return err
}

// uploadReader turns the errors of an upload into refusals.
type uploadReader struct{ io.Reader }

func (u uploadReader) Read(b []byte) (int, error) {
	n, err := u.Reader.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		err = api.Refuse(api.ErrBadRequest, "The file could not be received completely.")
	}
	return n, err
}
