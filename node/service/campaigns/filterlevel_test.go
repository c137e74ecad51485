package campaigns_test

import (
	"errors"
	"fmt"
	"testing"

	"dormouse/codec/format"
	"dormouse/node/service/campaigns/rollout"
)

// Nodes of release 0.6.0 do not know these terms.
func TestNewFilterTermsWaitForTheUpgrade(t *testing.T) {
	for _, term := range []string{"-endpoint:south", "-refused:bootstrap_closed"} {
		scenario(t, func(w *world) {
			w.Env.Level = func() format.Level { return format.Seventh }
			w.meters("north", 2)
			w.draft(`"targets":{"filter":"*"}`, "")
			campaigns := w.jobs.Campaigns()
			create := func(members string) func() error {
				p, err := rollout.ParsePlan(fmt.Appendf(nil, "{"+members+",%s}", term, read))
				w.ok(err)
				return func() error { _, err := campaigns.Create(w.Context(), somebody, p, noKey); return err }
			}
			uses := map[string]func() error{
				"targets":  create(`"targets":{"filter":%q}`),
				"requires": create(`"targets":{"filter":"*"},"requires":%q`),
				"waves":    create(`"targets":{"filter":"*"},"waves":[{"filter":%q}]`),
				"update": func() error {
					_, err := campaigns.Update(w.Context(), somebody, 1, fmt.Appendf(nil, `{"requires":%q}`, term))
					return err
				},
				"exclusion": func() error {
					_, err := campaigns.Exclude(w.Context(), somebody, 1, rollout.Exclusion{Filter: term})
					return err
				},
				"bulk operation": func() error {
					_, err := w.jobs.Create(w.Context(), w.request(fmt.Sprintf(`"filter":%q`, term), read), "ann", noKey)
					return err
				},
			}
			for name, use := range uses {
				if err := use(); !errors.Is(err, format.ErrUpgrade) {
					t.Errorf("%s in %s at level 7: %v", term, name, err)
				}
			}
			pass(0)
			w.Env.Level = func() format.Level { return format.Eighth }
			for name, use := range uses {
				if err := use(); err != nil {
					t.Errorf("%s in %s at level 8: %v", term, name, err)
				}
			}
		})
	}
}
