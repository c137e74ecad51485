package api

import (
	"strings"
	"time"
	_ "time/tzdata" // a container has no zones of its own
)

// LoadZone returns the time zone with the given IANA name, or with a fixed offset such as +05:45. It
// accepts a space instead of the plus sign, because URL query decoding turns a plus into a space. It
// returns ErrBadRequest for unknown names, and for names of the machine's local zone, which can differ
// between nodes.
func LoadZone(name string) (*time.Location, error) {
	signed := strings.Replace(name, " ", "+", 1)
	if t, err := time.Parse("-07:00", signed); err == nil {
		_, offset := t.Zone()
		return time.FixedZone(signed, offset), nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil || name == "Local" || strings.HasSuffix(name, "localtime") {
		return nil, Refuse(ErrBadRequest, "timeZone=%.64s is not a valid time zone. Specify a name or an offset, such as Asia/Tokyo, UTC or +05:45.", name)
	}
	return zone, nil
}
