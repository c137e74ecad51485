package remote

import (
	"encoding/binary"
	"time"

	"dormouse/codec/wire"
)

// A recent moment travels to another node as its age, because the two nodes' clocks may differ. The age omits the time
// that the call takes, which is long if the receiver is stalled. The receiver estimates that time from the sender's
// clock, up to maxTransit, so a wrong clock causes an error of at most maxTransit.
const (
	maxMomentAge = time.Hour // an older moment is sent with this age
	maxTransit   = 3 * time.Second
)

// appendMoment appends the age of t in milliseconds(varint) and the present time in Unix microseconds(8).
func appendMoment(dst []byte, t time.Time) []byte {
	now := time.Now()
	age := min(max(now.Sub(t), 0), maxMomentAge)
	dst = binary.AppendUvarint(dst, uint64(age.Milliseconds()))
	return binary.BigEndian.AppendUint64(dst, uint64(now.UnixMicro()))
}

// parseMoment reads what appendMoment wrote, and returns the moment on this node's clock.
func parseMoment(f *wire.Fields) time.Time {
	now := time.Now()
	age := time.Duration(min(f.Uvarint(), uint64(maxMomentAge.Milliseconds()))) * time.Millisecond
	transit := min(max(now.Sub(time.UnixMicro(int64(f.Uint64()))), 0), maxTransit)
	return now.Add(-age - transit)
}
