package fota

import (
	"errors"
	"fmt"
	"time"

	"dormouse/codec/coap"
)

// Fetch is a download over CoAP, as a state machine. It asks for one block at a time,
// and keeps asking through an outage, as clients do that resume by offset.
type Fetch struct {
	of       *Download
	block    coap.Block
	id       uint16
	etag     string
	timeout  time.Duration
	deadline time.Time
	heard    time.Time
}

const (
	firstTimeout = 2 * time.Second
	// FetchPatience is how long a download goes on without an answer.
	FetchPatience = 3 * time.Minute
)

// NewFetch begins a download in blocks of a size; its first request is due at once.
func NewFetch(now time.Time, of *Download, blockSize int, firstID uint16) *Fetch {
	return &Fetch{of: of, block: coap.Block{SZX: coap.SZXFor(blockSize)}, id: firstID, deadline: now, heard: now}
}

// Deadline is when Tick must be called.
func (f *Fetch) Deadline() time.Time { return f.deadline }

// Tick is the request to send, or the piece that ends the download.
func (f *Fetch) Tick(now time.Time) (request []byte, failed *Piece) {
	if now.Sub(f.heard) >= FetchPatience {
		return nil, &Piece{Of: f.of, Err: errors.New("fota: the server does not respond")}
	}
	f.timeout = min(max(2*f.timeout, firstTimeout), 4*firstTimeout)
	f.deadline = now.Add(f.timeout)
	m := coap.Message{Type: coap.Confirmable, Code: coap.GET, MessageID: f.id, Token: []byte{byte(f.id >> 8), byte(f.id)}}
	m.AddPath(f.of.URL.Path)
	m.AddBlock(coap.OptBlock2, f.block)
	request, err := m.Append(nil)
	if err != nil {
		return nil, &Piece{Of: f.of, Err: err}
	}
	return request, nil
}

// Handle takes a datagram, which the piece aliases; nil: it is not the awaited answer.
// Like nRF, it takes only answers inside the ACK.
func (f *Fetch) Handle(now time.Time, datagram []byte) *Piece {
	var m coap.Message
	if coap.Parse(datagram, &m) != nil || m.Type != coap.Acknowledgement || m.MessageID != f.id || m.Code == coap.Empty {
		return nil
	}
	b, _, err := m.Block(coap.OptBlock2)
	etag, _ := m.Option(coap.OptETag)
	switch {
	case m.Code == coap.NotFound:
		err = ErrNotFound
	case m.Code != coap.Content:
		err = fmt.Errorf("fota: the server responded with %s", m.Code)
	case b.Offset() != f.block.Offset() || b.Num > 0 && string(etag) != f.etag:
		err = errors.New("fota: the received block does not continue the previous block")
	}
	f.block = coap.Block{Num: b.Num + 1, SZX: b.SZX}
	f.etag = string(etag)
	f.id++
	f.timeout = 0
	f.deadline = now
	f.heard = now
	return &Piece{Of: f.of, Bytes: m.Payload, Last: !b.More, Err: err}
}
