package usertext

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Decode returns a reader that provides the file r as UTF-8 with LF or CR LF line endings. It converts
// UTF-16 and UTF-32, and the CR line endings that Excel writes for "CSV (Macintosh)". It leaves
// legacy code pages unchanged, because the same byte means a different letter in each.
func Decode(r io.Reader) io.Reader {
	head, r := sniff(r)
	if wide := wideEncoding(head); wide != nil {
		head, r = sniff(wide.NewDecoder().Reader(r))
	}
	if at := bytes.IndexAny(head, "\r\n"); at >= 0 {
		if rest := bytes.TrimLeft(head[at:], "\r"); len(rest) > 0 && rest[0] != '\n' {
			return returnsToNewlines{r}
		}
	}
	return r
}

// sniff returns the first bytes of r, and a reader that still delivers all of r, including any read
// error.
func sniff(r io.Reader) (head []byte, all io.Reader) {
	buffered := bufio.NewReader(r)
	head, err := buffered.Peek(buffered.Size())
	if err != nil {
		return head, io.MultiReader(bytes.NewReader(head), failedReader{err})
	}
	return head, buffered
}

type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

// wideEncoding detects UTF-16 or UTF-32 from the first bytes of a file, using the byte-order mark or
// else the zero bytes in ASCII characters. It returns nil for other encodings.
func wideEncoding(head []byte) encoding.Encoding {
	if len(head) < 4 {
		return nil
	}
	switch mark := string(head[:4]); {
	case mark == "\xff\xfe\x00\x00", mark == "\x00\x00\xfe\xff":
		return utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)
	case mark[:2] == "\xff\xfe", mark[1] == 0 && mark[3] == 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case mark[:2] == "\xfe\xff", mark[0] == 0 && mark[2] == 0:
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	}
	return nil
}

type returnsToNewlines struct{ io.Reader }

func (r returnsToNewlines) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	for i, c := range b[:n] {
		if c == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}
