package readingfile

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// storedColumn describes a column of a written file. No column is delta-encoded, because fastparquet reads wrong times
// from that encoding without an error.
type storedColumn struct {
	element format.SchemaElement
	// write adds the pages and the statistics of the column in a row group.
	write func(e *chunkEncoder, g *group)
}

func elementOf(name string, physical format.Type, repetition format.FieldRepetitionType) format.SchemaElement {
	return format.SchemaElement{Name: name, Type: thrift.New(physical), RepetitionType: thrift.New(repetition)}
}

func timeElement(name string, repetition format.FieldRepetitionType) format.SchemaElement {
	element := elementOf(name, format.Int64, repetition)
	element.ConvertedType = thrift.New(deprecated.TimestampMillis)
	element.LogicalType.Value = &format.TimestampType{IsAdjustedToUTC: true, Unit: format.TimeUnit{Value: new(format.MilliSeconds)}}
	return element
}

func textElement(name string, repetition format.FieldRepetitionType) format.SchemaElement {
	element := elementOf(name, format.ByteArray, repetition)
	element.ConvertedType = thrift.New(deprecated.UTF8)
	element.LogicalType.Value = new(format.StringType)
	return element
}

// timeColumn has the times in group.integers[index].
func timeColumn(name string, index int) storedColumn {
	return storedColumn{timeElement(name, format.Required), func(e *chunkEncoder, g *group) { e.writeIntegers(g.integers[index]) }}
}

// optionalTimeColumn is like timeColumn, but has a null for each 0.
func optionalTimeColumn(name string, index int) storedColumn {
	return storedColumn{timeElement(name, format.Optional), func(e *chunkEncoder, g *group) { e.writeIntegersOrNulls(g.integers[index]) }}
}

// integerColumn has group.integers[index].
func integerColumn(name string, index int) storedColumn {
	element := elementOf(name, format.Int64, format.Required)
	element.ConvertedType = thrift.New(deprecated.Int64)
	element.LogicalType.Value = &format.IntType{BitWidth: 64, IsSigned: true}
	return storedColumn{element, func(e *chunkEncoder, g *group) { e.writeIntegers(g.integers[index]) }}
}

// doubleColumn has group.doubles[index].
func doubleColumn(name string, index int) storedColumn {
	return storedColumn{elementOf(name, format.Double, format.Required), func(e *chunkEncoder, g *group) { e.writeDoubles(g.doubles[index]) }}
}

// exactColumn has group.exact[index].
func exactColumn(name string, index int) storedColumn {
	return storedColumn{textElement(name, format.Optional), func(e *chunkEncoder, g *group) { e.writeExact(g.exact[index], g.rows) }}
}

// textColumn has one of the three columns of group.texts[table].
func textColumn(name string, table, column int) storedColumn {
	return storedColumn{textElement(name, format.Required), func(e *chunkEncoder, g *group) { e.writeTexts(&g.texts[table], column) }}
}

func (e *chunkEncoder) writeIntegers(all []int64) {
	for some := range slices.Chunk(all, pageRows) {
		e.page, _ = binary.Append(e.page, binary.LittleEndian, some) // it accepts this type
		e.endDataPage(len(some), format.Plain)
	}
	e.setBounds(uint64(slices.Min(all)), uint64(slices.Max(all)))
}

func (e *chunkEncoder) writeIntegersOrNulls(all []int64) {
	least := int64(math.MaxInt64)
	greatest := int64(math.MinInt64)
	for some := range slices.Chunk(all, pageRows) {
		levels := e.zeroLevels(len(some))
		for i, value := range some {
			if value != 0 {
				levels[i] = 1
			}
		}
		e.addLevels(levels)
		for _, value := range some {
			if value != 0 {
				e.page = binary.LittleEndian.AppendUint64(e.page, uint64(value))
				least = min(least, value)
				greatest = max(greatest, value)
			}
		}
		e.endDataPage(len(some), format.Plain)
	}
	if least <= greatest {
		e.setBounds(uint64(least), uint64(greatest))
	}
}

func (e *chunkEncoder) writeDoubles(all []float64) {
	least := math.Inf(1)
	greatest := math.Inf(-1)
	for some := range slices.Chunk(all, pageRows) {
		e.page, _ = binary.Append(e.page, binary.LittleEndian, some) // it accepts this type
		e.endDataPage(len(some), format.Plain)
		for _, value := range some {
			if value < least {
				least = value
			}
			if value > greatest {
				greatest = value
			}
		}
	}
	// Parquet requires bounds that include both zeros.
	if least == 0 {
		least = math.Copysign(0, -1)
	}
	if greatest == 0 {
		greatest = math.Copysign(0, 1)
	}
	e.setBounds(math.Float64bits(least), math.Float64bits(greatest))
}

func (e *chunkEncoder) writeExact(cells []exactCell, rows int) {
	var bounds textBounds
	for from := 0; from < rows; from += pageRows {
		levels := e.zeroLevels(min(pageRows, rows-from))
		count := 0
		for ; count < len(cells) && cells[count].row < from+pageRows; count++ {
			levels[cells[count].row-from] = 1
		}
		e.addLevels(levels)
		for _, cell := range cells[:count] {
			e.addText(cell.text)
			bounds.include(cell.text)
		}
		cells = cells[count:]
		e.endDataPage(len(levels), format.Plain)
	}
	e.setTextBounds(bounds)
}

// writeTexts writes a column with a dictionary, unless nearly every row has its own entry, as in a large fleet.
func (e *chunkEncoder) writeTexts(t *textTable, column int) {
	var bounds textBounds
	for i := range t.entries {
		bounds.include(t.entries[i].texts[column])
	}
	e.setTextBounds(bounds)
	isRepetitive := len(t.rows)-len(t.entries) > len(t.rows)/8
	if isRepetitive || bounds.least == bounds.greatest || t.longTexts[column] != nil {
		e.writeWithDictionary(t, column)
		return
	}
	for some := range slices.Chunk(t.rows, pageRows) {
		for _, entry := range some {
			e.addText(t.entries[entry].texts[column])
		}
		e.endDataPage(len(some), format.Plain)
	}
}

func (e *chunkEncoder) writeWithDictionary(t *textTable, column int) {
	if e.dictionary == nil {
		e.dictionary = map[string]int32{}
	}
	defer clear(e.dictionary)
	e.places = e.places[:0]
	for i := range t.entries {
		text := t.entries[i].texts[column]
		place, isKnown := e.dictionary[text]
		if !isKnown {
			place = int32(len(e.dictionary))
			e.dictionary[text] = place
			e.addText(text)
		}
		e.places = append(e.places, place)
	}
	e.endDictionaryPage(len(e.dictionary))
	for some := range slices.Chunk(t.rows, indexRows) {
		e.addIndexes(some, e.places, len(e.dictionary))
		e.endDataPage(len(some), format.RLEDictionary)
	}
}

// textBounds are the least and the greatest of some texts.
type textBounds struct {
	least, greatest string
	isSet           bool
}

func (b *textBounds) include(text string) {
	switch {
	case !b.isSet:
		*b = textBounds{text, text, true}
	case text > b.greatest:
		b.greatest = text
	case text < b.least:
		b.least = text
	}
}
