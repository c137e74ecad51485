package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestConsentCoversOnlyItsOwnEffect(t *testing.T) {
	effects := []platform.Effect{{Code: "a", Message: "A happens."}, {Code: "b", Message: "B happens."}}
	for confirmed, want := range map[string]string{"": "a b", "a": "b", "b": "a", "c": "a b", "b a": ""} {
		err := Consent(strings.Fields(confirmed)).Require(effects...)
		var open []string
		for _, effect := range UnconfirmedEffects(err) {
			open = append(open, effect.Code)
		}
		if !slices.Equal(open, strings.Fields(want)) || (err == nil) != (want == "") {
			t.Errorf("with %q confirmed, %v remain (%v), want %q", confirmed, open, err, want)
		}
		if err == nil {
			continue
		}
		verdict, message := Judge(err)
		if verdict.Status != http.StatusConflict || !strings.Contains(message, "Dormouse-Confirm: "+strings.Join(open, ",")) {
			t.Errorf("with %q confirmed, the response is %d %q", confirmed, verdict.Status, message)
		}
	}
}
