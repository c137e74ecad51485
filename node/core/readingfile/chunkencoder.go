package readingfile

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"slices"

	"github.com/parquet-go/parquet-go/compress/zstd"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

const (
	// pageRows is the number of rows in a page of values, which fits into the processor's cache.
	pageRows = 32 << 10
	// indexRows is that number for a page of indexes into a dictionary. Such a page should have several rounds of the same
	// devices, which are then compressed to nearly nothing.
	indexRows = 128 << 10
)

var compression = &zstd.Codec{Level: zstd.SpeedFastest}

// chunkEncoder encodes the pages of one column of one row group, and keeps its memory for the next. The methods whose
// names begin with "add" append to the current page.
type chunkEncoder struct {
	metadata format.ColumnMetaData
	offset   int64 // of the chunk in the file
	content  []byte
	page     []byte
	err      error

	levels, buffer  []byte
	dictionary      map[string]int32
	places, indexes []int32
}

// encode returns the chunk of a column that begins at an offset of the file. Its content is valid until the next call.
func (e *chunkEncoder) encode(c *storedColumn, g *group, offset int64) (_ format.ColumnMetaData, content []byte, _ error) {
	e.metadata = format.ColumnMetaData{
		Type: c.element.Type.V, PathInSchema: []string{c.element.Name}, Codec: format.Zstd, NumValues: int64(g.rows), DataPageOffset: offset,
	}
	e.offset = offset
	e.content = e.content[:0]
	e.err = nil
	c.write(e, g)
	e.metadata.TotalCompressedSize = int64(len(e.content))
	return e.metadata, e.content, e.err
}

func (e *chunkEncoder) addText(text string) {
	e.page = binary.LittleEndian.AppendUint32(e.page, uint32(len(text)))
	e.page = append(e.page, text...)
}

// zeroLevels returns the levels of a page that has only nulls. The level of a value is 1.
func (e *chunkEncoder) zeroLevels(count int) []byte {
	e.levels = slices.Grow(e.levels[:0], count)[:count]
	clear(e.levels)
	return e.levels
}

// addLevels begins a page of an optional column.
func (e *chunkEncoder) addLevels(levels []byte) {
	encoded, err := levelEncoding.EncodeLevels(e.buffer, levels)
	e.keep(encoded, err)
	e.page = binary.LittleEndian.AppendUint32(e.page, uint32(len(encoded)))
	e.page = append(e.page, encoded...)
	e.metadata.Statistics.NullCount += int64(bytes.Count(levels, []byte{0}))
	e.useEncoding(format.RLE)
}

// addIndexes adds the places that the entries have in a dictionary of the given size. Each takes whole bytes, because the
// compression finds no repetitions that are shifted by some bits.
func (e *chunkEncoder) addIndexes(entries, places []int32, size int) {
	if size == 1 {
		const width = 1
		e.page = append(e.page, width)
		e.page = binary.AppendUvarint(e.page, uint64(len(entries))<<1) // one run
		e.page = append(e.page, 0)
		return
	}
	if size < len(places) { // otherwise each entry has the place with its own index
		e.indexes = e.indexes[:0]
		for _, entry := range entries {
			e.indexes = append(e.indexes, places[entry])
		}
		entries = e.indexes
	}
	encoding := rle.Encoding{BitWidth: (bits.Len(uint(size-1)) + 7) / 8 * 8}
	e.keep(encoding.EncodeInt32(e.buffer, entries))
	e.page = append(e.page, byte(encoding.BitWidth))
	e.page = append(e.page, e.buffer...)
}

// keep takes the result of a function that has written to e.buffer.
func (e *chunkEncoder) keep(buffer []byte, err error) {
	e.buffer = buffer
	e.err = cmp.Or(e.err, err)
}

func (e *chunkEncoder) endDictionaryPage(count int) {
	header := format.DictionaryPageHeader{NumValues: int32(count), Encoding: format.Plain}
	e.endPage(format.PageHeader{Type: format.DictionaryPage, DictionaryPageHeader: thrift.New(header)}, format.Plain)
	e.metadata.DictionaryPageOffset = e.offset
	e.metadata.DataPageOffset = e.offset + int64(len(e.content))
}

func (e *chunkEncoder) endDataPage(count int, encoding format.Encoding) {
	header := format.DataPageHeader{NumValues: int32(count), Encoding: encoding, DefinitionLevelEncoding: format.RLE, RepetitionLevelEncoding: format.RLE}
	e.endPage(format.PageHeader{Type: format.DataPage, DataPageHeader: thrift.New(header)}, encoding)
}

// endPage compresses the current page, and appends it to the chunk.
func (e *chunkEncoder) endPage(header format.PageHeader, encoding format.Encoding) {
	e.keep(compression.Encode(e.buffer, e.page))
	header.UncompressedPageSize = int32(len(e.page))
	header.CompressedPageSize = int32(len(e.buffer))
	header.CRC = int32(crc32.ChecksumIEEE(e.buffer))
	encoded, err := thrift.Marshal(new(thrift.CompactProtocol), &header)
	e.err = cmp.Or(e.err, err)
	e.content = append(e.content, encoded...)
	e.content = append(e.content, e.buffer...)
	e.metadata.TotalUncompressedSize += int64(len(encoded) + len(e.page))
	e.page = e.page[:0]
	e.useEncoding(encoding)
	e.countPage(header.Type, encoding)
}

func (e *chunkEncoder) useEncoding(encoding format.Encoding) {
	if !slices.Contains(e.metadata.Encoding, encoding) {
		e.metadata.Encoding = append(e.metadata.Encoding, encoding)
	}
}

// countPage keeps the counts from which readers learn that the dictionary has all texts of the chunk.
func (e *chunkEncoder) countPage(kind format.PageType, encoding format.Encoding) {
	counts := e.metadata.EncodingStats
	if len(counts) == 0 || counts[len(counts)-1].PageType != kind {
		counts = append(counts, format.PageEncodingStats{PageType: kind, Encoding: encoding})
	}
	counts[len(counts)-1].Count++
	e.metadata.EncodingStats = counts
}

// setBounds sets the statistics of a column of numbers, given as their bits.
func (e *chunkEncoder) setBounds(least, greatest uint64) {
	statistics := &e.metadata.Statistics
	statistics.MinValue = binary.LittleEndian.AppendUint64(nil, least)
	statistics.MaxValue = binary.LittleEndian.AppendUint64(nil, greatest)
	statistics.Min = statistics.MinValue // for older readers
	statistics.Max = statistics.MaxValue
}

// setTextBounds sets the statistics of a column of texts, unless they are long.
func (e *chunkEncoder) setTextBounds(b textBounds) {
	if b.isSet && max(len(b.least), len(b.greatest)) <= longText {
		e.metadata.Statistics.MinValue = []byte(b.least)
		e.metadata.Statistics.MaxValue = []byte(b.greatest)
	}
}
