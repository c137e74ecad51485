package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/ops/clock"
	"dormouse/persistence/archive"
)

func init() { registerWithoutTenant(declareClock) }

func declareClock(p *people) command {
	return command{
		Use: "clock", Short: "show and confirm the time by which old data is deleted", Topic: cmdtree.Cluster,
		Long: "A node deletes old data by its maintenance time, which follows a jump of the clock only gradually.",
		Verbs: []command{
			{Use: "show", Short: "show the node's clock and its maintenance time",
				Run: func() error { return requestClock(p, http.MethodGet, clock.Path, nil) }},
			{Use: "confirm DATE", Short: "confirm that the node's clock is right",
				Long: "DATE is today's date in the form YYYY-MM-DD. Take it from a calendar, and not from the node's machine. If it agrees " +
					"with the node's clock, all nodes adopt that clock's time, and permanently delete the data that has expired by then.",
				Run: func() error {
					return requestClock(p, http.MethodPost, clock.ConfirmPath, clock.Confirmation{Time: p.arguments[0]})
				}},
		},
	}
}

// requestClock sends a request whose response is the state of the node's clock, and prints that state.
func requestClock(p *people, method, path string, body any) error {
	var s clock.Status
	if err := p.ask(method, path, body, &s); err != nil {
		return err
	}
	err := p.printResult(s, func() error {
		_, err := fmt.Fprintf(p.Out, "Clock:            %s\nMaintenance time: %s\n", s.Time.Format(time.RFC3339), s.MaintenanceTime.Format(time.RFC3339))
		return err
	})
	if !s.Trusted {
		expected := time.Unix(s.Time.Unix()-s.DifferenceSeconds, 0).UTC()
		_ = p.say("The node expected its clock to show %s. If the clock is wrong, correct it. If it is right, run: %s",
			expected.Format(time.RFC3339), p.hint("clock confirm", "DATE"))
	}
	return err
}

// warnOfClockAhead reports whether the backup that the node has just made may contain data that is dated in the future, and warns if so.
func (inv *invocation) warnOfClockAhead(node *nodeAPI, saved *archive.Manifest) bool {
	if time.Until(saved.Time) > clock.Gross {
		_ = inv.say("Warning: this machine's clock shows %s, so the backup is dated in the future. Until its date, restore it with "+
			"--drop-sessions. --keep removes none of the older backups for now. Correct the clock, or run: %s",
			time.Now().Format(time.DateOnly), inv.hint("clock confirm", "DATE"))
		return true
	}
	var shown clock.Status
	body, err := node.do(http.MethodGet, clock.Path, nil)
	if err != nil || json.Unmarshal(body, &shown) != nil || shown.DifferenceSeconds <= int64(clock.Gross/time.Second) {
		return false
	}
	_ = inv.say("Warning: the node's clock shows %s, but the node expected %s. If the clock is wrong, this backup contains wrongly "+
		"dated data, so --keep removes none of the older backups for now. Correct the clock, or run: %s",
		shown.Time.Format(time.DateOnly), shown.MaintenanceTime.Format(time.DateOnly), inv.hint("clock confirm", "DATE"))
	return true
}
