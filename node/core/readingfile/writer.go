package readingfile

import (
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"
	"golang.org/x/sync/errgroup"
)

// MediaType is the media type of a Parquet file.
const MediaType = "application/vnd.apache.parquet"

const (
	// batchRows is the number of rows that are passed to the library at once.
	batchRows = 4096
	// A row group stays in memory until it has groupRows rows, or until its dictionaries may hold groupText bytes.
	groupRows = 256 << 10
	groupText = 8 << 20
)

var compression = &zstd.Codec{Level: zstd.SpeedFastest}

// storedRow is a Row with the types that it has in the file.
type storedRow struct {
	Time       int64   `parquet:"time,timestamp(millisecond:utc),delta"`
	Source     string  `parquet:"source,dict"`
	DeviceName string  `parquet:"device_name,dict"`
	Series     string  `parquet:"fragment.series,dict"`
	Value      float64 `parquet:"value"`
	Unit       string  `parquet:"unit,dict"`
	Endpoint   string  `parquet:"endpoint,dict"`
	Type       string  `parquet:"type,dict"`
	DeviceTime int64   `parquet:"device_time,optional,timestamp(millisecond:utc),delta"`
	ExactValue string  `parquet:"exact_value,optional,plain"`
}

// Writer writes readings to a Parquet file, in the order in which it gets them.
type Writer struct {
	file     *fileWriter[storedRow]
	previous Row
}

// NewWriter returns a Writer that writes to w. It writes nothing before a row group is full or Close is called.
func NewWriter(w io.Writer) *Writer { return &Writer{file: newFileWriter[storedRow](w)} }

// Write adds a row. The caller may reuse r afterwards.
func (w *Writer) Write(r *Row) error {
	stored := storedRow{
		Time: r.Time, Source: r.Source, DeviceName: r.DeviceName, Series: r.Series, Unit: r.Unit, Endpoint: r.Endpoint, Type: r.Type,
		DeviceTime: r.DeviceTime,
	}
	stored.Value, stored.ExactValue = splitNumber(r.Value)
	text := r.newText(&w.previous)
	w.previous = *r
	return w.file.add(stored, text)
}

// Close completes the file, which cannot be read before that. It does not close the underlying writer.
func (w *Writer) Close() error { return w.file.close() }

// newText returns the most bytes that r adds to the dictionary of one column, if it follows the row previous.
func (r *Row) newText(previous *Row) int {
	size := func(text, before string) int {
		if text == before {
			return 0
		}
		return len(text)
	}
	return max(size(r.Source, previous.Source), size(r.DeviceName, previous.DeviceName), size(r.Series, previous.Series),
		size(r.Unit, previous.Unit), size(r.Endpoint, previous.Endpoint), size(r.Type, previous.Type))
}

// fileWriter writes rows of the type T in batches, and divides them into row groups. A goroutine encodes one batch
// while the caller fills the next. It works only in memory, so an abandoned writer never touches its output again.
type fileWriter[T any] struct {
	file       *parquet.GenericWriter[T]
	batch      []T
	rows, text int // of the current row group

	encoding errgroup.Group
	encoded  []T // the batch that belongs to the goroutine
}

func newFileWriter[T any](w io.Writer) *fileWriter[T] {
	return &fileWriter[T]{file: parquet.NewGenericWriter[T](w, parquet.Compression(compression))}
}

// add adds a row that may add text bytes to a dictionary.
func (w *fileWriter[T]) add(row T, text int) error {
	w.batch = append(w.batch, row)
	w.rows++
	w.text += text
	isGroupFull := w.rows == groupRows || w.text >= groupText
	if len(w.batch) < batchRows && !isGroupFull {
		return nil
	}
	err := w.writeBatch()
	if err != nil || !isGroupFull {
		return err
	}
	w.rows = 0
	w.text = 0
	err = w.encoding.Wait()
	if err != nil {
		return err
	}
	return w.file.Flush()
}

// writeBatch waits until the previous batch has been encoded, and begins to encode the current one.
func (w *fileWriter[T]) writeBatch() error {
	err := w.encoding.Wait()
	if err != nil {
		return err
	}
	w.batch, w.encoded = w.encoded[:0], w.batch
	w.encoding.Go(func() error {
		_, err := w.file.Write(w.encoded)
		return err
	})
	return nil
}

func (w *fileWriter[T]) close() error {
	err := w.writeBatch()
	if err == nil {
		err = w.encoding.Wait()
	}
	if err != nil {
		return err
	}
	return w.file.Close()
}
