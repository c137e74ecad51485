package devicecheck

import (
	"encoding/binary"
	"errors"
	"slices"

	"dormouse/codec/trace"
)

// Capture joins the server's exports of a device's messages into one pcapng file. A run can have more exchanges than
// the server keeps, so the messages are exported several times, and the exports overlap.
type Capture struct {
	packets []byte          // the packet blocks, oldest first
	seen    map[string]bool // the time and the bytes of each packet
	hasGap  bool
}

// These constants describe the blocks of a pcapng file, as trace.Capture writes them.
const (
	blockFrame     = 12 // a block's type, and its length at both ends
	packetBlock    = 6  // the type of an Enhanced Packet Block
	packetTimeAt   = 12
	packetLengthAt = 20
	packetDataAt   = 28
)

var errMalformedCapture = errors.New("the server's export of the messages is not a valid pcapng file")

// Add appends those packets of an export that the capture does not have yet.
func (c *Capture) Add(export []byte) error {
	if c.seen == nil {
		c.seen = map[string]bool{}
	}
	continues := len(c.seen) == 0
	var added []string
	for len(export) > 0 {
		block, identity, err := firstBlock(export)
		if err != nil {
			return err
		}
		export = export[len(block):]
		if c.seen[identity] {
			continues = true
		} else if identity != "" {
			added = append(added, identity)
			c.packets = append(c.packets, block...)
		}
	}
	for _, identity := range added { // only now, because one export may contain two identical packets
		c.seen[identity] = true
	}
	c.hasGap = c.hasGap || !continues
	return nil
}

// firstBlock returns the first block of a pcapng file. If that is a packet, identity consists of its time and bytes,
// but not its comment, which can change while the exchange goes on.
func firstBlock(file []byte) (block []byte, identity string, err error) {
	if len(file) < blockFrame {
		return nil, "", errMalformedCapture
	}
	length := uint64(binary.LittleEndian.Uint32(file[4:]))
	if length < blockFrame || length > uint64(len(file)) {
		return nil, "", errMalformedCapture
	}
	block = file[:length]
	if binary.LittleEndian.Uint32(block) != packetBlock {
		return block, "", nil
	}
	if length < packetDataAt {
		return nil, "", errMalformedCapture
	}
	end := packetDataAt + uint64(binary.LittleEndian.Uint32(block[packetLengthAt:]))
	if end > length {
		return nil, "", errMalformedCapture
	}
	return block, string(block[packetTimeAt:end]), nil
}

// HasGap reports whether an export had no packet in common with the earlier ones, so that packets may be missing.
func (c *Capture) HasGap() bool { return c.hasGap }

// File returns the pcapng file for the device with the given endpoint name. It is valid even without a packet.
func (c *Capture) File(endpoint string) []byte {
	return slices.Concat(trace.Capture(endpoint, nil), c.packets)
}
