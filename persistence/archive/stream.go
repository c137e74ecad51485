package archive

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"dormouse/persistence/seal"
)

// Writer writes a backup as a tar stream.
type Writer struct {
	tar  *tar.Writer
	time time.Time
}

// NewWriter starts writing a backup as a tar stream to the given writer. The argument at is used as the
// modification time of all tar entries.
func NewWriter(to io.Writer, at time.Time) (*Writer, error) {
	w := &Writer{tar.NewWriter(to), at.Truncate(time.Second)}
	return w, w.Mark()
}

// Mark writes the marker entry with which every backup stream begins. It can be written again as a
// keep-alive, so that the client and any proxies see activity while there is no chunk to send.
func (w *Writer) Mark() error { return w.entry(markerName, []byte(markerText)) }

// Progress says how far a backup has come, in uncompressed bytes of records.
type Progress struct {
	Total  int64 `json:"total"`  // an estimate that is at least Done, or 0 if there is none yet
	Done   int64 `json:"done"`   // the sum of Read and Reused
	Read   int64 `json:"read"`   // from the stores of the nodes
	Reused int64 `json:"reused"` // known to be unchanged, and therefore not read
}

// progressRecord is the PAX record that carries a Progress. Other readers of tar files ignore it.
const progressRecord = "comment"

// Report is like Mark, and also tells the reader how far the backup has come.
func (w *Writer) Report(p Progress) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return w.write(markerName, strings.NewReader(markerText), map[string]string{progressRecord: string(text)})
}

func (w *Writer) entry(name string, content []byte) error {
	return w.write(name, bytes.NewReader(content), nil)
}

type entryContent interface {
	io.WriterTo
	Size() int64
}

func (w *Writer) write(name string, content entryContent, records map[string]string) error {
	h := tar.Header{Name: name, Size: content.Size(), Mode: 0o600, ModTime: w.time, PAXRecords: records}
	if err := w.tar.WriteHeader(&h); err != nil {
		return err
	}
	_, err := content.WriteTo(w.tar)
	return err
}

// Chunk adds a chunk, as returned by Pack, to the stream.
func (w *Writer) Chunk(id ID, packed []byte) error { return w.entry(id.path(), packed) }

// Finish ends the stream with the manifest.
func (w *Writer) Finish(ring *seal.Ring, m *Manifest, s Secrets) error {
	if err := m.encode(ring, s); err != nil {
		return err
	}
	if err := w.write(m.Name(), m, nil); err != nil {
		return err
	}
	return w.tar.Close()
}

// Fail ends the stream with an entry that tells the reader why the backup failed.
func (w *Writer) Fail(reason string) error { return w.entry(failureName, []byte(reason)) }

// stream reads the tar stream that a Writer produced.
type stream struct {
	tar      *tar.Reader
	progress func(Progress)
}

// openStream starts reading a backup stream, and checks that it begins with a valid marker entry.
func openStream(from io.Reader) (stream, error) {
	s := stream{tar.NewReader(from), func(Progress) {}}
	if h, err := s.tar.Next(); err != nil || h.Name != markerName {
		return s, ErrNoBackup
	}
	text, err := s.content()
	if err != nil {
		return s, err
	}
	return s, checkMarker(text)
}

func checkMarker(text []byte) error {
	if string(text) == markerText {
		return nil
	}
	var version int
	if _, err := fmt.Sscanf(string(text), "dormouse backup, format %d\n", &version); err == nil && version > 1 {
		return fmt.Errorf("%w: it has format version %d", ErrVersion, version)
	}
	return fmt.Errorf("%w: %s cannot be read", ErrDamaged, markerName)
}

// content returns the content of the current tar entry, up to maxPart bytes.
func (s stream) content() ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(s.tar, maxPart))
	return text, explain(err)
}

// walk reads the stream up to the manifest and returns the manifest. It calls chunk for each chunk
// entry, with the reader positioned at the start of the chunk's content.
func (s stream) walk(chunk func(id ID, size int64) error) (*Manifest, error) {
	for {
		h, err := s.tar.Next()
		if err != nil {
			return nil, explain(err)
		}
		if id, ok := chunkAt(h.Name); ok && h.Size <= maxPart {
			if err := chunk(id, h.Size); err != nil {
				return nil, err
			}
			continue
		}
		if isManifest(h.Name) {
			m, err := ReadManifest(h.Name, s.tar)
			return m, explain(err)
		}
		text, err := s.content()
		switch {
		case err != nil:
			return nil, err
		case h.Name == markerName:
			if p := new(Progress); json.Unmarshal([]byte(h.PAXRecords[progressRecord]), p) == nil {
				s.progress(*p)
			}
		case h.Name == failureName:
			return nil, fmt.Errorf("%w: the node reported the error %.500q", ErrIncomplete, text)
		default:
			return nil, fmt.Errorf("%w: it has the unknown entry %.100q", ErrDamaged, h.Name)
		}
	}
}

// explain translates an error of the tar reader into ErrIncomplete or ErrDamaged, and returns other
// errors unchanged.
func explain(err error) error {
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: it is truncated", ErrIncomplete)
	case errors.Is(err, tar.ErrHeader):
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// Received describes a backup stream that was received completely.
type Received struct {
	*Manifest
	Bytes int64 // total size of the chunks in the stream

	Progress Progress // the last report, or zero if the stream had none
}

// Receiver is the destination of a backup stream.
type Receiver struct {
	// Has reports whether the destination had a chunk before, or has got it through Keep.
	Has func(ID) bool
	// Keep stores a chunk whose checksum has been verified. It may retain the slice.
	Keep func(ID, []byte) error
	// Progress gets the stream's reports, and until the first report the size of the received chunks. It may be nil.
	Progress func(Progress)
}

// Receive reads a backup stream, and verifies that the destination then has all chunks of the manifest.
func (to Receiver) Receive(from io.Reader) (r Received, err error) {
	s, err := openStream(from)
	if err != nil {
		return r, err
	}
	s.progress = func(p Progress) {
		r.Progress = p
		if to.Progress != nil {
			to.Progress(p)
		}
	}
	r.Manifest, err = s.walk(func(id ID, size int64) error {
		packed := make([]byte, size)
		if _, err := io.ReadFull(s.tar, packed); err != nil {
			return explain(err)
		}
		if _, err := checkChunk(id, packed); err != nil {
			return err
		}
		r.Bytes += size
		if to.Progress != nil && r.Progress == (Progress{}) { // the stream has no reports
			to.Progress(Progress{Done: r.Bytes, Read: r.Bytes})
		}
		return to.Keep(id, packed)
	})
	if err != nil {
		return r, err
	}
	for _, id := range r.Chunks() {
		if !to.Has(id) {
			return r, missing(id)
		}
	}
	_, err = io.Copy(io.Discard, from) // consume the padding blocks at the end of the tar file
	return r, explain(err)
}

func missing(id ID) error { return fmt.Errorf("%w: %s is missing", ErrIncomplete, id.path()) }

// Copy forwards the stream of a full backup to a writer, and verifies the stream while copying it.
func Copy(to io.Writer, from io.Reader) (Received, error) { return CopyWithProgress(to, from, nil) }

// CopyWithProgress is like Copy, and passes the stream's reports to a function, which may be nil.
func CopyWithProgress(to io.Writer, from io.Reader, report func(Progress)) (Received, error) {
	var seen IDSet
	tee := &tee{from: from, to: to}
	r, err := Receiver{Has: seen.Has, Progress: report, Keep: func(id ID, _ []byte) error {
		seen.Add(id)
		return nil
	}}.Receive(tee)
	if tee.err != nil {
		return r, tee.err
	}
	return r, err
}

// tee is like io.TeeReader, but records the write error separately. This keeps a full disk from being
// reported as a damaged stream.
type tee struct {
	from io.Reader
	to   io.Writer
	err  error
}

func (t *tee) Read(p []byte) (int, error) {
	if t.err != nil {
		return 0, t.err
	}
	n, err := t.from.Read(p)
	_, t.err = t.to.Write(p[:n])
	return n, err
}
