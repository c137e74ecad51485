package archive

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A pack is an object that holds many chunks. It is never modified, and its name is never used again.
const (
	packsName = "packs"
	packMagic = "DMP1"
	saltSize  = 16
	tableAt   = len(packMagic) + saltSize + 4
	entrySize = len(ID{}) + 4

	minPackSize   = 2 << 20
	maxPackSize   = 8 << 20
	maxPackChunks = 512
	maxHeaderSize = int64(tableAt + maxPackChunks*entrySize + crc32.Size)
)

// table lists the chunks of a pack. Each entry is a chunk's ID, and the offset after the header at which the chunk ends.
type table []byte

func (t table) len() int    { return len(t) / entrySize }
func (t table) id(i int) ID { return ID(t[i*entrySize:]) }

// start returns the offset of the i-th chunk. For i == t.len(), this is the size of all chunks.
func (t table) start(i int) int64 {
	if i == 0 {
		return 0
	}
	return int64(binary.BigEndian.Uint32(t[i*entrySize-4:]))
}

func (t table) with(id ID, size int64) table {
	return binary.BigEndian.AppendUint32(append(t, id[:]...), uint32(t.start(t.len())+size))
}

func (t table) valid() bool {
	for i := range t.len() {
		if size := t.start(i+1) - t.start(i); size <= 0 || size > maxPart {
			return false
		}
	}
	return len(t)%entrySize == 0 && t.len() <= maxPackChunks
}

func (t table) header(salt [saltSize]byte) []byte {
	h := slices.Concat([]byte(packMagic), salt[:], binary.BigEndian.AppendUint32(nil, uint32(t.len())), t)
	return binary.BigEndian.AppendUint32(h, crc32.Checksum(h, castagnoli))
}

// parseHeader returns the table at the beginning of a pack, or nil if the header is damaged.
func parseHeader(data []byte) table {
	if len(data) < tableAt {
		return nil
	}
	count := min(binary.BigEndian.Uint32(data[tableAt-4:]), maxPackChunks)
	t := table(data[tableAt:min(tableAt+int(count)*entrySize, len(data))])
	if !t.valid() || !bytes.HasPrefix(data, t.header([saltSize]byte(data[len(packMagic):]))) {
		return nil
	}
	return slices.Clone(t)
}

// contentName returns the MD5 and the size of an object, for use in its name. A listing then reveals a truncated
// object and, through the ETag, often a modified one. The authenticity of the records does not depend on MD5.
func contentName(parts ...[]byte) string {
	sum := md5.New()
	size := 0
	for _, part := range parts {
		sum.Write(part)
		size += len(part)
	}
	return fmt.Sprintf("%x-%d", sum.Sum(nil), size)
}

func parseContentName(name string) (sum string, size int64, ok bool) {
	sum, digits, _ := strings.Cut(name, "-")
	size, err := strconv.ParseInt(digits, 10, 64)
	return sum, size, err == nil && isHexName(sum)
}

// isHexName reports whether a name consists of 32 hexadecimal digits.
func isHexName(name string) bool {
	return len(name) == 32 && strings.Trim(name, "0123456789abcdef") == ""
}

// pack describes a stored pack, or a chunk file that was copied from a backup directory.
type pack struct {
	name  string
	size  int64
	table table // nil if it is lost

	bare      bool // it is a chunk file, which has no header
	wrongSize bool
	wrongETag bool
	archived  bool
	retired   bool // a command may delete it at any time
}

// packOf describes a listed object, or returns nil if the object is not a pack.
func packOf(o Object) *pack {
	if id, ok := chunkAt(o.Name); ok && o.Size > 0 && o.Size <= maxPart {
		return &pack{name: o.Name, size: o.Size, table: table{}.with(id, o.Size), bare: true, archived: o.Archived}
	}
	sum, size, ok := parseContentName(strings.TrimPrefix(o.Name, packsName+"/"))
	if !ok {
		return nil
	}
	return &pack{name: o.Name, size: o.Size, wrongSize: size != o.Size, wrongETag: o.ETag != "" && o.ETag != sum, archived: o.Archived}
}

// reliable reports whether a backup may depend on the pack.
func (p *pack) reliable() bool { return p.table != nil && !p.wrongSize && !p.retired && !p.archived }

// extent returns where the i-th chunk begins and ends in the object.
func (p *pack) extent(i int) (from, to int64) {
	if !p.bare {
		from = int64(tableAt + len(p.table) + crc32.Size)
	}
	return from + p.table.start(i), from + p.table.start(i+1)
}

// cut returns the i-th chunk from data, which is the part of the object that begins at offset. It returns nil if the
// chunk is damaged.
func (p *pack) cut(i int, data []byte, offset int64) []byte {
	from, to := p.extent(i)
	if to-offset > int64(len(data)) {
		return nil
	}
	packed := data[from-offset : to-offset]
	if _, err := checkChunk(p.table.id(i), packed); err != nil {
		return nil
	}
	return packed
}

// intact reports whether data is the undamaged content of the pack.
func (p *pack) intact(data []byte) bool {
	for i := range p.table.len() {
		if p.cut(i, data, 0) == nil {
			return false
		}
	}
	return p.bare || !p.wrongSize && bytes.Equal(parseHeader(data), p.table)
}

func damagedObject(name string) error {
	return fmt.Errorf("%w: %s is truncated or has a wrong checksum", ErrDamaged, name)
}

// slowUpload is how long a packer may wait for its uploads before it returns to small packs. The node ends a backup
// whose client does not read for two minutes.
const slowUpload = 15 * time.Second

// packer collects chunks into packs, and uploads them in the background. The first packs are small, so that an
// interruption loses only a small part of the work.
type packer struct {
	session *session
	uploads *workers
	target  int64
	table   table
	chunks  [][]byte
}

func (s *session) newPacker(ctx context.Context) *packer {
	return &packer{session: s, uploads: newWorkers(ctx, largeRequests), target: minPackSize}
}

func (p *packer) add(id ID, packed []byte) error {
	p.table = p.table.with(id, int64(len(packed)))
	p.chunks = append(p.chunks, packed)
	if n := p.table.len(); n < maxPackChunks && p.table.start(n) < p.target {
		return nil
	}
	return p.flush()
}

func (p *packer) flush() error {
	var salt [saltSize]byte
	rand.Read(salt[:])
	t := slices.Clone(p.table)
	parts := append([][]byte{p.table.header(salt)}, p.chunks...)
	p.table = nil
	p.chunks = nil
	p.target = min(p.target+p.target/8, maxPackSize)
	began := time.Now()
	err := p.uploads.start(func(ctx context.Context) error {
		name := packsName + "/" + contentName(parts...)
		p.session.tables.put(name, t)
		return p.session.store.Put(ctx, name, contentOf(parts...))
	})
	if time.Since(began) > slowUpload {
		p.target = minPackSize
	}
	return err
}

// finish uploads the remaining chunks, and waits for all uploads.
func (p *packer) finish() error {
	if len(p.chunks) > 0 {
		_ = p.flush() // wait returns the same error
	}
	return p.uploads.wait()
}
