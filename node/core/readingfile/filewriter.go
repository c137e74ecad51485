package readingfile

import (
	"encoding/binary"
	"io"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
	"golang.org/x/sync/errgroup"
)

// writtenRowsPerByte limits how well a row group is compressed. A smaller one is followed by zeros, which readers skip,
// so that the limits on expansion of any release accept the file.
const writtenRowsPerByte = rowsPerByte / 2

// createdBy names the writer in the form that readers parse. The version is that of the encoding, and not of the release.
const createdBy = "dormouse version 1.0.0 (build readingfile)"

// fileWriter divides rows into row groups. A goroutine encodes one group while the caller fills the next. It works only
// in memory, so an abandoned writer never touches its output again.
type fileWriter struct {
	to      io.Writer
	columns []storedColumn
	filling *group

	encoding errgroup.Group
	// The remaining fields belong to the goroutine while it runs.
	encoded  *group // nil before the first group is full
	pending  []byte // the next bytes of the file
	written  int64  // the number of bytes before those
	metadata format.FileMetaData
}

func newFileWriter(to io.Writer, columns []storedColumn) *fileWriter {
	w := &fileWriter{to: to, columns: columns, filling: groups.Get().(*group), pending: []byte(Magic)}
	w.metadata = format.FileMetaData{Version: 2, CreatedBy: createdBy, RowGroups: []format.RowGroup{}}
	w.metadata.Schema = []format.SchemaElement{{Name: "schema", NumChildren: thrift.New(int32(len(columns)))}}
	for _, c := range columns {
		w.metadata.Schema = append(w.metadata.Schema, c.element)
		w.metadata.ColumnOrders = append(w.metadata.ColumnOrders, format.ColumnOrder{Value: new(format.TypeDefinedOrder)})
	}
	return w
}

// endRow must be called after the cells of a row have been added to w.filling.
func (w *fileWriter) endRow() error {
	w.filling.rows++
	if w.filling.rows == manyRows {
		w.filling.reserve()
	}
	if !w.filling.isFull() {
		return nil
	}
	return w.endGroup()
}

// endGroup writes the previous group, and begins to encode the current one.
func (w *fileWriter) endGroup() error {
	err := w.encoding.Wait()
	switch {
	case w.encoded == nil:
		w.encoded = groups.Get().(*group)
	case err == nil:
		err = w.flush()
	}
	if err != nil {
		return err
	}
	w.filling, w.encoded = w.encoded, w.filling
	w.encoding.Go(func() error { return w.encode(w.encoded) })
	return nil
}

func (w *fileWriter) flush() error {
	_, err := w.to.Write(w.pending)
	w.written += int64(len(w.pending))
	w.pending = w.pending[:0]
	return err
}

// encode appends a group to w.pending, and empties it.
func (w *fileWriter) encode(g *group) error {
	defer g.reset()
	start := len(w.pending)
	described := format.RowGroup{NumRows: int64(g.rows), FileOffset: w.written + int64(start), Ordinal: int16(len(w.metadata.RowGroups))}
	for i := range w.columns {
		chunk, content, err := g.encoder.encode(&w.columns[i], g, w.written+int64(len(w.pending)))
		if err != nil {
			return err
		}
		w.pending = append(w.pending, content...)
		described.Columns = append(described.Columns, format.ColumnChunk{MetaData: chunk})
		described.TotalByteSize += chunk.TotalUncompressedSize
		described.TotalCompressedSize += chunk.TotalCompressedSize
	}
	padding := max(0, start+g.rows/writtenRowsPerByte-len(w.pending))
	w.pending = append(w.pending, make([]byte, padding)...)
	w.metadata.RowGroups = append(w.metadata.RowGroups, described)
	w.metadata.NumRows += described.NumRows
	return nil
}

func (w *fileWriter) close() error {
	err := w.encoding.Wait()
	if err == nil && w.filling.rows > 0 {
		err = w.encode(w.filling)
	}
	if err != nil {
		return err
	}
	groups.Put(w.filling)
	if w.encoded != nil {
		groups.Put(w.encoded)
	}
	w.filling = nil
	w.encoded = nil
	footer, err := thrift.Marshal(new(thrift.CompactProtocol), &w.metadata)
	if err != nil {
		return err
	}
	w.pending = append(w.pending, footer...)
	w.pending = binary.LittleEndian.AppendUint32(w.pending, uint32(len(footer)))
	w.pending = append(w.pending, Magic...)
	return w.flush()
}
