package recovery

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/service/binaries"
)

// The kinds of frames in a stream of history (docs/formats/recovery.md).
const (
	frameDevice      = 'D'
	frameShape       = 'S'
	frameMeasurement = 'M'
	frameReport      = 'R'
	frameEnd         = 'E'
)

// maxShapes limits the frames of shapes for one device. The measurements of further shapes contain their shape.
const maxShapes = history.MaxShapes

// historyWriter writes the frames of one device.
type historyWriter struct {
	out     *bufio.Writer
	place   history.Place
	shapes  *history.ShapeTable
	numbers map[*series.Shape]uint32 // of the shapes that have been written
	files   *binaries.Cache
	buffer  []byte
}

func (s *Source) writeHistory(to io.Writer, devices []ids.Object) error {
	out := bufio.NewWriterSize(to, 64<<10)
	files := new(binaries.Cache)
	for _, id := range devices {
		w := historyWriter{out: out, numbers: map[*series.Shape]uint32{}, files: files}
		err := w.writeDevice(s, id)
		if err != nil {
			return fmt.Errorf("cannot send the history of the device %s: %w", id, err)
		}
	}
	return out.Flush()
}

func (w *historyWriter) writeFrame(kind byte, body []byte) error {
	head := binary.AppendUvarint(append(w.out.AvailableBuffer(), kind), uint64(len(body)))
	_, _ = w.out.Write(head) // the next write repeats an error
	_, err := w.out.Write(body)
	return err
}

func (w *historyWriter) writeDevice(s *Source, id ids.Object) error {
	shard := s.Shards.OfObject(id)
	tenant, hasHistory, err := history.TenantOf(s.Records, shard, s.Tenant)
	if err == nil {
		err = w.writeHead(s, id)
	}
	if err == nil && hasHistory {
		w.place = history.Place{State: s.Records, Shard: shard, Tenant: tenant, Device: id}
		err = w.writeRecords(s)
	}
	if err != nil {
		return err
	}
	return w.writeFrame(frameEnd, nil)
}

// writeHead writes a device's first frame. The cut-off in it tells the server which misdated spans the backup has lost
// already. It is left out if there are none, because a server below format level 9 would reject it.
func (w *historyWriter) writeHead(s *Source, id ids.Object) error {
	cutoff, err := history.ReadCutoff(s.Records, s.Shards.OfObject(id), s.Tenant, id)
	if err != nil {
		return err
	}
	body := id.Append(nil)
	if len(cutoff.Misdated) > 0 {
		body = wire.AppendTime(body, cutoff.Until)
	}
	return w.writeFrame(frameDevice, body)
}

func (w *historyWriter) writeRecords(s *Source) (err error) {
	w.shapes, err = w.place.ShapeTable()
	if err == nil {
		err = w.place.EachPoint(w.writePoint)
	}
	if err == nil {
		err = w.place.EachReport(w.writeReport)
	}
	if err != nil {
		return err
	}
	r, err := s.registration(w.place.Device)
	if err != nil || r != nil { // the open alarms of an LwM2M device return with its records
		return err
	}
	open, err := w.place.Alarms()
	for i := 0; err == nil && i < len(open); i++ {
		err = w.writeReport(history.Report{Key: open[i].First, Alarm: open[i]})
	}
	return err
}

func (w *historyWriter) writePoint(p *series.Point) error {
	shape, err := w.shapes.Of(&p.Row)
	if err != nil || shape == nil || len(shape.Series) != len(p.Values) { // no reader shows such a measurement
		return err
	}
	row := p.Row
	row.Shape = w.numbers[shape]
	switch {
	case row.Shape != 0:
	case p.Shape != 0 && len(w.numbers) < maxShapes:
		row.Shape = uint32(len(w.numbers) + 1)
		w.numbers[shape] = row.Shape
		_ = w.writeFrame(frameShape, shape.Append(nil)) // the next frame repeats an error
	default:
		row.Inline = shape.Append(nil)
	}
	w.buffer = row.Append(binary.AppendUvarint(w.buffer[:0], uint64(p.Time)))
	return w.writeFrame(frameMeasurement, w.buffer)
}

func (w *historyWriter) writeReport(r history.Report) error {
	head := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(r.Key.Time)), uint64(r.Key.N))
	if r.Alarm != nil {
		return w.writeFrame(frameReport, r.Alarm.Append(head))
	}
	if r.Event.File == nil {
		return w.writeFrame(frameReport, r.Event.Append(head))
	}
	file, found, err := binaries.OpenFile(w.place.State, w.files, w.place.Shard, w.place.Device, binaries.Upload(r.Event.File.Upload))
	if err != nil {
		return err
	}
	if !found {
		r.Event.File = nil
		return w.writeReport(r)
	}
	r.Event.File.Size = file.Length
	err = w.writeFrame(frameReport, r.Event.Append(head))
	if err == nil {
		_, err = io.Copy(w.out, io.NewSectionReader(file, 0, file.Length))
	}
	return err
}
