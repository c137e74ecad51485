package cli

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

// A node's selection has 3 devices at the preview, and 53 afterwards.
func TestAHazardousRequestIsBoundToTheCountThatWasShown(t *testing.T) {
	doubt := []platform.Effect{{Code: "doubt", Message: "The filter is doubtful."}}
	for name, c := range map[string]struct {
		effects   []platform.Effect
		confirmed []string
		questions []string
	}{
		"no effect":          {nil, nil, []string{"plan-53"}},
		"an open effect":     {doubt, nil, []string{"plan-3", "plan-53"}},
		"a confirmed effect": {doubt, []string{"doubt"}, []string{"plan-53"}},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Header.Get(platform.PreviewHeader) != "":
				json.NewEncoder(w).Encode(platform.Plan{Token: "plan-3", Summary: "This selects 3 devices.", Effects: c.effects})
			case slices.Contains(r.Header.Values(platform.ConfirmHeader), "plan-3"):
				w.WriteHeader(http.StatusConflict)
				w.Write(platform.Encode(platform.Fault{Plan: &platform.Plan{Token: "plan-53", IsChanged: true, Effects: c.effects}}))
			default:
				t.Errorf("%s: the request lacks the token", name)
			}
		}))
		var told strings.Builder
		var questions []string
		inv := &invocation{yes: true}
		inv.Err = &told
		inv.api = &nodeAPI{base: node.URL, token: "token", confirmed: c.confirmed, askUser: func(plan *platform.Plan) bool {
			questions = append(questions, plan.Token)
			told.WriteString(plan.Summary)
			return !plan.IsChanged
		}}
		err := inv.announce("execute /3/0/5", pendingForSelection, http.MethodPost, "/run", nil)
		if err != nil || !strings.Contains(told.String(), "Factory Reset") || !strings.Contains(told.String(), "3 devices") {
			t.Errorf("%s: the announcement is %q, with %v", name, told.String(), err)
		}
		err = inv.ask(http.MethodPost, "/run", nil, nil)
		if !errors.Is(err, errNotConfirmed) || statusOf(err) != http.StatusConflict || strings.Contains(err.Error(), "plan-") {
			t.Errorf("%s: declining gives %v", name, err)
		}
		if !slices.Equal(questions, c.questions) {
			t.Errorf("%s: the questions are about %q, want %q", name, questions, c.questions)
		}
		node.Close()
	}
}
