package readingfile

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding"
	"github.com/parquet-go/parquet-go/format"

	"dormouse/codec/series"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/core/table"
)

// maxDecimalDigits bounds the scale and the bytes of a decimal. The widest decimal of Arrow has 76 digits.
const maxDecimalDigits = 76

// rawCell is a decoded value of any physical type. It has at most cellBytes.
type rawCell struct {
	bytes  string
	number int64 // an integer, the bits of a double, or the Unix milliseconds of an INT96
}

// cellType says how the values of a column become the cells of a table.
type cellType struct {
	decode decoder[rawCell]
	// valueOf is nil for a type that cannot be read. Such a column is valid if it has only nulls, because programs give any
	// type to an empty column.
	valueOf func(rawCell) table.Value
}

// cellTypeOf follows LogicalTypes.md of the Parquet specification.
func cellTypeOf(element *format.SchemaElement, isInt96InUTC bool) cellType {
	kind := cellType{decode: rawDecoder(element)}
	physical := element.Type.V
	isInteger := physical == format.Int32 || physical == format.Int64
	switch logical := logicalTypeOf(element).(type) {
	case *format.DecimalType:
		if logical.Scale >= 0 && logical.Scale <= maxDecimalDigits {
			kind.valueOf = decimalValue(int(logical.Scale), isInteger)
		}
	case *format.TimestampType:
		kind.valueOf = timeValue(durationOf(logical.Unit), timestampLayout(logical.IsAdjustedToUTC))
	case *format.TimeType:
		kind.valueOf = timeValue(durationOf(logical.Unit), clockLayout)
	case *format.DateType:
		kind.valueOf = timeValue(24*time.Hour, time.DateOnly)
	case *format.IntType:
		kind.valueOf = integerValue(logical.IsSigned, physical)
	case *format.UUIDType:
		kind.valueOf = uuidValue
	case *format.StringType, *format.EnumType:
		kind.valueOf = textValue
	case nil:
		kind.valueOf = plainValue(physical, isInt96InUTC)
	}
	return kind
}

// plainValue handles a column without a logical type.
func plainValue(physical format.Type, isInt96InUTC bool) func(rawCell) table.Value {
	switch physical {
	case format.Int32, format.Int64:
		return integerValue(true, physical)
	case format.Int96:
		return timeValue(time.Millisecond, timestampLayout(isInt96InUTC))
	case format.Float:
		return floatValue(1 << 24)
	case format.Double:
		return floatValue(1 << 53)
	case format.ByteArray:
		return textValue
	}
	return nil
}

// logicalTypeOf returns the logical type of a column, which older programs state only as a converted type.
func logicalTypeOf(element *format.SchemaElement) format.LogicalTypeValue {
	if element.LogicalType.Value != nil || !element.ConvertedType.Valid {
		return element.LogicalType.Value
	}
	millis := format.TimeUnit{Value: &format.MilliSeconds{}}
	micros := format.TimeUnit{Value: &format.MicroSeconds{}}
	switch element.ConvertedType.V {
	case deprecated.UTF8:
		return &format.StringType{}
	case deprecated.Decimal:
		return &format.DecimalType{Scale: element.Scale.V}
	case deprecated.Date:
		return &format.DateType{}
	case deprecated.TimeMillis:
		return &format.TimeType{Unit: millis}
	case deprecated.TimeMicros:
		return &format.TimeType{Unit: micros}
	case deprecated.TimestampMillis:
		return &format.TimestampType{Unit: millis, IsAdjustedToUTC: true}
	case deprecated.TimestampMicros:
		return &format.TimestampType{Unit: micros, IsAdjustedToUTC: true}
	case deprecated.Uint8, deprecated.Uint16, deprecated.Uint32, deprecated.Uint64:
		return &format.IntType{}
	}
	return nil
}

func durationOf(unit format.TimeUnit) time.Duration {
	switch unit.Value.(type) {
	case *format.MilliSeconds:
		return time.Millisecond
	case *format.MicroSeconds:
		return time.Microsecond
	case *format.NanoSeconds:
		return time.Nanosecond
	}
	return 0
}

// rawDecoder returns the decoder for the physical type of a column.
func rawDecoder(element *format.SchemaElement) decoder[rawCell] {
	ofDouble := func(v float64) rawCell { return rawCell{number: int64(math.Float64bits(v))} }
	return func(e encoding.Encoding, data []byte, count int) ([]rawCell, error) {
		switch element.Type.V {
		case format.Int32:
			values, err := e.DecodeInt32(nil, data)
			return convert(values, count, func(v int32) rawCell { return rawCell{number: int64(v)} }), err
		case format.Int64:
			values, err := e.DecodeInt64(nil, data)
			return convert(values, count, func(v int64) rawCell { return rawCell{number: v} }), err
		case format.Int96:
			values, err := e.DecodeInt96(nil, data)
			return convert(values, count, func(v deprecated.Int96) rawCell { return rawCell{number: millisOfInt96(v)} }), err
		case format.Float:
			values, err := e.DecodeFloat(nil, data)
			return convert(values, count, func(v float32) rawCell { return ofDouble(widen(v)) }), err
		case format.Double:
			values, err := e.DecodeDouble(nil, data)
			return convert(values, count, ofDouble), err
		case format.ByteArray:
			texts, err := textDecoder(element)(e, data, count)
			return convert(texts, count, func(text string) rawCell { return rawCell{bytes: text} }), err
		case format.FixedLenByteArray:
			return decodeFixed(e, data, count, int(element.TypeLength.V))
		}
		return make([]rawCell, count), nil
	}
}

func decodeFixed(e encoding.Encoding, data []byte, count, size int) ([]rawCell, error) {
	joined, err := e.DecodeFixedLenByteArray(nil, data, size)
	if err != nil || len(joined) < count*size {
		return nil, errDamaged
	}
	cells := make([]rawCell, 0, count)
	for value := range slices.Chunk(joined[:count*size], size) {
		cells = append(cells, rawCell{bytes: string(value)})
	}
	return cells, nil
}

// millisOfInt96 converts a timestamp that consists of the nanoseconds of the day and the Julian day.
func millisOfInt96(v deprecated.Int96) int64 {
	const julianDayOf1970 = 2440588
	sinceMidnight := time.Duration(uint64(v[1])<<32 | uint64(v[0]))
	return (int64(v[2])-julianDayOf1970)*(24*time.Hour).Milliseconds() + sinceMidnight.Milliseconds()
}

// widen returns the double with the same shortest decimal form, so that 21.7 does not become 21.700000762939453.
func widen(v float32) float64 {
	wide, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v), 'e', -1, 32), 64) // it reads all that FormatFloat writes
	return wide
}

func textValue(c rawCell) table.Value {
	if !utf8.ValidString(c.bytes) {
		return table.Value{Kind: table.NoValue, Fault: provision.CellUnreadable}
	}
	return table.Value{Text: tabletext.TrimPadding(c.bytes), Name: c.bytes}
}

func uuidValue(c rawCell) table.Value {
	b := c.bytes
	if len(b) != 16 {
		return table.Value{Kind: table.NoValue, Fault: provision.CellUnreadable}
	}
	text := fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
	return table.Value{Text: text, Name: text}
}

func numberValue(text string) table.Value {
	return table.Value{Text: text, Name: text, Kind: table.NumberValue}
}

func integerValue(isSigned bool, physical format.Type) func(rawCell) table.Value {
	return func(c rawCell) table.Value {
		switch {
		case isSigned:
			return numberValue(strconv.FormatInt(c.number, 10))
		case physical == format.Int32:
			return numberValue(strconv.FormatUint(uint64(uint32(c.number)), 10))
		}
		return numberValue(strconv.FormatUint(uint64(c.number), 10))
	}
}

// floatValue handles a type that holds all integers below exactLimit. A larger number is a value, but not a name.
func floatValue(exactLimit float64) func(rawCell) table.Value {
	return func(c rawCell) table.Value {
		v := math.Float64frombits(uint64(c.number))
		n, err := series.Double(v)
		switch {
		case err != nil: // a text such as NaN, which is no number
			return table.Value{Text: fmt.Sprint(v), Fault: provision.CellUnreadable}
		case math.Abs(v) >= exactLimit:
			return table.Value{Text: n.String(), Kind: table.NumberValue, Fault: provision.CellInexact}
		}
		return numberValue(n.String())
	}
}

// decimalValue handles integers that count a fraction. Those in bytes are big-endian, and in two's complement.
func decimalValue(scale int, isInteger bool) func(rawCell) table.Value {
	return func(c rawCell) table.Value {
		if len(c.bytes) > maxDecimalDigits {
			return table.Value{Kind: table.NoValue, Fault: provision.CellUnreadable}
		}
		units := big.NewInt(c.number)
		if !isInteger {
			units.SetBytes([]byte(c.bytes))
		}
		if c.bytes != "" && c.bytes[0] >= 0x80 {
			units.Sub(units, new(big.Int).Lsh(big.NewInt(1), uint(8*len(c.bytes))))
		}
		digits, isNegative := strings.CutPrefix(units.String(), "-")
		digits = strings.Repeat("0", max(scale+1-len(digits), 0)) + digits
		whole := len(digits) - scale
		text := strings.TrimSuffix(digits[:whole]+"."+strings.TrimRight(digits[whole:], "0"), ".")
		if isNegative {
			text = "-" + text
		}
		return numberValue(text)
	}
}

const clockLayout = "15:04:05.999"

func timestampLayout(isUTC bool) string {
	if isUTC {
		return time.RFC3339Nano
	}
	return "2006-01-02T15:04:05.999"
}

// timeValue handles integers that count a unit since 1970, or since midnight. It drops what is finer than a millisecond.
func timeValue(unit time.Duration, layout string) func(rawCell) table.Value {
	if unit == 0 {
		return nil
	}
	millisPerUnit := max(unit.Milliseconds(), 1)
	unitsPerMilli := max(int64(time.Millisecond/unit), 1)
	return func(c rawCell) table.Value {
		at := time.UnixMilli(c.number / unitsPerMilli * millisPerUnit).UTC()
		if layout == clockLayout && at.Day() == 2 {
			return table.Value{Text: "24:00:00", Kind: table.TimeValue, Fault: provision.CellDate}
		}
		return table.Value{Text: at.Format(layout), Kind: table.TimeValue, Fault: provision.CellDate}
	}
}
