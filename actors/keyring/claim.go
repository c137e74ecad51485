package keyring

import (
	"errors"
	"fmt"
	"time"

	"dormouse/codec/wire"
)

// ReserveFor is how long a reservation holds: far longer than a change may wait
// in an inbox and for its commit. Only a crash lets one run out.
const ReserveFor = 10 * time.Minute

var (
	// ErrTaken says that the identity is another endpoint's.
	ErrTaken = errors.New("the identity belongs to another endpoint")
	// ErrReserved says that another endpoint is about to get it, or was when a
	// node crashed: it may be free later.
	ErrReserved = errors.New("the identity is reserved for another endpoint")
	// ErrRecord says that bytes are no claim.
	ErrRecord = errors.New("malformed record")
)

// Claim is the stored record (wire.ClassClaim).
type Claim struct {
	Identity string    // not text of necessity
	Endpoint string    // name
	Until    time.Time // zero: confirmed
}

// IsZero reports that nobody has the identity.
func (c *Claim) IsZero() bool { return *c == Claim{} }

// Confirmed reports that the claim outlasts whoever made it.
func (c *Claim) Confirmed() bool { return c.Until.IsZero() }

// Live reports a reservation that has not run out: its endpoint may get the
// identity at any moment.
func (c *Claim) Live(now time.Time) bool { return !c.Confirmed() && now.Before(c.Until) }

const version = 1

// Append appends the stored form (docs/formats/credentials.md).
func (c *Claim) Append(dst []byte) []byte {
	return wire.AppendTime(wire.AppendText(wire.AppendText(append(dst, version), c.Identity), c.Endpoint), c.Until)
}

// ParseClaim reads what Append wrote. ErrRecord is wrapped.
func ParseClaim(b []byte) (c Claim, err error) {
	f := wire.NewFields(b)
	v := f.Byte()
	c.Identity, c.Endpoint, c.Until = f.Text(), f.Text(), f.Time()
	if err := f.Err(); err != nil || v != version {
		return Claim{}, fmt.Errorf("%w: cannot decode a record of version %d", ErrRecord, v)
	}
	return c, nil
}
