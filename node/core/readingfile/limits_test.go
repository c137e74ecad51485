package readingfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

func encodeThrift(t *testing.T, value any) []byte {
	encoded, err := thrift.Marshal(new(thrift.CompactProtocol), value)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

// fileWith returns a file that consists of the given pages and footer.
func fileWith(pages, footer []byte) []byte {
	return slices.Concat([]byte(Magic), pages, footer, binary.LittleEndian.AppendUint32(nil, uint32(len(footer))), []byte(Magic))
}

// craftedPage is the only page of a file. Each of the file's columns refers to it.
type craftedPage struct {
	rows     int64
	count    int32
	size     int32 // after decompression; 0 stands for the length of data
	codec    format.CompressionCodec
	encoding format.Encoding
	data     []byte
}

func (p craftedPage) file(t *testing.T) []byte {
	header := format.PageHeader{
		Type: format.DataPage, CompressedPageSize: int32(len(p.data)), UncompressedPageSize: max(p.size, int32(len(p.data))),
		DataPageHeader: thrift.New(format.DataPageHeader{NumValues: p.count, Encoding: p.encoding}),
	}
	page := append(encodeThrift(t, &header), p.data...)
	chunk := columnChunk{chunkPlace{Codec: p.codec, Size: int64(len(page)), DataOffset: int64(len(Magic))}}
	integer := thrift.New(format.Int64)
	return fileWith(page, encodeThrift(t, &footer{
		Schema: []format.SchemaElement{
			{Name: "root"}, {Name: ColumnTime, Type: integer, ConvertedType: thrift.New(deprecated.TimestampMillis)},
			{Name: ColumnSeries, Type: integer}, {Name: ColumnValue, Type: integer},
		},
		Groups: []rowGroup{{Rows: p.rows, Chunks: []columnChunk{chunk, chunk, chunk}}},
	}))
}

func TestAFileThatExpandsEnormouslyIsRefusedInLittleMemory(t *testing.T) {
	rows, err := read(craftedPage{rows: 1, count: 1, data: make([]byte, 8)}.file(t))
	if err != nil || len(rows) != 1 {
		t.Fatalf("a harmless crafted file has %d rows: %v", len(rows), err)
	}
	billion := binary.AppendUvarint(nil, 1<<30)
	zeros, _ := compression.Encode(nil, make([]byte, 64<<20))
	for name, c := range map[string]struct {
		file []byte
		want error
	}{
		"many rows":        {craftedPage{rows: 1 << 40}.file(t), ErrTooLarge},
		"many values":      {craftedPage{rows: 1, count: 1 << 30}.file(t), ErrTooLarge},
		"a large page":     {craftedPage{rows: 1, count: 1, size: 1 << 30, codec: format.Zstd, data: zeros}.file(t), ErrTooLarge},
		"a false size":     {craftedPage{rows: 1, count: 1, size: 1 << 16, codec: format.Zstd, data: zeros}.file(t), ErrFormat},
		"a false length":   {craftedPage{rows: 1, count: 1, size: 8, codec: format.Snappy, data: billion}.file(t), ErrFormat},
		"a long run":       {craftedPage{rows: 1, count: 1, encoding: format.RLEDictionary, data: slices.Concat([]byte{0}, billion)}.file(t), ErrFormat},
		"many differences": {craftedPage{rows: 1, count: 1, encoding: format.DeltaBinaryPacked, data: slices.Concat([]byte{0x80, 1, 4}, billion, []byte{0})}.file(t), ErrFormat},
		"a long list":      {fileWith(nil, slices.Concat([]byte{0x29, 0xfc}, billion)), ErrTooLarge},
		"deep nesting":     {fileWith(nil, bytes.Repeat([]byte{0x1c}, 1<<20)), ErrFormat},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := read(c.file)
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, c.want) || allocated > 8<<20 {
			t.Errorf("%s: %v, after allocating %d bytes", name, err, allocated)
		}
	}
}
