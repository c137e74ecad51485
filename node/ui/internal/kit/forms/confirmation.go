package forms

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/ui/internal/kit/jsonvalue"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// Confirmation is a page that asks before an action that is hard to undo. Its form posts
// do=confirm, and as "before" the time at which the page was rendered.
type Confirmation struct {
	Question, Effect string
	Obstacle         string // why the action is not possible now; if set, the page has no button
	Button, Command  string
	Back             web.Link
	Count            int64 // number of affected items

	Typed  bool // the user must type Count to confirm
	Before string
}

// ConfirmationView returns the confirmation page, or a status 403 error if the user lacks the
// permissions.
func ConfirmationView(v *web.Visit, needs access.Permissions, section string, c Confirmation) (web.View, error) {
	if err := v.User.Must(needs); err != nil {
		return web.View{}, err
	}
	c.Typed, c.Before = c.Count >= MinCountToConfirm, v.Clock.Now.UTC().Format(time.RFC3339Nano)
	return web.View{Template: "confirmation", Title: c.Question, Section: section, Data: c}, nil
}

// RequireTypedCount wraps an action. If it affects many items, it runs only when the user has typed
// their number.
func RequireTypedCount(do web.FormAction) web.FormAction {
	return func(v *web.Visit) (string, error) {
		shown := v.PostFormValue("count")
		typed := strings.Join(strings.Fields(v.PostFormValue("typed")), "")
		if n, err := strconv.ParseInt(shown, 10, 64); err != nil || n >= MinCountToConfirm && typed != shown {
			return "", &web.Error{
				Status: http.StatusUnprocessableEntity,
				Message: "Nothing was changed, because the number that you typed does not match. To confirm, type " +
					shown + ".",
			}
		}
		return do(v)
	}
}

// MinCountToConfirm is the number of items from which the user must type their count to
// confirm.
const MinCountToConfirm = 100

// CheckTypedCount returns an error if the form affects many devices and the user has not typed
// their number.
func CheckTypedCount(v *web.Visit) error {
	shown, err := ParseNumber(v, "count", "count")
	if err != nil || shown < MinCountToConfirm || WantsCommand(v) {
		return err
	}
	if typed, _ := ParseNumber(v, "confirm", ""); typed != shown {
		return web.InvalidInput("To confirm, type the number of devices (%s).", words.Number(shown))
	}
	return nil
}

// DigestOf returns a hash of a plan, with which a form detects that the plan has changed since its
// preview.
func DigestOf(body map[string]any) string {
	sum := sha256.Sum256([]byte(jsonvalue.Encode(body)))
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
