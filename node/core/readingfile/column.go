package readingfile

import (
	"bytes"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/format"
)

var levelEncoding = &rle.Encoding{BitWidth: 1}

// cellBytes is an upper bound for the memory that one decoded value needs, apart from its text.
const cellBytes = 24

// decoder decodes the first count values of a page. Its result does not refer to data, and is valid until its next call.
type decoder[T any] func(e encoding.Encoding, data []byte, count int) ([]T, error)

// column reads the cells of one column. A nil column stands for one that the file lacks, and all its cells are null.
type column[T any] struct {
	file       *pageFile
	chunks     []chunkPlace // one for each row group that has not been begun
	isOptional bool
	decode     decoder[T]

	at         pageCursor
	dictionary []T

	// These fields describe the rest of the current page.
	left    int
	levels  []byte
	values  []T
	indexes []int32 // into the dictionary; a page has either values or indexes

	levelMemory                []byte
	indexMemory                []int32
	dictionaryBytes, pageBytes int
}

// newColumn returns the column with the given index in the footer's schema.
func newColumn[T any](f *footer, pages *pageFile, index int, decode decoder[T]) (*column[T], error) {
	element := &f.Schema[index]
	if isNested(element) {
		return nil, unreadable("the column %.40q holds lists or structures; write each value into a column of its own", element.Name)
	}
	c := &column[T]{file: pages, isOptional: element.RepetitionType.V == format.Optional, decode: decode}
	allowance := pages.allowance
	for _, group := range f.Groups {
		place := group.Chunks[index].Place
		if place.ExpandedSize > allowance {
			return nil, errExpansion
		}
		allowance -= max(place.ExpandedSize, 0)
		c.chunks = append(c.chunks, place)
	}
	return c, nil
}

// beginGroup moves to the next row group.
func (c *column[T]) beginGroup() (err error) {
	if c == nil {
		return nil
	}
	if c.left != 0 {
		return errDamaged
	}
	c.at, err = c.file.cursorAt(c.chunks[0])
	c.chunks = c.chunks[1:]
	c.dictionary = nil
	return err
}

// next stores the next cell in *cell. It stores the zero value for a null.
func (c *column[T]) next(cell *T) (isNull bool, err error) {
	var zero T
	*cell = zero
	if c == nil {
		return true, nil
	}
	for c.left == 0 {
		err = c.readPage()
		if err != nil {
			return true, err
		}
	}
	c.left--
	if c.isOptional {
		isNull = c.levels[0] == 0
		c.levels = c.levels[1:]
	}
	switch {
	case isNull:
	case len(c.values) > 0:
		*cell = c.values[0]
		c.values = c.values[1:]
	default:
		*cell = c.dictionary[c.indexes[0]]
		c.indexes = c.indexes[1:]
	}
	return isNull, nil
}

// readPage reads and decodes the next page, which may be the dictionary.
func (c *column[T]) readPage() (err error) {
	defer catchDamage(&err)
	c.levels, c.values, c.indexes = nil, nil, nil
	p, err := c.file.next(&c.at, c.isOptional)
	if err != nil {
		return err
	}
	account := &c.pageBytes
	if p.isDictionary {
		account = &c.dictionaryBytes
	}
	err = c.file.hold(account, len(p.values)+p.count*cellBytes)
	if err != nil {
		return err
	}
	if p.isDictionary {
		c.dictionary, err = c.decodeValues(&p, p.count)
		c.dictionary = slices.Clone(c.dictionary) // the chunk may continue with pages of values
		return err
	}
	c.indexMemory = reuse(c.indexMemory, p.count)
	present := p.count
	if c.isOptional {
		c.levelMemory, err = decodeLevels(reuse(c.levelMemory, p.count), &p)
		c.levels = c.levelMemory
		present -= bytes.Count(c.levels, []byte{0})
	}
	switch {
	case err != nil || present == 0:
	case p.encoding == olderDictionary || p.encoding == format.RLEDictionary:
		c.indexMemory, err = decodeIndexes(c.indexMemory, &p, present, len(c.dictionary))
		c.indexes = c.indexMemory
	default:
		c.values, err = c.decodeValues(&p, present)
	}
	c.left = p.count
	return err
}

func (c *column[T]) decodeValues(p *page, count int) ([]T, error) {
	err := p.checkCount()
	if err != nil {
		return nil, err
	}
	values, err := c.decode(parquet.LookupEncoding(p.encoding), p.values, count)
	if err != nil || len(values) != count {
		return nil, errDamaged
	}
	return values, nil
}

// reuse empties the memory of the previous page for one with count cells. It returns nil if that memory is much too large,
// because the limit on memory counts only the current page.
func reuse[T any](memory []T, count int) []T {
	if cap(memory) > 2*count {
		return nil
	}
	return memory[:0]
}

func decodeLevels(memory []byte, p *page) ([]byte, error) {
	err := checkRuns(p.levels, 1, p.count)
	if err != nil {
		return nil, err
	}
	levels, err := levelEncoding.DecodeLevels(memory, p.levels)
	if err != nil || len(levels) < p.count {
		return nil, errDamaged
	}
	return levels[:p.count], nil
}

func decodeIndexes(memory []int32, p *page, count, dictionarySize int) ([]int32, error) {
	err := p.checkCount()
	if err != nil {
		return nil, err
	}
	indexes, err := parquet.RLEDictionary.DecodeInt32(slices.Grow(memory, count), p.values)
	if err != nil || len(indexes) < count {
		return nil, errDamaged
	}
	for _, i := range indexes[:count] {
		if i < 0 || int(i) >= dictionarySize {
			return nil, errDamaged
		}
	}
	return indexes[:count], nil
}
