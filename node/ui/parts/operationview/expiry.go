package operationview

import (
	"time"

	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/ui/web"
)

// TypedExpiry reads the form field "expires", in which a duration counts from start. It returns the zero time if the
// field is empty.
func TypedExpiry(v *web.Visit, start time.Time) (time.Time, error) {
	typed := v.FormText("expires")
	if typed == "" {
		return time.Time{}, nil
	}
	at, err := api.ParseExpiry(typed, start, web.ZoneOf(v.Clock))
	if err != nil {
		return at, web.InvalidField("expires", "The expiry %v.", err)
	}
	return at, nil
}

// HasExpired reports whether the operation has failed because it was unfinished at its expiry.
func (o *Operation) HasExpired() bool { return msgcode.Code(o.FailureCode) == msgcode.Expired }
