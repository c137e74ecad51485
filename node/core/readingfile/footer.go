package readingfile

import (
	"bytes"
	"encoding/binary"
	"io"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// Magic is the text with which every Parquet file begins and ends.
const Magic = "PAR1"

// footer has the parts of a file's metadata that the reader needs. The library's type needs ten times the memory.
type footer struct {
	Schema []format.SchemaElement `thrift:"2,required"`
	Groups []rowGroup             `thrift:"4,required"`
	Notes  []footerNote           `thrift:"5,optional"`
}

// footerNote is an entry that the writing program has added to the metadata.
type footerNote struct {
	Key string `thrift:"1,required"`
}

type rowGroup struct {
	Chunks []columnChunk `thrift:"1,required"`
	Rows   int64         `thrift:"3,required"`
}

type columnChunk struct {
	Place chunkPlace `thrift:"3,required"`
}

// chunkPlace says where and how the pages of one column of one row group are stored.
type chunkPlace struct {
	Codec            format.CompressionCodec `thrift:"4,required"`
	ExpandedSize     int64                   `thrift:"6,required"`
	Size             int64                   `thrift:"7,required"`
	DataOffset       int64                   `thrift:"9,required"`
	DictionaryOffset int64                   `thrift:"11,optional"`
}

// readFooter returns the footer of a file. Its Schema has one element for each chunk of a row group.
func readFooter(file io.ReaderAt, size int64) (*footer, error) {
	const tailSize = int64(4 + len(Magic))
	if size < tailSize {
		return nil, errDamaged
	}
	tail, err := readAt(file, nil, size-tailSize, tailSize)
	if err != nil {
		return nil, err
	}
	length := int64(binary.LittleEndian.Uint32(tail))
	if !bytes.HasSuffix(tail, []byte(Magic)) || length > size-tailSize {
		return nil, errDamaged
	}
	if length > maxFooterBytes {
		return nil, tooLarge("its footer has more than %d MiB", maxFooterBytes>>20)
	}
	encoded, err := readAt(file, nil, size-tailSize-length, length)
	if err != nil {
		return nil, err
	}
	f := &footer{}
	_, err = decodeThrift(encoded, f)
	if err != nil {
		return nil, err
	}
	if len(f.Schema) == 0 {
		return nil, errDamaged
	}
	f.Schema = leavesOf(f.Schema[1:]) // the first element is the root
	return f, nil
}

// leavesOf returns one element for each chunk. A column of lists or structures can have several chunks. The first of them
// gets the column's own element, and the others get a nested element without a name.
func leavesOf(schema []format.SchemaElement) []format.SchemaElement {
	leaves := schema[:0]
	var column format.SchemaElement
	missing := int64(0) // the elements of the column that are still to come
	for _, element := range schema {
		if missing == 0 {
			column = element
			missing = 1
		}
		missing += int64(max(element.NumChildren.V, 0)) - 1
		if element.NumChildren.V <= 0 {
			leaves = append(leaves, column)
			column.Name = ""
		}
	}
	return leaves
}

// isNested reports whether a column holds lists or structures.
func isNested(element *format.SchemaElement) bool {
	return element.NumChildren.V != 0 || element.RepetitionType.V == format.Repeated
}

// countRows returns the number of rows, unless that is out of proportion to the size of the file.
func (f *footer) countRows(size int64) (rows int64, err error) {
	for _, group := range f.Groups {
		if group.Rows < 0 || len(group.Chunks) != len(f.Schema) {
			return 0, errDamaged
		}
		if group.Rows > freeRows+rowsPerByte*size-rows {
			return 0, tooLarge("it has more than %d rows for each of its bytes", rowsPerByte)
		}
		rows += group.Rows
	}
	return rows, nil
}

// readAt reads size bytes at an offset. It reuses buffer if that is large enough.
func readAt(file io.ReaderAt, buffer []byte, offset, size int64) ([]byte, error) {
	if int64(cap(buffer)) < size {
		buffer = make([]byte, size)
	}
	buffer = buffer[:size]
	n, err := file.ReadAt(buffer, offset)
	switch {
	case n == len(buffer):
		return buffer, nil
	case err == io.EOF:
		return nil, errDamaged
	}
	return nil, err
}

// decodeThrift decodes the structure at the start of encoded into target, and returns its size.
func decodeThrift(encoded []byte, target any) (size int, err error) {
	var protocol thrift.CompactProtocol
	check := thriftCheck{from: protocol.NewReaderFromBytes(encoded)}
	err = check.value(thrift.STRUCT, 0)
	if check.items > maxListItems {
		return 0, tooLarge("its metadata has more than %d entries", maxListItems)
	}
	if err != nil {
		return 0, errDamaged
	}
	from := protocol.NewReaderFromBytes(encoded)
	err = thrift.NewDecoder(from).Decode(target)
	if err != nil {
		return 0, errDamaged
	}
	return from.BytesRead(), nil
}

// thriftCheck walks an encoded structure without allocating, and fails if decoding it would need much memory or stack.
type thriftCheck struct {
	from  thrift.Reader
	items int64
}

func (c *thriftCheck) value(t thrift.Type, depth int) (err error) {
	if depth > maxNesting {
		return errDamaged
	}
	switch t {
	case thrift.TRUE, thrift.FALSE, thrift.I8:
		_, err = c.from.ReadInt8()
	case thrift.I16, thrift.I32, thrift.I64:
		_, err = c.from.ReadInt64()
	case thrift.DOUBLE:
		_, err = c.from.ReadFloat64()
	case thrift.BINARY:
		_, err = c.from.ReadBytes()
	case thrift.LIST:
		err = c.list(depth)
	case thrift.STRUCT:
		err = c.fields(depth)
	default: // Parquet uses no other type
		err = errDamaged
	}
	return err
}

func (c *thriftCheck) list(depth int) error {
	list, err := c.from.ReadList()
	c.items += int64(list.Size)
	if c.items > maxListItems {
		return ErrTooLarge
	}
	for i := int32(0); i < list.Size && err == nil; i++ {
		err = c.value(list.Type, depth+1)
	}
	return err
}

func (c *thriftCheck) fields(depth int) error {
	for {
		field, err := c.from.ReadField()
		if err != nil || field.Type == thrift.STOP {
			return err
		}
		if field.Type == thrift.TRUE || field.Type == thrift.FALSE {
			continue // the type is the value
		}
		err = c.value(field.Type, depth+1)
		if err != nil {
			return err
		}
	}
}
