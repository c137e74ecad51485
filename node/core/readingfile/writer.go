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
	groupText = 16 << 20
)

var compression = &zstd.Codec{Level: zstd.SpeedFastest}

// storedRow is a Row with the types that it has in the file. The times are not delta-encoded, because fastparquet reads
// wrong times from that encoding without an error.
type storedRow struct {
	Time       int64   `parquet:"time,timestamp(millisecond:utc),plain"`
	Source     string  `parquet:"source,dict"`
	DeviceName string  `parquet:"device_name,dict"`
	Series     string  `parquet:"fragment.series,dict"`
	Value      float64 `parquet:"value"`
	Unit       string  `parquet:"unit,dict"`
	Endpoint   string  `parquet:"endpoint,dict"`
	Type       string  `parquet:"type,dict"`
	DeviceTime int64   `parquet:"device_time,optional,timestamp(millisecond:utc),plain"`
	ExactValue string  `parquet:"exact_value,optional,plain"`
}

// Writer writes readings to a Parquet file, in the order in which it gets them.
type Writer struct{ file *fileWriter[storedRow] }

// NewWriter returns a Writer that writes to w. It writes nothing before a row group is full or Close is called.
func NewWriter(w io.Writer) *Writer { return &Writer{file: newFileWriter[storedRow](w)} }

// Write adds a row. The caller may reuse r afterwards.
func (w *Writer) Write(r *Row) error {
	stored := storedRow{
		Time: r.Time, Source: r.Source, DeviceName: r.DeviceName, Series: r.Series, Unit: r.Unit, Endpoint: r.Endpoint, Type: r.Type,
		DeviceTime: r.DeviceTime,
	}
	stored.Value, stored.ExactValue = splitNumber(r.Value)
	return w.file.add(stored, rowTexts{r.Source, r.DeviceName, r.Series, r.Unit, r.Endpoint, r.Type})
}

// Close completes the file, which cannot be read before that. It does not close the underlying writer.
func (w *Writer) Close() error { return w.file.close() }

// rowTexts are the texts that a row puts into dictionaries.
type rowTexts [6]string

// fileWriter writes rows of the type T in batches, and divides them into row groups. A goroutine encodes one batch
// while the caller fills the next. It works only in memory, so an abandoned writer never touches its output again.
type fileWriter[T any] struct {
	file  *parquet.GenericWriter[T]
	out   *tailWriter
	batch []T

	previous     rowTexts
	hasLongTexts bool
	rows, text   int                              // of the current row group
	longTexts    [len(rowTexts{})]map[string]bool // likewise, by column

	encoding errgroup.Group
	encoded  []T // the batch that belongs to the goroutine
}

func newFileWriter[T any](w io.Writer) *fileWriter[T] {
	out := &tailWriter{to: w}
	// Statistics would put whole texts into the header of each page. Readers use those in the footer and the page index.
	return &fileWriter[T]{out: out, file: parquet.NewGenericWriter[T](out, parquet.Compression(compression), parquet.DataPageStatistics(false))}
}

// countTexts adds the most bytes that a row adds to the dictionaries. A long text counts only once in each row group,
// because alternating texts would otherwise split the file into more groups than its footer can list.
func (w *fileWriter[T]) countTexts(texts *rowTexts) {
	for column, text := range texts {
		if text == w.previous[column] || len(text) > longText && w.longTexts[column][text] {
			continue
		}
		w.text += len(text)
		if len(text) > longText {
			if w.longTexts[column] == nil {
				w.longTexts[column] = map[string]bool{}
			}
			w.longTexts[column][text] = true
			w.hasLongTexts = true
		}
	}
	w.previous = *texts
}

// add adds a row with its texts.
func (w *fileWriter[T]) add(row T, texts rowTexts) error {
	w.batch = append(w.batch, row)
	w.rows++
	w.countTexts(&texts)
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
	clear(w.longTexts[:])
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
	if w.hasLongTexts {
		return w.closeWithoutLongBounds()
	}
	return w.file.Close()
}
