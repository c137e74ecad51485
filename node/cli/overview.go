package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"dormouse/codec/series"
	"dormouse/internal/domain/search"
	"dormouse/internal/domain/triage"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/view"
)

func init() { register(declareOverview) }

func declareOverview(inv *invocation) command {
	var asJSON bool
	return command{
		Use: "overview", Short: "show which devices need attention, and the open alarms", Topic: cmdtree.Devices,
		Run: func() error { return inv.overview(asJSON) },
		Long: `The overview groups late, lost and rejected devices by what they have in common, such as a radio cell or a firmware version.
A late device has missed its expected check-in. A lost device has sent no message for longer than allowed.
The column FILTER contains a search filter that finds the devices of each group.
To list rejected devices that have never connected, use dormouse refusals.`,
		Flags: func(f *flagSet) { f.BoolVar(&asJSON, "json", false, "print the device overview from the API as JSON") },
	}
}

// stateWords maps the API names of device states to display text, where the two differ.
var stateWords = map[string]string{
	"alwaysOn": "always on", "neverSeen": "never seen", "signedOff": "signed off", "notResponding": "not responding",
}

// traitWords maps search keywords, such as "fw", to display text, such as "firmware". The overview uses it to
// show what the devices with the same problem have in common.
var traitWords = map[string]string{"cell": "radio cell", "fw": "firmware", "hw": "hardware"}

// overview prints the counts of devices, operations and alarms, and tables of problems and alarms.
func (inv *invocation) overview(asJSON bool) error {
	o, err := inv.awaitOverview()
	if err != nil {
		return err
	}
	for _, m := range o.Missing {
		_ = inv.say("The devices of %s are missing from this overview: %s", human.Count(int64(len(m.Shards)), "shard"), printable(m.Reason))
	}
	var incomplete error
	if len(o.Missing) > 0 {
		incomplete = errors.New("the overview is incomplete")
	}
	if asJSON {
		return cmp.Or(json.NewEncoder(inv.Out).Encode(o), incomplete)
	}
	var alarms api.AlarmGroups
	unread := inv.ask(http.MethodGet, api.AlarmGroupsPath, nil, &alarms)
	summary := describeDeviceCounts(&o) + describeOperationCounts(o.Operations)
	if unread == nil {
		summary += describeAlarmCounts(&alarms)
	} else if status := statusOf(unread); status == http.StatusForbidden || status == http.StatusNotFound {
		unread = inv.say("Alarms are not included in this overview: %v", unread)
	} else {
		unread = fmt.Errorf("the alarms cannot be read: %w", unread)
	}
	for _, s := range o.BlockedSchedules {
		summary += fmt.Sprintf("The schedule %s %s. %s\n", shown(s.Name), s.Effect(), printable(s.Reason))
	}
	_, err = fmt.Fprint(inv.Out, summary)
	problemsErr := inv.printProblems(o.Problems)
	alarmsErr := inv.printAlarmGroups(&alarms)
	handshakesErr := inv.printFullHandshakes(o.FullHandshakes)
	return cmp.Or(err, problemsErr, alarmsErr, handshakesErr, unread, incomplete)
}

// summaryLine formats a total with its parts, such as "Devices: 5 (3 asleep, 2 late)".
func summaryLine(label string, total int64, parts []string) string {
	if len(parts) == 0 {
		return fmt.Sprintf("%s: %d\n", label, total)
	}
	return fmt.Sprintf("%s: %d (%s)\n", label, total, strings.Join(parts, ", "))
}

func describeDeviceCounts(o *api.Overview) string {
	var parts []string
	for _, state := range search.States {
		if n := o.States[state]; n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", cmp.Or(stateWords[state], state)))
		}
	}
	return summaryLine("Devices", o.Total, parts)
}

// describeOperationCounts formats the operation counts as one line of the overview. It returns "" if c
// is nil, which means that the user may not read operations.
func describeOperationCounts(c *api.OperationCounts) string {
	if c == nil {
		return ""
	}
	var open int64
	for _, n := range c.Open {
		open += n
	}
	atLeast := ""
	if c.More {
		atLeast = "at least "
	}
	return fmt.Sprintf("Operations: %d not finished; in the last 24 hours %s%d successful and %d failed\n", open, atLeast, c.Done, c.Failed)
}

func describeAlarmCounts(alarms *api.AlarmGroups) string {
	bySeverity := map[string]int64{}
	unlisted := alarms.Total
	for _, g := range alarms.Groups {
		bySeverity[g.Severity] += g.Count
		unlisted -= g.Count
	}
	for severity, n := range alarms.Unlisted {
		bySeverity[severity] += n.Count
		unlisted -= n.Count
	}
	var parts []string
	for _, severity := range series.Severities {
		if n := bySeverity[severity]; n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", strings.ToLower(severity)))
		}
	}
	if unlisted > 0 {
		parts = append(parts, fmt.Sprint(unlisted, " of other types"))
	}
	return summaryLine("Open alarms", alarms.Total, parts)
}

func (inv *invocation) printProblems(problems []api.Problem) error {
	rows := [][]string{{"DEVICES", "PROBLEM", "IN COMMON", "PUT ASIDE BY", "FILTER"}}
	for _, g := range problems {
		kind := cmp.Or(stateWords[string(g.Kind)], string(g.Kind))
		common := cmp.Or(view.RejectionCauses[g.Cause].Title, g.Cause)
		asideBy := ""
		if g.Kind == triage.Unlisted {
			kind = "rejected, never connected"
		}
		if common == "" && g.Shared.Word != "" {
			common = cmp.Or(traitWords[g.Shared.Word], g.Shared.Word) + " " + g.Shared.Value
		}
		if g.Aside != nil {
			asideBy = g.Aside.By
		}
		rows = append(rows, []string{strconv.FormatInt(g.Count, 10), kind, orNone(common), orNone(asideBy), orNone(g.Filter)})
	}
	return inv.printSection(rows)
}

// printAlarmGroups prints a table of the ten most severe groups of open alarms, and a note if there are
// more.
func (inv *invocation) printAlarmGroups(alarms *api.AlarmGroups) error {
	const mostRows = 10
	if len(alarms.Groups) == 0 {
		return nil
	}
	left := alarms.Total
	rows := [][]string{{"ALARMS", "SEVERITY", "TYPE", "NEWEST TEXT"}}
	for _, g := range alarms.Groups[:min(len(alarms.Groups), mostRows)] {
		left -= g.Count
		rows = append(rows, []string{strconv.FormatInt(g.Count, 10), strings.ToLower(g.Severity), shown(g.Type), orNone(g.Text)})
	}
	if err := inv.printSection(rows); err != nil || left <= 0 {
		return err
	}
	return inv.say("Open alarms of other types that are not shown here: %d. To see them, run: %s", left, inv.hint("alarms list"))
}

// awaitOverview polls the fleet overview until the nodes have counted all devices. It does not sleep
// between requests, because the nodes delay each response while they are counting.
func (inv *invocation) awaitOverview() (api.Overview, error) {
	for range 200 {
		var o api.Overview
		err := inv.ask(http.MethodGet, api.OverviewPath, nil, &o)
		if err != nil || o.Counting == 0 {
			return o, err
		}
	}
	return api.Overview{}, fmt.Errorf("the overview is not ready because the nodes are still counting the devices: try again later")
}
