package target

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"strconv"
)

// These constants limit the size of a packet received from a target server, in bytes. They are needed
// because the client libraries allocate whatever size a server announces, and a tenant can configure
// any server.
const (
	maxFrame    = 2 << 20  // for MQTT
	frameBuffer = 32 << 10 // for NATS, whose packets must fit into the read buffer
)

var errFrame = errors.New("the server sent a packet that is malformed or too large: check the port, and whether the server requires TLS")

// framedConn is a connection that checks the size of each incoming packet. If a packet is too large,
// Read fails before it returns any byte of that packet.
type framedConn struct {
	net.Conn
	reader *bufio.Reader
	// measure returns the size of the next packet without consuming any of its bytes.
	measure func(*bufio.Reader) (int, error)
	left    int // unread bytes of the current packet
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

// measureMQTT returns the size of the next MQTT packet without consuming it. It peeks at the fixed
// header, which consists of one byte followed by the remaining length in up to four bytes. It returns
// errFrame if the remaining length is malformed or exceeds maxFrame.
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

// measureNATS returns the size of the next NATS protocol message without consuming it, or errFrame if the
// message is malformed or too large.
//
// Most messages are a single line. MSG and HMSG, the only operations that begin with M or H, also have a
// payload, whose size is the last field of the line. For those two, measureNATS requires exact CR LF line
// endings. The NATS library is more lenient, and could otherwise disagree with measureNATS about where the
// next message starts.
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

// peekLine returns the next line of r, including its LF, without consuming it. It returns errFrame if
// the line does not fit into the buffer of r.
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
