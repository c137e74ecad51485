package traffic

import (
	"encoding/binary"
	"math"
	"time"

	"dormouse/codec/wire"
)

// Counter names one of the Counts. The numbers are stored.
type Counter uint8

// The counters of a device. Over TCP, each CoAP message counts as a datagram.
const (
	BytesFromDevice Counter = iota
	BytesToDevice
	DatagramsFromDevice
	DatagramsToDevice
	Handshakes
	Registers
	Retransmissions // in both directions

	numCounters
)

// Counts holds a number for each Counter.
type Counts [numCounters]uint64

// Add adds other to c.
func (c *Counts) Add(other *Counts) {
	for i, n := range other {
		c[i] += n
	}
}

// AddReceived counts one datagram from the device.
func (c *Counts) AddReceived(bytes int) {
	c[DatagramsFromDevice]++
	c[BytesFromDevice] += uint64(bytes)
}

// AddSent counts one datagram to the device.
func (c *Counts) AddSent(bytes int) {
	c[DatagramsToDevice]++
	c[BytesToDevice] += uint64(bytes)
}

// Append appends a byte with one bit for each count that is not 0, followed by those counts.
func (c *Counts) Append(dst []byte) []byte {
	head := len(dst)
	dst = append(dst, 0)
	for i, n := range c {
		if n != 0 {
			dst[head] |= 1 << i
			dst = binary.AppendUvarint(dst, n)
		}
	}
	return dst
}

// ParseCounts reads what Counts.Append has written. It makes f fail if the bytes are malformed.
func ParseCounts(f *wire.Fields) (c Counts) {
	present := f.Byte()
	if present>>numCounters != 0 {
		f.Fail()
	}
	for i := range c {
		if present&(1<<i) != 0 {
			c[i] = f.Uvarint()
		}
	}
	return c
}

// Month is a calendar month in UTC. January 1970 is 1, and 0 means that nothing has been counted.
type Month uint16

// MonthOf returns the month that contains t.
func MonthOf(t time.Time) Month {
	year, month, _ := t.UTC().Date()
	return Month(min(max((year-1970)*12+int(month), 1), math.MaxUint16))
}

// String returns the month in the form 2027-01.
func (m Month) String() string {
	return time.Date(1970, time.Month(m), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
}

// Usage is what is stored about the traffic of one device.
type Usage struct {
	This, Last Counts // of Month, and of the month before it
	Month      Month
	// RecordOverhead is the number of bytes that TLS adds to each message of the device's last connection.
	RecordOverhead uint8
}

// Advance makes the given month the current one.
func (u *Usage) Advance(now Month) {
	switch passed := int(now) - int(u.Month); {
	case passed == -1: // the clocks of two nodes differ at the end of a month
		return
	case passed == 1:
		u.Last = u.This
		u.This = Counts{}
	case passed > 1:
		u.Last = Counts{}
		u.This = Counts{}
	}
	u.Month = now
}

// Add adds counts to the current month. After a clock that was ahead has been corrected, that can be the earlier of
// the two stored months.
func (u *Usage) Add(now Month, counts *Counts) {
	u.Advance(now)
	if now == u.Month {
		u.This.Add(counts)
	} else {
		u.Last.Add(counts)
	}
}

// In returns the counts of a month, which are zero unless it is one of the two stored months.
func (u *Usage) In(m Month) Counts {
	switch m {
	case u.Month:
		return u.This
	case u.Month - 1:
		return u.Last
	}
	return Counts{}
}

// Append appends the stored form (docs/formats/endpoint.md).
func (u *Usage) Append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(u.Month))
	dst = append(dst, u.RecordOverhead)
	dst = u.This.Append(dst)
	return u.Last.Append(dst)
}

// Parse reads what Append has written. It makes f fail if the bytes are malformed.
func (u *Usage) Parse(f *wire.Fields) {
	u.Month = Month(f.Uint16())
	u.RecordOverhead = f.Byte()
	u.This = ParseCounts(f)
	u.Last = ParseCounts(f)
}

// Handshake is what the node of a DTLS or TLS handshake has counted before the device was identified.
type Handshake struct {
	Counts         Counts
	RecordOverhead uint8 // as in Usage
}
