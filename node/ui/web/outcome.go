package web

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"os"
	"strings"

	"dormouse/internal/util/human"
	"dormouse/node/ui/web/words"
)

// A form that has succeeded redirects the browser. A cookie carries the outcome to the next page, which shows it once.
// A reload or a shared link therefore never repeats the message.

const (
	outcomeCookie = "dormouse-outcome" // filters.js writes it too
	// outcomeLifetime is how long the browser may take to follow the redirect, in seconds.
	outcomeLifetime = 60
	// maxOutcomeRunes keeps the cookie within the size that browsers accept.
	maxOutcomeRunes = 240
	// maxOutcomeBytes does the same for a message that offers to undo its action. A longer offer is left out.
	maxOutcomeBytes = 3800
	// generalOutcome is the message of an action that has no message of its own.
	generalOutcome = "Your change has been made."
)

// Outcome is what a form tells the page that follows it.
type Outcome struct {
	Message string // says in complete sentences what has happened to what
	Rows    string // identifies the rows that a list keeps in place, in a form that only the list knows
	Undo    Undo
}

// Undo is a form that reverses an action. The zero value means that the action cannot be reversed.
type Undo struct {
	Address string
	Fields  url.Values
}

// UndoBy returns the form that posts the action do to the current page, with pairs of field and value.
func (v *Visit) UndoBy(do string, pairs ...string) Undo {
	fields := NonEmptyQuery(pairs...)
	fields.Set("do", do)
	return Undo{v.URL.RequestURI(), fields}
}

// Undoable returns an action whose message offers to reverse it with the action do of the same page. That action gets the
// named fields of the posted form.
func Undoable(action FormAction, do string, fields ...string) FormAction {
	return func(v *Visit) (string, error) {
		next, err := action(v)
		v.Outcome.Undo = v.UndoBy(do)
		for _, name := range fields {
			v.Outcome.Undo.Fields[name] = v.PostForm[name]
		}
		return next, err
	}
}

// Outcomes holds the messages of actions, by the pattern of their page and by their name. In a message, $name stands for
// a part of the page's address, or else for a field of the form, and $subject stands for Visit.Subject. An empty message
// means that the next page shows the outcome itself.
type Outcomes map[string]map[string]string

// messageFor returns the message for the form that a visit has posted.
func (all Outcomes) messageFor(v *Visit) string {
	message, isListed := all[strings.TrimPrefix(v.Pattern, Root)][v.PostFormValue("do")]
	if !isListed {
		return generalOutcome
	}
	return os.Expand(message, func(name string) string {
		if name == "subject" {
			return words.ClipForSentence(v.Subject)
		}
		return cmp.Or(v.PathValue(name), v.FormText(name))
	})
}

// Redirect ends a form that has succeeded, and passes v.Outcome to the page at the given address.
func (v *Visit) Redirect(w http.ResponseWriter, address string) {
	if v.Outcome.Message != "" {
		value := NonEmptyQuery("message", human.Clip(v.Outcome.Message, maxOutcomeRunes), "rows", v.Outcome.Rows)
		undo := NonEmptyQuery("undo", v.Outcome.Undo.Address, "fields", v.Outcome.Undo.Fields.Encode())
		if len(value.Encode())+len(undo.Encode()) < maxOutcomeBytes {
			maps.Copy(value, undo)
		}
		setOutcomeCookie(w, value.Encode(), outcomeLifetime)
	}
	http.Redirect(w, v.Request, address, http.StatusSeeOther)
}

func setOutcomeCookie(w http.ResponseWriter, value string, maxAge int) {
	http.SetCookie(w, &http.Cookie{Name: outcomeCookie, Value: value, Path: Root, MaxAge: maxAge, SameSite: http.SameSiteLaxMode})
}

// receivedOutcome returns the outcome of the form that has led to a request, or the zero value.
func receivedOutcome(r *http.Request) Outcome {
	cookie, err := r.Cookie(outcomeCookie)
	if err != nil || r.Method != http.MethodGet || IsBackgroundLoad(r) {
		return Outcome{}
	}
	values, _ := url.ParseQuery(cookie.Value) // a damaged cookie has no message
	fields, _ := url.ParseQuery(values.Get("fields"))
	return Outcome{values.Get("message"), values.Get("rows"), Undo{LocalAddress(values.Get("undo")), fields}}
}

// TakeOutcome returns the message of the form that has led to the page, or "". No later page shows that message.
func (f *Frame) TakeOutcome() string {
	if f.visit == nil || f.Posted {
		return ""
	}
	f.hasOutcome = f.visit.Outcome.Message != ""
	return f.visit.Outcome.Message
}

// Undo returns the form that reverses the action of TakeOutcome.
func (f *Frame) Undo() Undo { return f.visit.Outcome.Undo }
