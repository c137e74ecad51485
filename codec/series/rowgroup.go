package series

import "dormouse/codec/wire"

// MaxGroup is the largest number of rows in a row group. A row group is one record that holds several rows with the
// same time and consecutive sequence numbers, under the key of the first row.
const MaxGroup = 64

// AppendGroup appends the stored encoding of a row group to dst: the byte 4, and then each row preceded by its length.
func AppendGroup(dst []byte, points []Point) []byte {
	dst = append(dst, rowGroup)
	var buffer [64]byte
	for i := range points {
		dst = appendBytes(dst, points[i].Row.Append(buffer[:0]))
	}
	return dst
}

// SplitRows appends the encoded rows of a stored record to dst. The record is a single row or a row group. The row at
// index i has the sequence number of the record's key plus i. A malformed group yields a row that ParseRow rejects.
func SplitRows(dst [][]byte, record []byte) [][]byte {
	if len(record) < 2 || record[0] != rowGroup {
		return append(dst, record)
	}
	for f := wire.NewFields(record[1:]); f.Len() > 0; {
		row := f.Bytes()
		if f.CutOff() {
			return append(dst, nil)
		}
		dst = append(dst, row)
	}
	return dst
}

// CountRows returns the number of rows in a stored record.
func CountRows(record []byte) int {
	var few [16][]byte
	return len(SplitRows(few[:0], record))
}
