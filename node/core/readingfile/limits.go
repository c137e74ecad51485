package readingfile

import (
	"errors"
	"fmt"
	"io"
	"math"
)

// These limits bound the memory and the time that a file can cost its reader.
const (
	maxFooterBytes = 16 << 20
	maxHeaderBytes = 8 << 20 // of a page; a header from release 0.7.0 has whole texts as statistics
	maxListItems   = 1 << 20 // in all lists of the footer together
	maxNesting     = 16      // of the footer's structures
	maxPageBytes   = 32 << 20
	maxPageValues  = 2 << 20
	// maxHeldBytes limits the decoded pages and dictionaries of all columns together.
	maxHeldBytes = 128 << 20

	// A file may have freeRows rows and expand to freeBytes, plus an allowance for each of its bytes. The allowances
	// are above what Writer achieves for rows that are all the same (see writtenRowsPerByte).
	freeRows     = 1 << 20
	rowsPerByte  = 64
	freeBytes    = 64 << 20
	bytesPerByte = 2500
)

var (
	// ErrFormat is wrapped by the errors for a file that is damaged, is not a Parquet file of readings, or uses a part
	// of Parquet that the reader does not support.
	ErrFormat = errors.New("the Parquet file cannot be read")
	// ErrTooLarge is wrapped by the errors for a file that exceeds a limit.
	ErrTooLarge = errors.New("the Parquet file expands too much")

	errDamaged   = unreadable("it is damaged or incomplete")
	errExpansion = tooLarge("its content is more than %d times as large as the file", bytesPerByte)
)

func unreadable(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrFormat, fmt.Sprintf(format, args...))
}

func tooLarge(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrTooLarge, fmt.Sprintf(format, args...))
}

// catchDamage turns a panic into errDamaged. The library's decoders index their input without checking its length.
// It must be deferred.
func catchDamage(err *error) {
	cause := recover()
	if cause != nil {
		*err = errDamaged
	}
}

// Trusted marks a file that Writer has written from stored readings. NewReader lets it expand without a limit, because
// long texts can be compressed far beyond what is accepted from a stranger. The limits on memory still apply.
type Trusted struct{ io.ReaderAt }

// allowanceOf returns the number of bytes to which a file of the given size may expand.
func allowanceOf(file io.ReaderAt, size int64) int64 {
	if _, isTrusted := file.(Trusted); isTrusted {
		return math.MaxInt64
	}
	return freeBytes + bytesPerByte*size
}
