package ui

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
)

// confirmation is a page that asks before an action that is hard to undo. Its form posts
// do=confirm, and as "before" the time at which the page was rendered.
type confirmation struct {
	Question, Effect string
	Obstacle         string // why the action is not possible now; if set, the page has no button
	Button, Command  string
	Back             pageLink
	Count            int64 // number of affected items

	Typed  bool // the user must type Count to confirm
	Before string
}

// confirmationView returns the confirmation page, or a status 403 error if the user lacks the
// permissions.
func (v *visit) confirmationView(needs access.Permissions, section string, c confirmation) (view, error) {
	if err := v.user.Must(needs); err != nil {
		return view{}, err
	}
	c.Typed, c.Before = c.Count >= minCountToConfirm, v.clock.Now.UTC().Format(time.RFC3339Nano)
	return view{template: "confirmation", title: c.Question, section: section, data: c}, nil
}

// requireTypedCount wraps an action. If it affects many items, it runs only when the user has typed
// their number.
func requireTypedCount(do formAction) formAction {
	return func(v *visit) (string, error) {
		shown := v.PostFormValue("count")
		typed := strings.Join(strings.Fields(v.PostFormValue("typed")), "")
		if n, err := strconv.ParseInt(shown, 10, 64); err != nil || n >= minCountToConfirm && typed != shown {
			return "", &pageError{Status: http.StatusUnprocessableEntity, Message: "Nothing was changed, because the number that you typed does not match. To confirm, type " + shown + "."}
		}
		return do(v)
	}
}
