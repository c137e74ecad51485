package trace

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Constants of the pcapng capture format (draft-ietf-opsawg-pcapng). Each message is written as a plain
// UDP datagram with server port 5683, even if it was sent over DTLS, so that packet analyzers decode it
// as CoAP automatically. The packet's comment describes how the real datagram differed.

const (
	blockSection   = 0x0a0d0d0a
	blockInterface = 1
	blockPacket    = 6

	linkRaw    = 101 // packets begin with an IPv4 or IPv6 header
	byteOrder  = 0x1a2b3c4d
	optEnd     = 0
	optComment = 1
	optProgram = 4 // shb_userappl
	optName    = 2 // if_name
	optFlags   = 2 // epb_flags

	inbound, outbound = 1, 2 // values of optFlags

	coapPort = 5683
)

// Capture returns a pcapng capture file of the exchanges with the named device. exchanges must be
// ordered newest first; the file lists the packets chronologically.
func Capture(name string, exchanges []Exchange) []byte {
	dst := appendBlock(nil, blockSection, func(b []byte) []byte {
		b = binary.LittleEndian.AppendUint32(b, byteOrder)
		b = binary.LittleEndian.AppendUint16(b, 1) // version 1.0
		b = binary.LittleEndian.AppendUint16(b, 0)
		b = binary.LittleEndian.AppendUint64(b, ^uint64(0)) // the section length is unspecified
		b = appendOption(b, optComment, "Messages between "+name+" and the server, decrypted and without keys. "+
			"Where the server's address is not known, it is shown as 192.0.2.1 or 2001:db8::1.")
		return appendEnd(appendOption(b, optProgram, "dormouse"))
	})
	dst = appendBlock(dst, blockInterface, func(b []byte) []byte {
		b = binary.LittleEndian.AppendUint16(b, linkRaw)
		b = binary.LittleEndian.AppendUint16(b, 0)
		b = binary.LittleEndian.AppendUint32(b, 0) // no snapshot length: packets are not truncated
		return appendEnd(appendOption(b, optName, name))
	})
	type packet struct {
		of *Exchange
		*Datagram
	}
	var packets []packet
	for i := range slices.Backward(exchanges) { // oldest first, since a response and the next request can have the same time
		for j := range exchanges[i].Said {
			packets = append(packets, packet{&exchanges[i], &exchanges[i].Said[j]})
		}
	}
	slices.SortStableFunc(packets, func(a, b packet) int { return a.At.Compare(b.At) })
	for _, p := range packets {
		dst = appendPacket(dst, p.of, p.Datagram)
	}
	return dst
}

// appendPacket appends the datagram d of the exchange x to dst as a pcapng Enhanced Packet Block.
func appendPacket(dst []byte, x *Exchange, d *Datagram) []byte {
	return appendBlock(dst, blockPacket, func(b []byte) []byte {
		packet := appendIP(nil, x, d)
		at := uint64(d.At.UnixMicro())
		b = binary.LittleEndian.AppendUint32(b, 0) // the ID of the only interface
		b = binary.LittleEndian.AppendUint32(b, uint32(at>>32))
		b = binary.LittleEndian.AppendUint32(b, uint32(at))
		b = binary.LittleEndian.AppendUint32(b, uint32(len(packet)))
		b = binary.LittleEndian.AppendUint32(b, uint32(len(packet)))
		b = pad(append(b, packet...))
		if text := comment(x); text != "" {
			b = appendOption(b, optComment, text)
		}
		direction := uint32(outbound)
		if d.Device {
			direction = inbound
		}
		b = binary.LittleEndian.AppendUint16(b, optFlags)
		b = binary.LittleEndian.AppendUint16(b, 4)
		return appendEnd(binary.LittleEndian.AppendUint32(b, direction))
	})
}

// comment returns the pcapng comment for the packets of x. It describes how the real datagrams differed
// from the captured packets, and names the operation that caused them.
func comment(x *Exchange) string {
	var texts []string
	switch {
	case x.TCP:
		texts = append(texts, "The original message was sent over "+x.protocol()+", without a message ID or acknowledgements.")
	case x.Secure:
		texts = append(texts, "The original message was sent over DTLS, using the server's DTLS port.")
	}
	if x.Bootstrap {
		texts = append(texts, "This exchange was with the bootstrap server, which uses a separate port.")
	}
	if port := x.Peer.Port(); port != devicePort(port) {
		texts = append(texts, "The device's port was "+strconv.Itoa(int(port))+".")
	}
	if x.Blanked {
		texts = append(texts, "Secrets are redacted.")
	}
	if x.Operation != 0 {
		texts = append(texts, "Operation "+x.Operation.String()+".")
	}
	return strings.Join(texts, " ")
}

// devicePort returns the device's port as written to a capture file. Packet analyzers choose the
// protocol by the lower of the two ports, so a port below 5683 is replaced by a higher one.
func devicePort(port uint16) uint16 {
	if port < coapPort {
		return port | 0x8000
	}
	return port
}

// appendBlock appends a pcapng block of the given type to dst. The callback body appends the block's content,
// and the total length is written before and after that content.
func appendBlock(dst []byte, kind uint32, body func([]byte) []byte) []byte {
	start := len(dst)
	dst = binary.LittleEndian.AppendUint32(dst, kind)
	dst = pad(body(binary.LittleEndian.AppendUint32(dst, 0)))
	length := uint32(len(dst) - start + 4)
	binary.LittleEndian.PutUint32(dst[start+4:], length)
	return binary.LittleEndian.AppendUint32(dst, length)
}

func appendOption(dst []byte, code uint16, text string) []byte {
	dst = binary.LittleEndian.AppendUint16(dst, code)
	dst = binary.LittleEndian.AppendUint16(dst, uint16(len(text)))
	return pad(append(dst, text...))
}

func appendEnd(dst []byte) []byte { return binary.LittleEndian.AppendUint32(dst, optEnd) }

// pad appends zero bytes until the length of b is a multiple of 4, the alignment that pcapng requires.
func pad(b []byte) []byte {
	for len(b)%4 != 0 {
		b = append(b, 0)
	}
	return b
}

// unknown4 and unknown6 are the placeholder addresses used in a capture file if the server's address is
// unknown.
var unknown4, unknown6 = netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")

// appendIP appends the datagram d to dst as an IPv4 or IPv6 packet with a UDP header, using the
// addresses of the exchange x.
func appendIP(dst []byte, x *Exchange, d *Datagram) []byte {
	device := x.Peer.Addr().Unmap()
	server := x.Local.Unmap()
	if !device.IsValid() {
		device = netip.IPv4Unspecified()
	}
	switch {
	case server.IsValid() && !server.IsUnspecified() && server.Is4() == device.Is4():
	case device.Is4():
		server = unknown4
	default:
		server = unknown6
	}
	from := netip.AddrPortFrom(server, coapPort)
	to := netip.AddrPortFrom(device, devicePort(x.Peer.Port()))
	if d.Device {
		from, to = to, from
	}
	source := from.Addr().AsSlice()
	target := to.Addr().AsSlice()
	length := 8 + len(d.Raw)
	start := len(dst)
	const ttl, udp = 64, 17
	if device.Is4() {
		dst = append(dst, 0x45, 0)
		dst = binary.BigEndian.AppendUint16(dst, uint16(20+length))
		dst = append(dst, 0, 0, 0, 0, ttl, udp, 0, 0)
		dst = append(append(dst, source...), target...)
		binary.BigEndian.PutUint16(dst[start+10:], ^uint16(sum(0, dst[start:])))
	} else {
		dst = append(dst, 0x60, 0, 0, 0)
		dst = binary.BigEndian.AppendUint16(dst, uint16(length))
		dst = append(dst, udp, ttl)
		dst = append(append(dst, source...), target...)
	}
	start = len(dst)
	dst = binary.BigEndian.AppendUint16(dst, from.Port())
	dst = binary.BigEndian.AppendUint16(dst, to.Port())
	dst = binary.BigEndian.AppendUint16(dst, uint16(length))
	dst = append(append(dst, 0, 0), d.Raw...)
	check := ^uint16(sum(sum(sum(uint32(length)+udp, source), target), dst[start:]))
	if check == 0 {
		check = 0xffff
	}
	binary.BigEndian.PutUint16(dst[start+6:], check)
	return dst
}

// sum adds the 16-bit words of b to total in one's complement arithmetic, as needed for the Internet
// checksum (RFC 1071).
func sum(total uint32, b []byte) uint32 {
	for i, c := range b {
		if i%2 == 0 {
			total += uint32(c) << 8
		} else {
			total += uint32(c)
		}
	}
	for total > 0xffff {
		total = total>>16 + total&0xffff
	}
	return total
}
