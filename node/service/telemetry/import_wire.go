package telemetry

import (
	"encoding/binary"
	"encoding/json"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// importedHistory holds the measurements of a call of importHistory. They are encoded only if another node leads the shard.
type importedHistory []history.Measurement

// encodedHistory is the form of an importedHistory between nodes (docs/formats/calls.md).
type encodedHistory struct {
	Shapes [][]byte `json:"shapes"`
	Rows   []byte   `json:"rows"` // for each measurement: the time since the previous one, and the row as a text
}

// MarshalJSON implements json.Marshaler.
func (h importedHistory) MarshalJSON() ([]byte, error) {
	var e encodedHistory
	var scratch []byte
	numbers := map[string]uint32{}
	previous := int64(0)
	for i := range h {
		m := &h[i]
		scratch = m.Shape.Append(scratch[:0])
		row := series.Row{Shape: numbers[string(scratch)], Values: m.Values, Other: m.Other}
		if row.Shape == 0 {
			e.Shapes = append(e.Shapes, slices.Clone(scratch))
			row.Shape = uint32(len(e.Shapes))
			numbers[string(scratch)] = row.Shape
		}
		if !m.Device.IsZero() {
			row.Device = m.Device.UnixMilli()
		}
		scratch = row.Append(scratch[:0])
		e.Rows = binary.AppendUvarint(e.Rows, uint64(m.Time.UnixMilli()-previous))
		e.Rows = binary.AppendUvarint(e.Rows, uint64(len(scratch)))
		e.Rows = append(e.Rows, scratch...)
		previous = m.Time.UnixMilli()
	}
	return json.Marshal(e)
}

// UnmarshalJSON implements json.Unmarshaler.
func (h *importedHistory) UnmarshalJSON(text []byte) (err error) {
	var e encodedHistory
	if err := json.Unmarshal(text, &e); err != nil {
		return err
	}
	shapes := make([]series.Shape, len(e.Shapes))
	for i, encoded := range e.Shapes {
		shapes[i], err = series.ParseShape(encoded)
		if err != nil {
			return err
		}
	}
	ms := int64(0)
	for rest := e.Rows; len(rest) > 0; {
		f := wire.NewFields(rest)
		ms += int64(f.Uvarint())
		var row series.Row
		err := series.ParseRow(f.Bytes(), &row)
		if err != nil || row.Shape == 0 || int(row.Shape) > len(shapes) {
			return series.ErrRecord
		}
		m := history.Measurement{Shape: shapes[row.Shape-1], Time: time.UnixMilli(ms), Values: row.Values, Other: row.Other}
		if row.Device != 0 {
			m.Device = time.UnixMilli(row.Device)
		}
		*h = append(*h, m)
		rest = f.Rest()
	}
	return checkHistory(*h)
}
