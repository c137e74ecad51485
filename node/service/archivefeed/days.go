package archivefeed

import (
	"context"
	"errors"
	"io"
	"iter"
	"time"

	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/readingfile"
)

var errAbandoned = errors.New("the remaining days are not wanted")

// WriteDays implements api.ArchiveFeed. All days come from one export, because finding a device's chunk costs more than
// reading a day from it.
func (s *Service) WriteDays(ctx context.Context, t api.ArchiveTenant, first retraction.Day, count int, store api.FileStorer) error {
	err := s.checkTenant(ctx, t)
	if err != nil {
		return err
	}
	day := first
	end := first + retraction.Day(count)
	var file *readingfile.Writer
	// The export is suspended at each reading that belongs to a later day.
	fillFile, stop := iter.Pull(func(suspend func(error) bool) {
		var rows readingfile.Splitter
		f := api.MeasurementFilter{From: time.UnixMilli(first.Start()), To: time.UnixMilli(end.Start())}
		suspend(s.o.Telemetry.In(access.Stored(t.ID)).EachMeasurement(ctx, f, func(m *api.StoredMeasurement) error {
			for m.Time >= day.End() {
				if !suspend(nil) {
					return errAbandoned
				}
			}
			return rows.Each(m, file.Write)
		}))
	})
	defer stop()
	for ; day < end && err == nil; day++ {
		err = store(func(to io.Writer) error {
			file = readingfile.NewWriter(to)
			err, _ := fillFile() // after the end of the export, the files are empty
			if err == nil {
				err = s.checkTenant(ctx, t) // the readings may otherwise be those of a new tenant with this ID
			}
			if err != nil {
				return err
			}
			return file.Close()
		})
	}
	return err
}
