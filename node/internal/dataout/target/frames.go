package target

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"strconv"
)

// Limits of a packet that a server sends, in bytes. The libraries allocate whatever size a server
// announces, and a tenant may name any server.
const (
	maxFrame    = 2 << 20  // MQTT
	frameBuffer = 32 << 10 // NATS, whose packets must fit the buffer for reading
)

var errFrame = errors.New("the server sent a packet that is malformed or too large: check the port, and whether it needs TLS")

// framedConn is a connection whose Read fails before it passes on the start of too large a packet.
type framedConn struct {
	net.Conn
	reader *bufio.Reader
	// measure returns the size of the next packet, of which it consumes nothing.
	measure func(*bufio.Reader) (int, error)
	left    int // bytes of the current packet
}

func newFramedConn(conn net.Conn, measure func(*bufio.Reader) (int, error)) *framedConn {
	return &framedConn{Conn: conn, reader: bufio.NewReaderSize(conn, frameBuffer), measure: measure}
}

func (c *framedConn) Read(p []byte) (n int, err error) {
	if c.left == 0 {
		if c.left, err = c.measure(c.reader); err != nil {
			return 0, err
		}
	}
	n, err = c.reader.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

// measureMQTT reads the fixed header: a byte, and the remaining length in up to four more.
func measureMQTT(r *bufio.Reader) (int, error) {
	for size := 2; size <= 5; size++ {
		header, err := r.Peek(size)
		if err != nil {
			return 0, err
		}
		if length, n := binary.Uvarint(header[1:]); n > 0 && length <= maxFrame {
			return size + int(length), nil
		}
	}
	return 0, errFrame
}

// measureNATS reads a line. That of MSG or HMSG ends with the size of a payload, which follows it;
// no other operation begins with M or H. It insists on each CR LF, because the library is lenient
// there, and would then see the start of a packet elsewhere.
func measureNATS(r *bufio.Reader) (int, error) {
	line, err := peekLine(r)
	if err != nil {
		return 0, err
	}
	if first := line[0] | ' '; first != 'm' && first != 'h' {
		return len(line), nil
	}
	text, ended := bytes.CutSuffix(line, crlf)
	payload, err := strconv.ParseUint(string(text[bytes.LastIndexByte(text, ' ')+1:]), 10, 16)
	size := len(line) + int(payload) + len(crlf)
	if !ended || bytes.ContainsRune(text, '\r') || err != nil || size > frameBuffer {
		return 0, errFrame
	}
	packet, err := r.Peek(size)
	if err == nil && !bytes.HasSuffix(packet, crlf) {
		err = errFrame
	}
	if err != nil {
		return 0, err
	}
	return size, nil
}

var crlf = []byte("\r\n")

// peekLine returns the next line with its LF, and does not consume it.
func peekLine(r *bufio.Reader) ([]byte, error) {
	for seen := 0; seen < r.Size(); {
		if _, err := r.Peek(seen + 1); err != nil {
			return nil, err
		}
		buffered, _ := r.Peek(r.Buffered())
		if i := bytes.IndexByte(buffered[seen:], '\n'); i >= 0 {
			return buffered[:seen+i+1], nil
		}
		seen = len(buffered)
	}
	return nil, errFrame
}
