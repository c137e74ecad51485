package textfile

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// MaxLine is the length, in bytes of UTF-8, that a line of a [Stream] can have.
const MaxLine = 8 << 20

// usualBuffer is the size, in bytes, of a Stream's buffer until a line needs more.
const usualBuffer = 1 << 18

// LongLineError rejects a file with a line that is longer than MaxLine.
type LongLineError struct{ Line int }

func (e *LongLineError) Error() string {
	return fmt.Sprintf("line %d is longer than the limit of %d bytes", e.Line, MaxLine)
}

// Stream decodes a file like [DecodeAs], but a few lines at a time, so that the file can be larger than the memory.
type Stream struct {
	decoded        *bufio.Reader
	encoding       string
	isConverted    bool
	hasBareReturns bool
	line           int // the number of the next line
}

// NewStream returns a Stream for a file in the named encoding, which may be empty.
func NewStream(file io.Reader, name string) (*Stream, error) {
	raw := bufio.NewReader(file)
	head, err := raw.Peek(len(marks[0].bytes))
	if err != nil && err != io.EOF {
		return nil, err
	}
	from, name, err := encodingOf(head, strings.TrimSpace(name))
	if err != nil {
		return nil, err
	}
	s := &Stream{encoding: name, isConverted: from != unicode.UTF8, line: 1}
	file = raw
	if s.isConverted {
		file = from.NewDecoder().Reader(raw)
	}
	s.decoded = bufio.NewReaderSize(file, usualBuffer)
	return s, nil
}

// Next returns the next whole lines, or io.EOF. It fails with an [*Error] or a [*LongLineError] if one of these lines
// cannot be read.
func (s *Stream) Next() (string, error) {
	text, err := s.decoded.Peek(s.decoded.Size())
	if len(text) == 0 || err != nil && err != io.EOF {
		return "", err
	}
	if s.line == 1 {
		s.hasBareReturns = hasBareReturns(text)
	}
	if err == nil {
		text = text[:s.endOfLines(text)]
	}
	if len(text) == 0 && s.decoded.Size() < MaxLine {
		s.decoded = bufio.NewReaderSize(s.decoded, min(8*s.decoded.Size(), MaxLine))
		return s.Next()
	}
	if len(text) == 0 {
		return "", &LongLineError{s.line}
	}
	_, _ = s.decoded.Discard(len(text)) // cannot fail, because the bytes are in the buffer
	if s.line == 1 {
		text = bytes.TrimLeft(text, "\ufeff")
	}
	if s.hasBareReturns {
		text = replaceReturns(text)
	}
	invalid := firstInvalidLine(text, s.line, s.isConverted)
	if invalid > 0 {
		return "", &Error{Line: invalid, Encoding: s.encoding}
	}
	s.line += bytes.Count(text, []byte("\n"))
	return string(text), nil
}

// endOfLines returns the length of the complete lines at the beginning of a text that continues.
func (s *Stream) endOfLines(text []byte) int {
	if s.hasBareReturns {
		return bytes.LastIndexAny(bytes.TrimSuffix(text, []byte("\r")), "\r\n") + 1 // LF can follow the last CR
	}
	return bytes.LastIndexByte(text, '\n') + 1
}
