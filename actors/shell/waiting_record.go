package shell

import (
	"encoding/binary"
	"net/netip"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A datagram in the overload queue is encoded in the following format, which never leaves the process:
//
//	flags(1) destination(8) arrival(varint) [sign's class(1) key(field)] [path zone(field)] datagram(field)
//
// The lowest two bits of the flags hold the hop count.
const (
	waitingHops   = 3
	waitingSealed = 1 << (iota + 1)
	waitingLate
	waitingToken
	waitingHint
	waitingSign
	waitingPath
)

func flagIf(set bool, flag byte) byte {
	if set {
		return flag
	}
	return 0
}

// appendWaiting encodes a datagram for the overload queue, together with its destination and arrival time, and appends
// the result to dst. The destination must be a device ID or a CoAP token. The time is on the event loop's clock.
func appendWaiting(dst []byte, to Destination, d *endpoint.Datagram, arrived time.Duration) []byte {
	dst = append(dst, d.Hops&waitingHops|flagIf(d.Sealed, waitingSealed)|flagIf(d.Late, waitingLate)|
		flagIf(to.kind == toHandle, waitingToken)|flagIf(to.hint, waitingHint)|flagIf(to.signposted(), waitingSign)|flagIf(!d.Path.IsZero(), waitingPath))
	dst = binary.AppendVarint(binary.BigEndian.AppendUint64(dst, to.value), int64(arrived))
	if to.signposted() {
		dst = appendField(append(dst, byte(to.sign.Class)), to.sign.Key())
	}
	if !d.Path.IsZero() {
		dst = appendField(d.Path.Append(dst), []byte(d.Path.Peer.Addr().Zone()))
	}
	return appendField(dst, d.Raw())
}

func appendField(dst, field []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(field))), field...)
}

// parseWaiting decodes the first datagram in records, which appendWaiting encoded, and stores it in d. It
// returns the datagram's destination and the remaining records. It cannot fail, because the datagram was
// parsed before it was queued.
func parseWaiting(records []byte, d *endpoint.Datagram, epoch time.Time) (to Destination, rest []byte) {
	f := wire.NewFields(records)
	flags := f.Byte()
	to.value = f.Uint64()
	to.hint = flags&waitingHint != 0
	arrived := epoch.Add(time.Duration(f.Varint()))
	if flags&waitingToken != 0 {
		to.kind = toHandle
	}
	if flags&waitingSign != 0 {
		to.sign, _ = wire.ParseSign(wire.Class(f.Byte()), f.Bytes())
	}
	var path wire.ReturnPath
	if flags&waitingPath != 0 {
		var n int
		path, n, _ = wire.ParseReturnPath(f.Peek())
		f.Cut(n)
		path.Peer = netip.AddrPortFrom(path.Peer.Addr().WithZone(f.Text()), path.Peer.Port())
	}
	if flags&waitingSealed != 0 {
		d.TakeSealed(path, f.Bytes())
	} else {
		_ = d.Parse(path, f.Bytes())
	}
	d.Hops = flags & waitingHops
	d.Arrived = arrived
	d.Late = flags&waitingLate != 0
	if flags&waitingSign != 0 || path.IsStream() {
		d.Endpoint = ids.Endpoint(to.value)
		d.Hinted = to.hint
	}
	return to, f.Rest()
}
