package readingfile

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// longText is the length, in bytes, above which a text could fill the footer of a large file. The footer has the least
// and the greatest text of each column in each row group.
const longText = 128

// tailWriter passes the output of the library on until it is told to hold the rest.
type tailWriter struct {
	to   io.Writer
	held *bytes.Buffer
}

func (t *tailWriter) Write(b []byte) (int, error) {
	if t.held != nil {
		return t.held.Write(b)
	}
	return t.to.Write(b)
}

// closeWithoutLongBounds completes the file with a footer that omits the bounds of the chunks with long texts. The
// library's option SkipPageBounds is no alternative, because it writes a page index that calls every text empty.
func (w *fileWriter[T]) closeWithoutLongBounds() error {
	err := w.file.Flush()
	if err != nil {
		return err
	}
	w.out.held = new(bytes.Buffer)
	err = w.file.Close()
	if err != nil {
		return err
	}
	tail := w.out.held.Bytes()
	end := len(tail) - 4 - len(Magic)
	start := end - int(binary.LittleEndian.Uint32(tail[end:]))
	encoded, err := dropLongBounds(tail[start:end])
	if err != nil {
		return err
	}
	tail = append(tail[:start], encoded...)
	tail = binary.LittleEndian.AppendUint32(tail, uint32(len(encoded)))
	_, err = w.out.to.Write(append(tail, Magic...))
	return err
}

// dropLongBounds returns an encoded footer without the bounds that are long texts.
func dropLongBounds(encoded []byte) ([]byte, error) {
	var metadata format.FileMetaData
	err := thrift.Unmarshal(new(thrift.CompactProtocol), encoded, &metadata)
	if err != nil {
		return nil, err
	}
	for _, group := range metadata.RowGroups {
		for i := range group.Columns {
			statistics := &group.Columns[i].MetaData.Statistics
			if max(len(statistics.MinValue), len(statistics.MaxValue)) > longText {
				*statistics = format.Statistics{NullCount: statistics.NullCount}
			}
		}
	}
	return thrift.Marshal(new(thrift.CompactProtocol), &metadata)
}

// Trusted marks a file that Writer has written from stored readings. NewReader lets it expand without a limit, because
// long texts can be compressed far beyond what is accepted from a stranger. The limits on memory still apply.
type Trusted struct{ io.ReaderAt }

// allowanceOf returns the number of bytes to which a file of the given size may expand.
func allowanceOf(file io.ReaderAt, size int64) int64 {
	if _, isTrusted := file.(Trusted); isTrusted {
		return math.MaxInt64
	}
	return freeBytes + bytesPerByte*size
}
