package web

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/ui/web/words"
)

// Confirmation is a page that asks the user to confirm an action that is hard to undo. Its form posts the field "do"
// with the value "confirm", and the field "before" with the time at which the page was rendered.
type Confirmation struct {
	Question, Effect string
	Warnings         []string
	Plan             *ShownPlan // if set, the page shows it, and its button accepts it
	Obstacle         string     // why the action is not possible now; if set, the page has no button
	Digest           string     // posted as the field "digest", so that the action can tell what the user has been shown
	Button, Command  string
	Back             Link
	Count            int64 // number of affected items

	Typed  bool   // the user must type Count to confirm
	Before string // when the page was rendered, in RFC 3339 format
}

// ConfirmationPage returns a page that asks with a ConfirmationView, and runs the action once the user has confirmed.
func ConfirmationPage(ask func(*Visit) (View, error), confirmed FormAction) Page {
	return Page{Show: ask, Actions: map[string]FormAction{"confirm": confirmed}}
}

// ConfirmationView returns the confirmation page, or a status 403 error if the user lacks the
// permissions. A user who is limited to device groups gets here only on a page that is declared as InScope.
func ConfirmationView(v *Visit, needs access.Permissions, section string, c Confirmation) (View, error) {
	if err := v.User.InScope().Must(needs); err != nil {
		return View{}, err
	}
	c.Effect = v.Clock.LocalTimes(c.Effect)
	c.Warnings = v.localTimes(c.Warnings)
	c.Typed = c.Count >= MinCountToConfirm
	c.Before = v.Clock.Now.UTC().Format(time.RFC3339Nano)
	return View{Template: "confirmation", Title: c.Question, Section: section, Data: c}, nil
}

// RequireTypedCount wraps the action of a confirmation page. If the action affects at least MinCountToConfirm items, it
// runs only if the user has typed the number of items.
func RequireTypedCount(do FormAction) FormAction {
	return func(v *Visit) (string, error) {
		shown := v.PostFormValue("count")
		typed := strings.Join(strings.Fields(v.PostFormValue("typed")), "")
		if n, err := strconv.ParseInt(shown, 10, 64); err != nil || n >= MinCountToConfirm && typed != shown {
			return "", NewError(http.StatusUnprocessableEntity,
				"Nothing was changed, because the number that you typed does not match. To confirm, type "+
					shown+".")
		}
		return do(v)
	}
}

// MinCountToConfirm is the smallest number of affected items for which the user must confirm an action by typing that
// number.
const MinCountToConfirm = 100

// CheckTypedCount returns an error unless the user has typed the confirmation that ConfirmInputs asks for with this
// warning. Showing the form as a curl command needs no confirmation.
func CheckTypedCount(v *Visit, warning string) error {
	shown, err := ParseNumber(v, "count")
	if err != nil || WantsCommand(v) || warning == "" && shown < MinCountToConfirm {
		return err
	}
	if typed, err := ParseNumber(v, "confirm"); err != nil || typed != shown {
		return AskForCount(warning, shown)
	}
	return nil
}

// AskForCount returns the error that asks the user to type the number of devices. The warning may be empty.
func AskForCount(warning string, count int64) error {
	return InvalidInput("%s To confirm, type the number of devices (%s).",
		strings.TrimSpace("Nothing has been sent yet. "+warning), words.Number(count))
}

// DigestOf returns a hash of a request body, such as a campaign's plan. A form compares the hashes to detect that the
// user has changed the input since the preview.
func DigestOf(body any) string {
	sum := sha256.Sum256([]byte(words.EncodeJSON(body)))
	return fmt.Sprintf("%x", sum[:8])
}

// ConfirmInputs returns the fields with which a user confirms a change of many devices, and which
// CheckTypedCount reads. The user must type the number of devices if that number is large, or if there is
// a warning about hazardous commands.
func ConfirmInputs(count int64, warning string) []Input {
	list := []Input{HiddenInput("count", strconv.FormatInt(count, 10))}
	if count >= MinCountToConfirm || warning != "" {
		hint := strings.TrimSpace(warning + " Type " + words.Number(count) + " to confirm.")
		list = append(list, Input{
			Name: "confirm", Label: "Number of devices", Type: "number", Required: true, Hint: hint,
		})
	}
	return list
}
