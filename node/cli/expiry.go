package cli

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// expiryFlag holds the text of --expires, which is nil if the flag was not given.
type expiryFlag struct{ text *string }

func (e *expiryFlag) declare(f *flagSet, counted string) {
	f.Func("expires", "send nothing after this `TIME`, which is a duration "+counted+", such as 8h, or a time such as "+
		"2027-03-01T06:00+01:00", func(text string) error {
		e.text = &text
		return nil
	})
}

// fragments returns the field that gives an operation its expiry, or nil without the flag. A duration counts from start.
func (e *expiryFlag) fragments(start time.Time) (platform.Fragments, error) {
	if e.text == nil {
		return nil, nil
	}
	at, err := api.ParseExpiry(*e.text, start, nil)
	if err != nil {
		return nil, wrong("--expires: %v", err)
	}
	return platform.Fragments{}.WithExpiry(at), nil
}
