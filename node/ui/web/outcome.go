package web

import (
	"cmp"
	"net/http"
	"net/url"
	"os"
	"strings"

	"dormouse/internal/util/human"
)

// A form that has succeeded redirects the browser. A cookie carries the outcome to the next page, which shows it once.
// A reload or a shared link therefore never repeats the message.

const (
	outcomeCookie = "dormouse-outcome" // filters.js writes it too
	// outcomeLifetime is how long the browser may take to follow the redirect, in seconds.
	outcomeLifetime = 60
	// maxOutcomeRunes keeps the cookie within the size that browsers accept.
	maxOutcomeRunes = 240
	// generalOutcome is the message of an action that has no message of its own.
	generalOutcome = "Your change has been made."
)

// Outcome is what a form tells the page that follows it.
type Outcome struct {
	Message string // says in complete sentences what has happened to what
	Rows    string // identifies the rows that a list keeps in place, in a form that only the list knows
}

// Outcomes holds the messages of actions, by the pattern of their page and by their name. In a message, $name stands for
// a part of the page's address, or else for a field of the form. An empty message means that the next page shows the
// outcome itself.
type Outcomes map[string]map[string]string

// messageFor returns the message for the form that a visit has posted.
func (all Outcomes) messageFor(v *Visit) string {
	message, isListed := all[strings.TrimPrefix(v.Pattern, Root)][v.PostFormValue("do")]
	if !isListed {
		return generalOutcome
	}
	return os.Expand(message, func(name string) string { return cmp.Or(v.PathValue(name), v.FormText(name)) })
}

// Redirect ends a form that has succeeded, and passes v.Outcome to the page at the given address.
func (v *Visit) Redirect(w http.ResponseWriter, address string) {
	if v.Outcome.Message != "" {
		value := NonEmptyQuery("message", human.Clip(v.Outcome.Message, maxOutcomeRunes), "rows", v.Outcome.Rows)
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
	return Outcome{values.Get("message"), values.Get("rows")}
}

// TakeOutcome returns the message of the form that has led to the page, or "". No later page shows that message.
func (f *Frame) TakeOutcome() string {
	if f.visit == nil || f.Posted {
		return ""
	}
	f.hasOutcome = f.visit.Outcome.Message != ""
	return f.visit.Outcome.Message
}
