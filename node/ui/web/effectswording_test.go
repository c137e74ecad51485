package web

import (
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

func TestAPlanHasNoISOTimes(t *testing.T) {
	v := &Visit{Clock: words.Clock{Now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}}
	const before = `"2026-01-01T00:00:00Z" before `
	shown := ShowPlan(v, &platform.Plan{Effects: []platform.Effect{{Message: before + "2026-10-14T10:30:00+02:00 (Europe/Berlin): 1 event."}}})
	if got, want := shown.Paragraphs[0], before+"14 Oct 2026, 08:30: 1 event."; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAConfirmationRepeatsTheFormWithoutItsSecrets(t *testing.T) {
	form := readForms([]byte(`<form><label>Until<input type="datetime-local" name="until" value="2026-10-14T10:30"></label>
		<input name="note" value=""><input name="psk" value="00ff"><input name="url" value="x" data-secret><input type="hidden" name="id" value="7">
		<label><input type="checkbox" name="all" checked>Everything</label><label><input type="checkbox" name="none">Nothing</label>
		<select name="kind" aria-label="Kind"><option value="E" selected>Events</option></select>
		<button name="as-command" value="yes">As a command</button><button>Erase the history…</button></form>`))[0]
	v := &Visit{Request: &http.Request{PostForm: url.Values{}}}
	want := []LabelledValue{{"Until", "14 Oct 2026, 10:30"}, {"Everything", "yes"}, {"Kind", "Events"}}
	if got := form.askedFields(v); !slices.Equal(got, want) || form.pressedLabel(v.PostForm) != "Erase the history" {
		t.Errorf("got %q with the button %q", got, form.pressedLabel(v.PostForm))
	}
}
