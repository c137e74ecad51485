// Package endmark lets an HTTP client verify that a response without a Content-Length is complete, whatever the proxies
// between it and the server do with a broken connection.
//
// The client sends the request header [Header]. A server that agrees puts a random token into the response header of
// the same name, and appends [Of] that token to the body once the body is complete.
package endmark

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
)

// Header is the name of both the request header and the response header.
const Header = "Dormouse-End-Mark"

// Of returns the bytes with which a complete body ends. They begin with a zero byte, which text does not contain, so a
// reader never has to hold back the end of an event.
func Of(token string) []byte { return []byte("\x00" + token) }

// Verify makes a response's body omit the announced mark, and return io.ErrUnexpectedEOF if the mark is missing. It
// leaves a response that announces no mark unchanged.
func Verify(response *http.Response) {
	token := response.Header.Get(Header)
	if token == "" {
		return
	}
	response.Header.Del(Header)
	response.Header.Del("Content-Length") // that of a proxy includes the mark
	response.ContentLength = -1
	response.Body = &body{Closer: response.Body, from: bufio.NewReaderSize(response.Body, 32<<10+len(token)), mark: Of(token)}
}

type body struct {
	io.Closer
	from *bufio.Reader
	mark []byte
}

func (b *body) Read(p []byte) (int, error) {
	for held := 0; ; {
		_, err := b.from.Peek(held + 1)
		buffered, _ := b.from.Peek(b.from.Buffered()) // buffered bytes can always be peeked at
		held = b.possibleMark(buffered)
		switch {
		case held < len(buffered):
			return b.from.Read(p[:min(len(p), len(buffered)-held)])
		case err == io.EOF && held < len(b.mark):
			return 0, io.ErrUnexpectedEOF
		case err != nil:
			return 0, err
		}
	}
}

// possibleMark returns the number of bytes at the end of data that may be the mark or its beginning.
func (b *body) possibleMark(data []byte) int {
	tail := data[max(0, len(data)-len(b.mark)):]
	start := bytes.LastIndexByte(tail, b.mark[0])
	if start < 0 || !bytes.HasPrefix(b.mark, tail[start:]) {
		return 0
	}
	return len(tail) - start
}
