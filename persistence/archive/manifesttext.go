package archive

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"dormouse/codec/ids"
	"dormouse/persistence/seal"
)

// Nearly all of a large manifest consists of chunk IDs, whose text is more than twice as large as the IDs. The text is
// therefore kept as an outline, in which the lists of chunks are empty, and is expanded only while it is written.
const (
	listStart  = `"chunks":[`
	quotedID   = 2*len(ID{}) + 2 // bytes
	maxOutline = 16 << 20        // bytes

	// digestFrom is the number of chunks from which a manifest is authenticated by its digest, because the cipher
	// needs all of its additional data in memory.
	digestFrom = 1 << 16
)

// MaxChunks is the maximum number of chunks in a backup.
const MaxChunks = 1 << 26

// envelope is the stored form of a backup's manifest. The field Manifest is not encrypted, but is protected
// against changes: it is the additional authenticated data of the ciphertext in the field Sealed.
type envelope struct {
	Manifest json.RawMessage `json:"manifest"` // an outline
	Sealed   []byte          `json:"sealed"`
	Checksum uint32          `json:"crc32c"`

	lists    [][]ID // what the outline omits
	byDigest bool
}

// storedFields are the fields of envelope.Manifest.
type storedFields struct {
	*Manifest
	ByDigest bool `json:"sealedByDigest,omitempty"`
}

// expand writes an outline with the envelope's lists of chunks.
func (e *envelope) expand(to io.Writer, outline []byte) (written int64, err error) {
	const flushFrom = 64 << 10
	var text []byte
	flush := func() error {
		n, err := to.Write(text)
		written += int64(n)
		text = text[:0]
		return err
	}
	for _, list := range e.lists {
		before, after, _ := bytes.Cut(outline, []byte(listStart))
		text = append(append(text, before...), listStart...)
		outline = after
		for i := range list {
			if i > 0 {
				text = append(text, ',')
			}
			text = appendQuoted(text, list[i])
			if len(text) >= flushFrom {
				if err := flush(); err != nil {
					return written, err
				}
			}
		}
	}
	text = append(text, outline...)
	err = flush()
	return written, err
}

func appendQuoted(dst []byte, id ID) []byte {
	return append(hex.AppendEncode(append(dst, '"'), id[:]), '"')
}

// listBytes returns how many bytes expand adds to an outline.
func (e *envelope) listBytes() (n int64) {
	for _, list := range e.lists {
		n += max(0, int64(len(list))*int64(quotedID+1)-1)
	}
	return n
}

func (e *envelope) checksum() uint32 {
	sum := crc32.New(castagnoli)
	_, _ = e.expand(sum, e.Manifest) // a hash accepts every write
	return crc32.Update(sum.Sum32(), castagnoli, e.Sealed)
}

// authenticated returns the additional data of e.Sealed.
func (e *envelope) authenticated() []byte {
	if e.byDigest {
		sum := sha256.New()
		_, _ = e.expand(sum, e.Manifest) // a hash accepts every write
		return sum.Sum([]byte("backup manifest"))
	}
	text := bytes.NewBuffer(make([]byte, 0, int64(len(e.Manifest))+e.listBytes()))
	_, _ = e.expand(text, e.Manifest) // so does a buffer
	return text.Bytes()
}

func (e *envelope) outline() []byte {
	text, _ := json.Marshal(e) // e.Manifest is valid JSON
	return text
}

// Size returns the number of bytes that WriteTo writes.
func (m *Manifest) Size() int64 { return int64(len(m.stored.outline())) + m.stored.listBytes() }

// WriteTo writes the stored form of a manifest that has been read or received.
func (m *Manifest) WriteTo(w io.Writer) (int64, error) { return m.stored.expand(w, m.stored.outline()) }

// encode creates the manifest's stored form.
func (m *Manifest) encode(ring *seal.Ring, s Secrets) (err error) {
	var e envelope
	outline := *m
	chunks := 0
	outline.Shards = slices.Clone(m.Shards)
	for i, shard := range m.Shards {
		if shard.Chunks != nil {
			e.lists = append(e.lists, shard.Chunks)
			outline.Shards[i].Chunks = []ID{}
			chunks += len(shard.Chunks)
		}
	}
	if chunks > MaxChunks {
		return fmt.Errorf("the backup has %d chunks, but the limit is %d", chunks, MaxChunks)
	}
	e.byDigest = chunks >= digestFrom
	if e.Manifest, err = json.Marshal(storedFields{&outline, e.byDigest}); err != nil {
		return err
	}
	e.Sealed = ring.Seal(nil, slices.Concat(s.Key[:], s.SealCheck), e.authenticated())
	e.Checksum = e.checksum()
	m.stored = e
	return nil
}

// ReadManifest reads the stored form of a manifest and verifies its checksum. The name is used in messages. An error
// either wraps ErrDamaged or comes from the reader.
func ReadManifest(name string, from io.Reader) (*Manifest, error) {
	m := new(Manifest)
	e := &m.stored
	outline, err := e.readLists(bufio.NewReaderSize(from, 64<<10))
	if err != nil && !errors.Is(err, errMalformed) {
		return nil, err
	}
	if err != nil || json.Unmarshal(outline, e) != nil || e.Checksum != e.checksum() {
		return nil, fmt.Errorf("%w: the manifest %s is truncated or has a wrong checksum", ErrDamaged, name)
	}
	fields := storedFields{Manifest: m}
	if json.Unmarshal(e.Manifest, &fields) != nil || len(m.Shards) < 2 || len(m.Shards) > ids.MaxShards+1 || !m.attach(e.lists) {
		return nil, fmt.Errorf("%w: the manifest %s cannot be read", ErrDamaged, name)
	}
	e.byDigest = fields.ByDigest
	return m, nil
}

// attach gives the shards of an outline their chunks. It reports whether there was one list for each empty list.
func (m *Manifest) attach(lists [][]ID) bool {
	for i, shard := range m.Shards {
		if shard.Chunks == nil || len(shard.Chunks) > 0 {
			continue
		}
		if len(lists) == 0 {
			return false
		}
		m.Shards[i].Chunks = lists[0]
		lists = lists[1:]
	}
	return len(lists) == 0
}

var errMalformed = errors.New("malformed manifest")

// readLists reads a stored manifest, keeps its lists of chunks in e.lists, and returns the remaining text.
func (e *envelope) readLists(from *bufio.Reader) (outline []byte, err error) {
	var list []ID
	for room := MaxChunks; len(outline) <= maxOutline; {
		text, err := from.ReadSlice('[')
		outline = append(outline, text...)
		switch {
		case err == io.EOF:
			return outline, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		case bytes.HasSuffix(outline, []byte(listStart)):
			if list, err = readList(from, list[:0], room); err != nil {
				return nil, err
			}
			e.lists = append(e.lists, append([]ID{}, list...))
			outline = append(outline, ']')
			room -= len(list)
		}
	}
	return nil, errMalformed
}

// readList reads up to limit IDs and the closing bracket. It accepts only the spelling that expand reproduces.
func readList(from *bufio.Reader, list []ID, limit int) ([]ID, error) {
	var spelled [quotedID]byte
	for {
		text, err := from.Peek(quotedID + 1) // the rest of the envelope is longer than this
		switch {
		case err == io.EOF:
			return nil, errMalformed
		case err != nil:
			return nil, err
		case len(list) == 0 && text[0] == ']':
			_, err = from.Discard(1)
			return list, err
		}
		var id ID
		_, err = hex.Decode(id[:], text[1:quotedID-1])
		next := text[quotedID]
		if err != nil || !bytes.HasPrefix(text, appendQuoted(spelled[:0], id)) || next != ',' && next != ']' || len(list) == limit {
			return nil, errMalformed
		}
		list = append(list, id)
		if _, err := from.Discard(len(text)); err != nil || next == ']' {
			return list, err
		}
	}
}
