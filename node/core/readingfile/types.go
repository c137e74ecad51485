package readingfile

import (
	"slices"
	"strconv"
	"time"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding"
	"github.com/parquet-go/parquet-go/format"

	"dormouse/codec/series"
)

// numberCell is a cell of the column of values.
type numberCell struct {
	number   series.Number
	isFinite bool
}

// convert returns the first count elements of from, each converted by f.
func convert[S, T any](from []S, count int, f func(S) T) []T {
	to := make([]T, min(count, len(from)))
	for i := range to {
		to[i] = f(from[i])
	}
	return to
}

// integerDecoder returns a decoder that converts a column of signed integers with f, or nil for any other column.
func integerDecoder[T any](element *format.SchemaElement, f func(int64) T) decoder[T] {
	converted := element.ConvertedType
	if converted.Valid && (converted.V < deprecated.Int8 || converted.V > deprecated.Int64) {
		return nil
	}
	switch logical := element.LogicalType.Value.(type) {
	case nil, *format.NullType: // pandas gives the second type to a column that has only nulls
	case *format.IntType:
		if !logical.IsSigned {
			return nil
		}
	default:
		return nil
	}
	switch element.Type.V {
	case format.Int32:
		return func(e encoding.Encoding, data []byte, count int) ([]T, error) {
			values, err := e.DecodeInt32(nil, data)
			return convert(values, count, func(v int32) T { return f(int64(v)) }), err
		}
	case format.Int64:
		return int64Decoder(f)
	}
	return nil
}

func int64Decoder[T any](f func(int64) T) decoder[T] {
	return reusingDecoder(encoding.Encoding.DecodeInt64, f)
}

// reusingDecoder returns a decoder that converts the results of decode with f, and keeps its memory for the next page.
func reusingDecoder[S, T any](decode func(encoding.Encoding, []S, []byte) ([]S, error), f func(S) T) decoder[T] {
	var stored []S
	var cells []T
	return func(e encoding.Encoding, data []byte, count int) (_ []T, err error) {
		stored, err = decode(e, reuse(stored, count), data)
		count = min(count, len(stored))
		cells = slices.Grow(reuse(cells, count), count)[:count]
		for i := range cells {
			cells[i] = f(stored[i])
		}
		stored = reuse(stored, count) // a page may have more values than it states
		return cells, err
	}
}

// textDecoder returns the decoder for a column of texts or integers, or nil for any other column.
func textDecoder(element *format.SchemaElement) decoder[string] {
	if element.Type.V != format.ByteArray {
		return integerDecoder(element, func(v int64) string { return strconv.FormatInt(v, 10) })
	}
	return func(e encoding.Encoding, data []byte, count int) ([]string, error) {
		joined, offsets, err := e.DecodeByteArray(make([]byte, 0, len(data)), data, nil)
		if err != nil || count > 0 && len(offsets) <= count {
			return nil, errDamaged
		}
		texts := make([]string, count)
		for i := range texts {
			// Each text is a copy, so that a caller who keeps one does not keep the whole page.
			texts[i] = string(joined[offsets[i]:offsets[i+1]])
		}
		return texts, nil
	}
}

// numberDecoder returns the decoder for a column of doubles or integers, or nil for any other column.
func numberDecoder(element *format.SchemaElement) decoder[numberCell] {
	if element.Type.V != format.Double {
		return integerDecoder(element, func(v int64) numberCell { return numberCell{series.Int(v), true} })
	}
	return reusingDecoder(encoding.Encoding.DecodeDouble, func(v float64) numberCell {
		n, err := numberOf(v)
		return numberCell{n, err == nil}
	})
}

// timeType returns the unit of a column of timestamps, or 0 for any other column.
func timeType(element *format.SchemaElement) (unit time.Duration, isUTC bool) {
	if element.Type.V != format.Int64 {
		return 0, false
	}
	logical, ok := logicalTypeOf(element).(*format.TimestampType)
	if !ok {
		return 0, false
	}
	return durationOf(logical.Unit), logical.IsAdjustedToUTC
}
