package access

import (
	"errors"
	"fmt"
	"time"

	"dormouse/codec/platform"
)

var (
	// ErrUnauthorized says that nobody is logged in by what came (HTTP 401). It
	// never says why.
	ErrUnauthorized = errors.New("not logged in")
	// ErrForbidden says that who is logged in may not do that (HTTP 403).
	ErrForbidden = errors.New("forbidden")
	// ErrThrottled is what every *Throttled is.
	ErrThrottled = errors.New("too many requests")
	// ErrInvalid says that a name, a field or a password is not as it must be.
	ErrInvalid = errors.New("invalid")
	// ErrRecord says that bytes are no record of this package.
	ErrRecord = errors.New("malformed record")
)

// Throttled says that nothing was looked at, for there were too many attempts or
// requests (HTTP 429).
type Throttled struct {
	After time.Duration // until the next may succeed: Retry-After
	// Locked says that failed logins are the cause, not the rate of requests.
	Locked bool
}

func (t *Throttled) Error() string {
	if t.Locked {
		return fmt.Sprintf("the login is locked after too many failed attempts, try again in %d s", t.Seconds())
	}
	return fmt.Sprintf("too many requests, try again in %d s", t.Seconds())
}

// Is makes it an ErrThrottled.
func (t *Throttled) Is(target error) bool { return target == ErrThrottled }

// Seconds is the value of Retry-After, at least 1.
func (t *Throttled) Seconds() int64 { return max(1, int64((t.After+time.Second-1)/time.Second)) }

// Forbid makes an ErrForbidden that says what was tried.
func Forbid(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrForbidden, fmt.Sprintf(format, args...))
}

func invalid(format string, args ...any) error {
	return platform.Messagef(format, args...).OfKind(ErrInvalid)
}
