package recovery

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/telemetry"
)

const (
	// maxFrame is the size in bytes of the largest frame.
	maxFrame = 4 << 20
	// flushBytes is the size of the frames from which on they are stored.
	flushBytes = 128 << 10
	// maxHeldBytes limits the shapes of a device, and its measurements of one millisecond, which are stored together.
	maxHeldBytes = 16 << 20
)

var errMalformed = api.Refuse(api.ErrUnprocessable, "The stream of history is malformed or incomplete.")

// RecoverHistory implements Cluster.
func (s *Service) RecoverHistory(ctx context.Context, stream io.Reader, includesExisting bool) (result HistoryResult, err error) {
	r := historyReader{Service: s, in: bufio.NewReaderSize(stream, 64<<10), result: &result}
	for {
		_, err = r.in.Peek(1)
		if errors.Is(err, io.EOF) {
			return result, nil
		}
		err = r.readDevice(ctx, includesExisting)
		if err != nil {
			return result, err
		}
	}
}

// historyReader stores the frames of a stream.
type historyReader struct {
	*Service
	in     *bufio.Reader
	result *HistoryResult
	deviceHistory
}

// deviceHistory holds what has been read of one device.
type deviceHistory struct {
	id         ids.Object
	status     Status
	isAccepted bool
	shapes     []series.Shape
	shapeBytes int
	// erasedUntil is the device's cut-off in the backup. It is zero if that cut-off has no misdated spans.
	erasedUntil time.Time

	// These have not been stored yet.
	measurements []history.Measurement
	reports      []telemetry.SavedReport
	pendingBytes int
}

func (r *historyReader) readFrame() (kind byte, body []byte, err error) {
	kind, err = r.in.ReadByte()
	if err != nil {
		return 0, nil, errMalformed
	}
	size, err := binary.ReadUvarint(r.in)
	if err != nil || size > maxFrame {
		return 0, nil, errMalformed
	}
	body = make([]byte, size)
	_, err = io.ReadFull(r.in, body)
	if err != nil {
		return 0, nil, errMalformed
	}
	return kind, body, nil
}

func (r *historyReader) readDevice(ctx context.Context, includesExisting bool) error {
	kind, body, err := r.readFrame()
	head := wire.NewFields(body)
	r.deviceHistory = deviceHistory{id: ids.Object(head.Uint64())}
	if head.Len() > 0 {
		r.erasedUntil = head.Time()
	}
	if err != nil || kind != frameDevice || head.Err() != nil {
		return errMalformed
	}
	r.status, err = r.RecoveryStatus(r.id)
	r.isAccepted = r.status == Unfinished || r.status == Exists && includesExisting
	for err == nil && kind != frameEnd {
		kind, body, err = r.readFrame()
		if err == nil {
			err = r.takeFrame(ctx, kind, body)
		}
	}
	if err != nil || !r.isAccepted {
		return err
	}
	r.result.Devices++
	if r.status != Unfinished {
		return nil
	}
	return r.FinishRecovery(ctx, r.id)
}

func (r *historyReader) takeFrame(ctx context.Context, kind byte, body []byte) error {
	switch kind {
	case frameShape:
		shape, err := series.ParseShape(body)
		r.shapes = append(r.shapes, shape)
		r.shapeBytes += len(body)
		if err != nil || len(r.shapes) > maxShapes || r.shapeBytes > maxHeldBytes {
			return errMalformed
		}
		return nil
	case frameMeasurement:
		return r.takeMeasurement(ctx, body)
	case frameReport:
		return r.takeReport(ctx, body)
	case frameEnd:
		return r.flush(ctx)
	}
	return errMalformed
}

func (r *historyReader) takeMeasurement(ctx context.Context, body []byte) error {
	m, err := r.parseMeasurement(body)
	if err != nil {
		return errMalformed
	}
	isSameTime := len(r.measurements) > 0 && r.measurements[len(r.measurements)-1].Time.Equal(m.Time)
	switch {
	case r.pendingBytes > maxHeldBytes:
		return api.Refuse(api.ErrTooLarge, "The measurements of one millisecond must not be larger than %d bytes.", maxHeldBytes)
	case r.pendingBytes >= flushBytes && !isSameTime:
		err = r.flush(ctx)
	}
	r.measurements = append(r.measurements, m)
	r.pendingBytes += len(body)
	return err
}

func (r *historyReader) parseMeasurement(body []byte) (m history.Measurement, err error) {
	f := wire.NewFields(body)
	ms := f.Uvarint()
	var row series.Row
	err = series.ParseRow(f.Rest(), &row)
	if err != nil || ms > uint64(series.MaxTime) || int(row.Shape) > len(r.shapes) {
		return m, series.ErrRecord
	}
	m = history.Measurement{Time: time.UnixMilli(int64(ms)), Values: row.Values, Other: row.Other}
	if row.Device != 0 {
		m.Device = time.UnixMilli(row.Device)
	}
	if row.Shape == 0 {
		m.Shape, err = series.ParseShape(row.Inline)
	} else {
		m.Shape = r.shapes[row.Shape-1]
	}
	return m, err
}

func (r *historyReader) takeReport(ctx context.Context, body []byte) error {
	f := wire.NewFields(body)
	ms := f.Uvarint()
	n := f.Uvarint()
	saved := telemetry.SavedReport{Time: int64(ms), N: uint16(n), Record: f.Rest()}
	event, alarm, moved, err := series.ParseReport(series.Key{Device: r.id}, saved.Record)
	switch {
	case err != nil || moved != nil || ms > uint64(series.MaxTime) || n > math.MaxUint16:
		return errMalformed
	case event != nil && event.File != nil:
		return r.takeFile(ctx, saved, event.File.Size)
	case alarm != nil && alarm.Status != series.Cleared && r.status != Unfinished:
		return nil // the alarm may have been cleared or deleted since
	}
	r.reports = append(r.reports, saved)
	r.pendingBytes += len(body)
	if r.pendingBytes < flushBytes {
		return nil
	}
	return r.flush(ctx)
}

// takeFile stores an event with its file, whose content follows the frame.
func (r *historyReader) takeFile(ctx context.Context, event telemetry.SavedReport, size int64) error {
	copyContent := func(to io.Writer) error {
		_, err := io.CopyN(to, r.in, size)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return errMalformed
		}
		return err
	}
	if !r.isAccepted {
		return copyContent(io.Discard)
	}
	misdated, err := r.readMisdated()
	if err != nil {
		return err
	}
	if misdated.Covers(event.Time) {
		r.result.Erased++
		return copyContent(io.Discard)
	}
	counts, err := r.telemetry().RecoverEventWithFile(ctx, r.id, event, copyContent)
	r.countReports(counts)
	return err
}

// readMisdated returns the dates after the device's cut-off whose data has been erased since the backup.
func (r *historyReader) readMisdated() (history.Misdated, error) {
	cutoff, err := history.ReadCutoff(r.o.State, r.env.Shards.OfObject(r.id), r.tenant, r.id)
	return cutoff.Misdated.Between(r.erasedUntil, cutoff.Until), err
}

// dropMisdated removes the items with such dates from those that have not been stored yet.
func (r *historyReader) dropMisdated() error {
	if !r.isAccepted {
		return nil
	}
	misdated, err := r.readMisdated()
	isErased := func(ms int64, items int) bool {
		isCovered := misdated.Covers(ms)
		if isCovered {
			r.result.Erased += int64(items)
		}
		return isCovered
	}
	r.measurements = slices.DeleteFunc(r.measurements, func(m history.Measurement) bool {
		return isErased(m.Time.UnixMilli(), max(1, len(m.Values)))
	})
	r.reports = slices.DeleteFunc(r.reports, func(report telemetry.SavedReport) bool { return isErased(report.Time, 1) })
	return err
}

func (r *historyReader) flush(ctx context.Context) error {
	if err := r.dropMisdated(); err != nil {
		return err
	}
	measurements := r.measurements
	reports := r.reports
	r.measurements = nil
	r.reports = nil
	r.pendingBytes = 0
	if !r.isAccepted {
		return nil
	}
	imported, err := r.telemetry().ImportHistory(ctx, r.id, measurements, telemetry.ImportOptions{Mode: history.Fill})
	r.result.Readings += int64(imported.Added)
	r.result.Present += int64(imported.Present)
	for _, refusal := range imported.Refusals {
		switch refusal.Cause {
		case telemetry.CauseExpired:
			r.result.Expired++
		case telemetry.CauseErased:
			r.result.Erased++
		default:
			r.result.Refused++
		}
	}
	if err != nil || len(reports) == 0 {
		return err
	}
	counts, err := r.telemetry().RecoverReports(ctx, r.id, reports)
	r.countReports(counts)
	return err
}

func (r *historyReader) countReports(c telemetry.RecoveredReports) {
	r.result.include(HistoryResult{Reports: c.Added, Present: c.Present, Expired: c.Expired, Erased: c.Erased})
}
