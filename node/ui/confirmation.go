package ui

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
)

// confirmation is a page that asks before something is done that cannot simply be undone.
// Its form posts do=confirm, and the time at which it was written as "before".
type confirmation struct {
	Question, Effect string
	Against          string // why it cannot be done now; there is no button then
	Button, Command  string
	Back             named
	Count            int64 // of the things that it concerns

	Typed  bool // the count must be
	Before string
}

func (v *visit) confirm(needs access.Permissions, section string, c confirmation) (view, error) {
	if !v.can(needs) {
		return view{}, &fault{Status: http.StatusForbidden, Message: "You may look, not change this. It needs the permission " + needs.String() + "."}
	}
	c.Typed, c.Before = c.Count >= confirmFrom, v.clock.Now.UTC().Format(time.RFC3339Nano)
	return view{template: "confirmation", title: c.Question, section: section, data: c}, nil
}

// afterTypedCount runs an act once the person has typed the count that the page showed.
func afterTypedCount(do act) act {
	return func(v *visit) (string, error) {
		shown := v.PostFormValue("count")
		typed := strings.Join(strings.Fields(v.PostFormValue("typed")), "")
		if n, err := strconv.ParseInt(shown, 10, 64); err != nil || n >= confirmFrom && typed != shown {
			return "", &fault{Status: http.StatusUnprocessableEntity, Message: "Nothing was changed: the number that you typed is not " + shown + "."}
		}
		return do(v)
	}
}
