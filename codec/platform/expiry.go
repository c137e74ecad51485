package platform

import "time"

// ExpiresAtFragment is the field of an operation with the time after which the server sends nothing of it.
const ExpiresAtFragment = "dormouse_ExpiresAt"

// ExpiresAt returns the expiry among an operation's fragments, or the zero time if there is none. An error wraps ErrShape.
func (f Fragments) ExpiresAt() (time.Time, error) {
	raw := f.Get(ExpiresAtFragment)
	if raw == nil || isNull(raw) {
		return time.Time{}, nil
	}
	r := reader{fragments: f}
	text := r.text(ExpiresAtFragment)
	at, err := ParseTime(text)
	if err != nil || !HasOffset(text) || at.IsZero() {
		return time.Time{}, wrongShape("%s must be a time with an offset, such as \"2027-03-01T06:00:00+01:00\"", Field(ExpiresAtFragment))
	}
	return at, nil
}

// ExpiresAt returns the expiry of the bulk operation's operations, or the zero time.
func (b *BulkOperation) ExpiresAt() time.Time { return PrototypeExpiry(b.Prototype) }

// PrototypeExpiry returns the expiry in the stored prototype of a bulk operation, or the zero time if there is none.
func PrototypeExpiry(prototype []byte) time.Time {
	fields, _ := ParseFragments(prototype) // it was validated when the bulk operation was created
	at, _ := fields.ExpiresAt()
	return at
}

// HasOffset reports whether a time that ParseTime accepts means the same instant in every time zone.
func HasOffset(text string) bool {
	inUTC, _ := ParseTime(text)
	elsewhere, _ := ParseTimeIn(text, time.FixedZone("", 3600))
	return inUTC.Equal(elsewhere)
}

// WithExpiry returns the fragments with the given expiry. The zero time changes nothing.
func (f Fragments) WithExpiry(at time.Time) Fragments {
	if at.IsZero() {
		return f
	}
	raw, _ := Timestamp{at}.MarshalJSON() // it never fails
	return f.With(ExpiresAtFragment, raw)
}
