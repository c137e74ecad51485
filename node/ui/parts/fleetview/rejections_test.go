package fleetview

import (
	"strings"
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/transport/refusals"
	"dormouse/node/view"
)

func TestNearMiss(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"devkit7", "devkit-07", true}, {"DevKit_07 ", "devkit-07", true},
		{"490154203237518", "urn:imei:490154203237518", true},
		{"devkit-07", "devkit-07", false}, {"devkit-08", "devkit-07", false}, {"m-101", "m-11", false}, {"", "-", false},
	} {
		if IsNearMiss(c.a, c.b) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

func TestEveryCauseHasWords(t *testing.T) {
	for _, cause := range search.AllCauses {
		if view.RejectionCauses[cause].Text == "" {
			t.Errorf("the overview has no words for the refusal %s", cause)
		}
	}
}

func TestPagesAdviseNoCommandAfterARejection(t *testing.T) {
	for cause := range refusals.EndedKey + 1 {
		advice := explainRejection(&api.Refusal{Cause: cause.String(), Reason: refusals.Explain(cause.String()) + " Details.", Details: "Details."})
		if !strings.HasSuffix(advice, " Details.") || strings.Contains(advice, "dormouse ") {
			t.Errorf("the advice for %s is %q", cause, advice)
		}
	}
}

func TestBootstrapServerKeepsItsOwnAdvice(t *testing.T) {
	r := &api.Refusal{Cause: refusals.WrongKey.String(), Listener: "bootstrap", Reason: "Set bootstrapPskKey."}
	if got := explainRejection(r); got != r.Reason {
		t.Errorf("the advice is %q", got)
	}
}
