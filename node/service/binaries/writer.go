package binaries

import "errors"

// ErrTooLong says that a stream is longer than its Writer takes.
var ErrTooLong = errors.New("the file is too large")

// Writer cuts a stream into parts and has them committed one after the other: while
// one is on its way no more of the stream is read. It is used by one goroutine.
type Writer struct {
	Most int64 // bytes that it takes
	// Commit makes one part durable. It must not keep the bytes.
	Commit func(number uint32, part []byte) error

	part   []byte
	number uint32
	length int64
	err    error // of Commit or ErrTooLong: nothing is taken any more
}

// Write takes the next bytes of the stream.
func (w *Writer) Write(b []byte) (n int, err error) {
	if w.length+int64(len(b)) > w.Most && w.err == nil {
		w.err = ErrTooLong
	}
	for len(b) > 0 && w.err == nil {
		if w.part == nil {
			w.part = make([]byte, 0, PartSize)
		}
		k := min(len(b), PartSize-len(w.part))
		w.part, b, n = append(w.part, b[:k]...), b[k:], n+k
		w.length += int64(k)
		if len(w.part) == PartSize {
			w.flush()
		}
	}
	return n, w.err
}

func (w *Writer) flush() {
	if len(w.part) > 0 && w.err == nil {
		w.err = w.Commit(w.number, w.part)
		w.number, w.part = w.number+1, w.part[:0]
	}
}

// Close commits the last part, and says how many bytes there are.
func (w *Writer) Close() (length int64, err error) {
	w.flush()
	return w.length, w.err
}
