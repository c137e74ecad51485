package interop

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"time"

	"dormouse/codec/coap"
)

// This file lets the player of recordings use CoAP over TCP.

// parseFrame parses a step that is a frame. A signal contains nothing that differs between runs, so it stays in
// hexadecimal. Any other frame must encode to the recorded bytes again.
func parseFrame(s step) (step, error) {
	recorded, err := hex.DecodeString(s.text)
	if err != nil {
		return step{}, err
	}
	frame, err := coap.ParseFrame(recorded)
	if err != nil || frame.Code.IsSignal() {
		return s, err
	}
	if s.coap, err = messageOf(frame); err != nil {
		return step{}, err
	}
	again, err := s.coap.AppendFrame(nil)
	if err != nil || !bytes.Equal(again, recorded) {
		return step{}, fmt.Errorf("%x would be sent as %x (%v)", recorded, again, err)
	}
	return s, nil
}

// messageOf returns the message in a frame. Frames have no type and no message ID, so all get the same ones.
func messageOf(frame coap.Frame) (*coap.Message, error) {
	var m coap.Message
	if err := coap.Parse(frame.AppendDatagram(nil, coap.Confirmable, 0), &m); err != nil {
		return nil, err
	}
	return m.Clone(), nil
}

// connect closes the client's TCP connection, if it has one, and opens a new one.
func (p *player) connect() error {
	if p.stream != nil {
		p.stream.Close()
	}
	stream, err := net.Dial("tcp", p.tcp.String())
	if err != nil {
		return err
	}
	p.t.Cleanup(func() { stream.Close() })
	p.stream = stream
	return nil
}

func (p *player) sendFrame(m *coap.Message) error {
	frame, err := m.AppendFrame(nil)
	if err == nil {
		_, err = p.stream.Write(p.readdress(frame))
	}
	return err
}

func (p *player) sendSignal(recorded string) error {
	frame, err := hex.DecodeString(recorded)
	if err == nil {
		_, err = p.stream.Write(frame)
	}
	return err
}

func (p *player) expectSignal(recorded string) error {
	frame, err := p.receiveFrame()
	if err == nil && hex.EncodeToString(frame) != recorded {
		err = fmt.Errorf("the node sends %x", frame)
	}
	return err
}

// receiveMessage returns the node's next message. Over TCP, a node must never repeat a message, so none is skipped.
func (p *player) receiveMessage() (*coap.Message, error) {
	data, err := p.receiveFrame()
	if err != nil {
		return nil, err
	}
	frame, err := coap.ParseFrame(data)
	if err != nil {
		return nil, err
	}
	if frame.Code.IsSignal() {
		return nil, fmt.Errorf("the node sends the signal %s %q", frame.Code, frame.Body)
	}
	return messageOf(frame)
}

// receiveFrame reads exactly one frame from the connection.
func (p *player) receiveFrame() (frame []byte, err error) {
	readUpTo := func(length int) error {
		start := len(frame)
		frame = append(frame, make([]byte, length-start)...)
		_, err := io.ReadFull(p.stream, frame[start:])
		return err
	}
	if err := p.stream.SetReadDeadline(time.Now().Add(silence)); err != nil {
		return nil, err
	}
	if err := readUpTo(1); err != nil {
		return nil, err
	}
	if err := readUpTo(coap.FramePrefixLen(frame[0])); err != nil {
		return nil, err
	}
	length, err := coap.FrameLen(frame)
	if err == nil {
		err = readUpTo(int(length))
	}
	return frame, err
}
