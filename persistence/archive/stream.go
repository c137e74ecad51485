package archive

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"time"

	"dormouse/persistence/seal"
)

// Writer writes a backup as a tar stream.
type Writer struct {
	tar  *tar.Writer
	time time.Time
}

// NewWriter begins a stream whose entries have the given time.
func NewWriter(to io.Writer, at time.Time) (*Writer, error) {
	w := &Writer{tar.NewWriter(to), at.Truncate(time.Second)}
	return w, w.Mark()
}

// Mark writes the entry that begins a stream. Written again, it shows the client and its
// proxies that the node is at work while no chunk is due.
func (w *Writer) Mark() error { return w.entry(markerName, []byte(markerText)) }

func (w *Writer) entry(name string, content []byte) error {
	h := tar.Header{Name: name, Size: int64(len(content)), Mode: 0o600, ModTime: w.time}
	if err := w.tar.WriteHeader(&h); err != nil {
		return err
	}
	_, err := w.tar.Write(content)
	return err
}

// Chunk adds what Pack made.
func (w *Writer) Chunk(id ID, packed []byte) error { return w.entry(id.path(), packed) }

// Finish ends the stream with the manifest.
func (w *Writer) Finish(ring *seal.Ring, m *Manifest, s Secrets) error {
	text, err := m.encode(ring, s)
	if err != nil {
		return err
	}
	if err := w.entry(m.Name(), text); err != nil {
		return err
	}
	return w.tar.Close()
}

// Fail ends the stream with the reason why it is no backup.
func (w *Writer) Fail(reason string) error { return w.entry(failureName, []byte(reason)) }

// stream reads what a Writer wrote.
type stream struct{ tar *tar.Reader }

// openStream reads the marker.
func openStream(from io.Reader) (stream, error) {
	s := stream{tar.NewReader(from)}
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
		return fmt.Errorf("%w: its format is %d", ErrVersion, version)
	}
	return fmt.Errorf("%w: %s cannot be read", ErrDamaged, markerName)
}

// content reads the present entry.
func (s stream) content() ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(s.tar, maxPart))
	return text, explain(err)
}

// walk calls chunk at the beginning of each chunk's content, and returns the manifest.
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
		text, err := s.content()
		switch {
		case err != nil:
			return nil, err
		case h.Name == markerName:
			continue
		case h.Name == failureName:
			return nil, fmt.Errorf("%w: the node says %.500q", ErrIncomplete, text)
		case !isManifest(h.Name):
			return nil, fmt.Errorf("%w: it has the unknown entry %.100q", ErrDamaged, h.Name)
		}
		return parseManifest(h.Name, text)
	}
}

// explain says what an error of the tar reader means for the backup.
func explain(err error) error {
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: it is cut off before its end", ErrIncomplete)
	case errors.Is(err, tar.ErrHeader):
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// Received tells of a stream that was whole.
type Received struct {
	*Manifest
	Bytes int64 // of the chunks that it carried
}

// receive checks a stream and gives its chunks to keep. have are the chunks that the stream
// may leave out; those that come are added.
func receive(from io.Reader, have map[ID]bool, keep func(ID, []byte) error) (r Received, err error) {
	s, err := openStream(from)
	if err != nil {
		return r, err
	}
	r.Manifest, err = s.walk(func(id ID, size int64) error {
		packed, err := s.content()
		if err != nil {
			return err
		}
		if _, err := checkChunk(id, packed); err != nil {
			return err
		}
		have[id] = true
		r.Bytes += size
		return keep(id, packed)
	})
	if err != nil {
		return r, err
	}
	for _, id := range r.Chunks() {
		if !have[id] {
			return r, missing(id)
		}
	}
	_, err = io.Copy(io.Discard, from) // the blocks that end a tar file
	return r, explain(err)
}

func missing(id ID) error { return fmt.Errorf("%w: %s is missing", ErrIncomplete, id.path()) }

// Copy passes on the stream of a full backup, and checks it on the way.
func Copy(to io.Writer, from io.Reader) (Received, error) {
	tee := &tee{from: from, to: to}
	r, err := receive(tee, map[ID]bool{}, func(ID, []byte) error { return nil })
	if tee.err != nil {
		return r, tee.err
	}
	return r, err
}

// tee is an io.TeeReader that remembers the error of a write: a full disk must not be taken
// for a damaged stream.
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
