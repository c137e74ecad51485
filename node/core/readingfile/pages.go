package readingfile

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/format"
)

// pageFile reads the pages of a file for all columns, and keeps account of what they cost.
type pageFile struct {
	file io.ReaderAt
	size int64

	allowance int64 // the bytes that may still be read or expanded
	held      int   // the memory of the decoded pages and dictionaries

	stored, expanded []byte // buffers for one page
	zstd             *zstd.Decoder
}

func newPageFile(file io.ReaderAt, size int64) *pageFile {
	return &pageFile{file: file, size: size, allowance: allowanceOf(file, size)}
}

// pageCursor is the part of a column chunk that has not been read yet.
type pageCursor struct {
	offset, end int64
	codec       format.CompressionCodec
}

// page is a decompressed page. Its slices are valid until the next page of the file is read.
type page struct {
	isDictionary bool
	count        int // includes the nulls
	encoding     format.Encoding
	levels       []byte // run-length encoded, with 0 for a null and 1 for a value
	values       []byte
}

// cursorAt returns a cursor at the first page of a column chunk.
func (f *pageFile) cursorAt(place chunkPlace) (pageCursor, error) {
	offset := place.DataOffset
	if place.DictionaryOffset > 0 {
		offset = min(offset, place.DictionaryOffset)
	}
	if offset < 0 || place.Size < 0 || offset > f.size || place.Size > f.size-offset {
		return pageCursor{}, errDamaged
	}
	return pageCursor{offset: offset, end: offset + place.Size, codec: place.Codec}, nil
}

// spend deducts bytes from the allowance.
func (f *pageFile) spend(bytes int64) error {
	f.allowance -= bytes
	if f.allowance < 0 {
		return errExpansion
	}
	return nil
}

// hold replaces the amount of memory that *account holds.
func (f *pageFile) hold(account *int, bytes int) error {
	f.held += bytes - *account
	*account = bytes
	if f.held > maxHeldBytes {
		return tooLarge("its pages need more than %d MiB at once; write it with smaller row groups", maxHeldBytes>>20)
	}
	return f.spend(int64(bytes) / 8) // decoding takes time even if a page has few bytes
}

// next reads the page at the cursor, and advances the cursor.
func (f *pageFile) next(at *pageCursor, isOptional bool) (p page, err error) {
	header, err := f.readStored(at)
	if err != nil {
		return p, err
	}
	size := int(header.UncompressedPageSize)
	switch header.Type {
	case format.DictionaryPage:
		h := header.DictionaryPageHeader.V
		p = page{isDictionary: true, count: int(h.NumValues), encoding: format.Plain}
		p.values, err = f.expand(at.codec, f.stored, size)
	case format.DataPage:
		h := header.DataPageHeader.V
		p = page{count: int(h.NumValues), encoding: h.Encoding}
		p.values, err = f.expand(at.codec, f.stored, size)
		if err == nil && isOptional {
			p.levels, p.values, err = cutLevels(p.values, h.DefinitionLevelEncoding)
		}
	case format.DataPageV2:
		h := header.DataPageHeaderV2.V
		start := int(h.RepetitionLevelsByteLength)
		end := start + int(h.DefinitionLevelsByteLength)
		if start < 0 || end < start || end > min(len(f.stored), size) {
			return p, errDamaged
		}
		p = page{count: int(h.NumValues), encoding: h.Encoding, levels: f.stored[start:end], values: f.stored[end:]}
		if !h.IsCompressed.Valid || h.IsCompressed.V {
			p.values, err = f.expand(at.codec, p.values, size-end)
		}
	default:
		return p, errDamaged
	}
	switch {
	case p.count < 0:
		return p, errDamaged
	case p.count > maxPageValues:
		return p, tooLarge("a page has more than %d values; write it with smaller row groups", maxPageValues)
	}
	return p, err
}

// readStored returns the header of the page at the cursor, and reads the page's stored bytes into f.stored.
func (f *pageFile) readStored(at *pageCursor) (*format.PageHeader, error) {
	header, err := f.readHeader(at)
	if err != nil {
		return nil, err
	}
	size := int64(header.CompressedPageSize)
	largest := max(size, int64(header.UncompressedPageSize))
	if size < 0 || header.UncompressedPageSize < 0 || size > at.end-at.offset {
		return nil, errDamaged
	}
	if largest > maxPageBytes {
		return nil, tooLarge("a page has more than %d MiB; write it with smaller row groups", maxPageBytes>>20)
	}
	err = f.spend(largest)
	if err != nil {
		return nil, err
	}
	f.stored, err = readAt(f.file, f.stored, at.offset, size)
	if err != nil {
		return nil, err
	}
	at.offset += size
	if header.CRC != 0 && uint32(header.CRC) != crc32.ChecksumIEEE(f.stored) {
		return nil, errDamaged
	}
	return header, nil
}

// readHeader reads the header at the cursor. The file does not state its size, so a usual size is tried first.
func (f *pageFile) readHeader(at *pageCursor) (header *format.PageHeader, err error) {
	for _, window := range []int64{1 << 10, 64 << 10, maxHeaderBytes} {
		err = f.spend(window)
		if err != nil {
			return nil, err
		}
		f.stored, err = readAt(f.file, f.stored, at.offset, min(window, at.end-at.offset))
		if err != nil {
			return nil, err
		}
		header = &format.PageHeader{}
		var size int
		size, err = decodeThrift(f.stored, header)
		if err == nil {
			at.offset += int64(size)
			break
		}
	}
	return header, err
}

// cutLevels separates the levels from the values in a data page of version 1.
func cutLevels(data []byte, encoding format.Encoding) (levels, values []byte, err error) {
	if encoding != format.RLE || len(data) < 4 {
		return nil, nil, errDamaged
	}
	size := int64(binary.LittleEndian.Uint32(data))
	data = data[4:]
	if size > int64(len(data)) {
		return nil, nil, errDamaged
	}
	return data[:size], data[size:], nil
}

// expand decompresses data that must expand to exactly size bytes, and never produces more than that.
func (f *pageFile) expand(codec format.CompressionCodec, data []byte, size int) (expanded []byte, err error) {
	if size == 0 {
		return nil, nil
	}
	if cap(f.expanded) < size {
		f.expanded = make([]byte, size)
	}
	to := f.expanded[:size:size]
	switch codec {
	case format.Uncompressed:
		expanded = data
	case format.Snappy:
		expanded, err = expandSnappy(to, data)
	case format.Gzip:
		expanded, err = expandGzip(to, data)
	case format.Zstd:
		expanded, err = f.expandZstd(to, data)
	default:
		return nil, unreadable("it is compressed with %s; use Snappy, Zstandard or gzip", codec)
	}
	if err != nil || len(expanded) != size {
		return nil, errDamaged
	}
	return expanded, nil
}

func expandSnappy(to, data []byte) ([]byte, error) {
	size, err := snappy.DecodedLen(data)
	if err != nil || size != len(to) {
		return nil, errDamaged
	}
	return snappy.Decode(to, data)
}

func expandGzip(to, data []byte) ([]byte, error) {
	from, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	_, err = io.ReadFull(from, to)
	return to, err
}

func (f *pageFile) expandZstd(to, data []byte) (expanded []byte, err error) {
	if f.zstd == nil {
		// Such a decoder starts no goroutine, so it does not have to be closed.
		f.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true))
		if err != nil {
			return nil, err
		}
	}
	return f.zstd.DecodeAll(data, to[:0])
}

// checkCount fails if the encoded values say that there are more of them than the page's header does.
func (p *page) checkCount() error {
	switch p.encoding {
	case format.Plain, format.ByteStreamSplit:
		return nil
	case olderDictionary, format.RLEDictionary:
		if len(p.values) == 0 {
			return nil
		}
		return checkRuns(p.values[1:], uint64(p.values[0]), p.count)
	case format.DeltaBinaryPacked, format.DeltaLengthByteArray:
		// The count follows the size of a block and the number of its parts.
		from := bytes.NewReader(p.values)
		var count uint64
		for range 3 {
			count, _ = binary.ReadUvarint(from) // the decoder rejects a malformed number
		}
		if count > uint64(p.count) {
			return errDamaged
		}
		return nil
	}
	return unreadable("it uses the encoding %s; write it in version 1 of the format", p.encoding)
}

// checkRuns fails if run-length encoded numbers of the given width in bits are more than count, apart from padding.
func checkRuns(data []byte, width uint64, count int) error {
	const padding = 1024 // writers fill up their last block of bit-packed numbers
	left := uint64(count) + padding
	for len(data) > 0 {
		header, n := binary.Uvarint(data)
		length := header >> 1
		if n <= 0 || length > left {
			return errDamaged
		}
		size := (width + 7) / 8
		if header&1 == 1 || length == 0 { // groups of eight bit-packed numbers
			size = length * width
			length *= 8
		}
		if length > left || size > uint64(len(data)-n) {
			return errDamaged
		}
		left -= length
		data = data[n+int(size):]
	}
	return nil
}

// olderDictionary is the encoding PLAIN_DICTIONARY. Parquet has deprecated it, but other programs still write it.
const olderDictionary format.Encoding = 2
