package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/view"
)

// The exit statuses that are specific to `dormouse campaigns show --wait`. The command also uses the general
// exit statuses [Done], [Failed] and [Waits].
const (
	statusPaused         = 4
	statusWaitsForPerson = 5
)

// maxCampaignOutage is how long --wait keeps polling without a response from the node, which may be
// restarting.
const maxCampaignOutage = 5 * time.Minute

func (c *campaignsCommand) showFlags(f *flagSet) {
	f.BoolFunc("wait", "follow the campaign until it ends, pauses or needs an operator's approval, or until "+
		"DURATION has passed", func(text string) (err error) {
		if c.wait, err = strconv.ParseBool(text); err != nil {
			return c.limitWait(text)
		}
		return nil
	})
	c.jsonFlag(f)
}

func (c *campaignsCommand) limitWait(text string) error {
	d, err := jsonobject.ParseDuration(text)
	if err != nil {
		return wrong("%v", err)
	}
	if d == 0 {
		return wrong("%q is not a valid duration: specify a value such as 10m or 2d", text)
	}
	c.wait = true
	c.waitLimit = time.Duration(d)
	return nil
}

func (c *campaignsCommand) listFlags(f *flagSet) {
	f.StringSliceVar(&c.states, "state", nil, "list only the entries that are in one of these comma-separated `STATES`")
	f.BoolVar(&c.json, "json", false, "print each entry as a line of JSON")
}

func (c *campaignsCommand) deviceFlags(f *flagSet) {
	c.listFlags(f)
	f.StringVar(&c.wave, "wave", "", "list only the devices of wave `N`; the canary is wave 0")
	f.StringVar(&c.cause, "cause", "", "list only the devices with this `CAUSE`, as printed by dormouse campaigns show")
	f.BoolVar(&c.csv, "csv", false, "print all columns as CSV")
}

// show prints a campaign. With --wait, it first follows the campaign's progress, and the returned error
// sets the exit status according to the campaign's state.
func (c *campaignsCommand) show() error {
	if len(c.arguments) > 1 && !c.wait {
		return wrong("the DURATION argument can be used only with --wait")
	} else if len(c.arguments) > 1 {
		if err := c.limitWait(c.arguments[1]); err != nil {
			return err
		}
	}
	got, err := c.get()
	if err == nil && c.wait {
		got, err = c.follow(got)
	}
	switch {
	case err != nil:
		return err
	case c.json:
		err = c.printJSON(got.raw, nil)
	default:
		err = c.printCampaign(&got.Campaign)
	}
	if status := waitStatus(&got.Campaign); err == nil && c.wait && status != Done {
		return ending(status)
	}
	return err
}

// waitStatus returns the exit status that `dormouse campaigns show --wait` reports for a campaign in
// its current state.
func waitStatus(c *rollout.Campaign) int {
	switch {
	case c.State == rollout.Paused:
		return statusPaused
	case c.State == rollout.Draft, c.State == rollout.Running && c.WaitsForPerson:
		return statusWaitsForPerson
	case c.State != rollout.Ended:
		return Waits
	case c.Outcome != rollout.Completed || c.Counts.Failed+c.Counts.Silent > 0:
		return Failed
	}
	return Done
}

// follow polls a campaign every second until it ends, pauses or needs manual action, or until the wait
// limit expires. It prints a line whenever the state or the counts change, and returns the latest
// campaign.
func (c *campaignsCommand) follow(got receivedCampaign) (receivedCampaign, error) {
	began := time.Now()
	answered := time.Now()
	said := ""
	for waitStatus(&got.Campaign) == Waits {
		if line := fmt.Sprintf("%s, %s", got.State, describeCounts(&got.Counts)); line != said {
			said = line
			_ = c.say("%s %s", time.Now().Format(time.TimeOnly), line) // keep waiting even if printing fails
		}
		left := cmp.Or(c.waitLimit, 1<<62) - time.Since(began)
		if left <= 0 {
			break
		}
		time.Sleep(min(time.Second, left))
		switch next, err := c.get(); {
		case err == nil:
			got = next
			answered = time.Now()
		case !isTransient(err) || time.Since(answered) > maxCampaignOutage:
			return got, err
		}
	}
	return got, nil
}

// isTransient reports whether a request failed because the node is unreachable or busy, so that a retry
// may succeed.
func isTransient(err error) bool {
	failed, isAPIError := errors.AsType[apiError](err)
	return isAPIError && (failed.status == 0 || failed.status == http.StatusTooManyRequests || failed.status >= http.StatusBadGateway)
}

// describeCounts formats a campaign's total number of devices, followed by each count that is not zero.
func describeCounts(n *rollout.Counts) string {
	text := fmt.Sprintf("%d in all", n.Total)
	for _, count := range []struct {
		n    int64
		name string
	}{
		{n.Planned, "planned"}, {n.Asleep, "asleep"}, {n.Running, "running"}, {n.Silent, "silent"}, {n.Succeeded, "succeeded"},
		{n.Already, "of them already had the change"}, {n.Watched, "of them still being monitored"},
		{n.Failed, "failed"}, {n.Skipped, "skipped"}, {n.Cancelled, "cancelled"}, {n.Removed, "removed"},
	} {
		if count.n > 0 {
			text += fmt.Sprintf(", %d %s", count.n, count.name)
		}
	}
	return text
}

func localTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Local().Format(time.RFC3339)
}

// describePlan returns the settings of a campaign plan as label-value pairs for printFacts.
func (c *campaignsCommand) describePlan(p *rollout.Plan) [][]string {
	targets := view.DescribeTargets(&p.Targets)
	if p.Targets.Group != 0 {
		found, _ := c.locateGroups(p.Targets.Group.String()) // a group that is deleted or hidden keeps its ID
		if len(found) > 0 {
			targets = "the group " + shown(found[0].Path)
		}
	}
	if p.Targets.Dynamic {
		targets += ", looked up every " + p.Targets.Every.String()
	}
	var source string
	if p.Firmware != nil {
		source = p.Firmware.URL
	}
	return [][]string{
		{"name", p.Name}, {"note", p.Note},
		{"change", view.DescribePlanChange(p)}, {"url", source}, {"operation", string(p.Prototype)},
		{"targets", targets}, {"requires", p.Requires}, includeUnknownFact(p.IncludeUnknown),
		{"watch", view.DescribeWatch(p)}, {"stop rule", view.DescribeStopRule(p)}, {"limits", view.DescribeLimits(p)},
		{"window", view.DescribeWindow(p)}, {"not before", localTime(p.Start)}, {"end", localTime(p.End)},
	}
}

func describeForecast(f *rollout.Forecast) []string {
	return []string{"forecast", cmp.Or(f, new(rollout.Forecast)).Text}
}

func (c *campaignsCommand) printCampaign(got *rollout.Campaign) error {
	fmt.Fprintf(c.Out, "%s: %s\n\n", got.State, got.Text)
	facts := append(c.describePlan(&got.Plan), []string{"excluded", strings.Join(got.Exclusions, "; ")})
	if got.State != rollout.Draft {
		facts = append(facts, []string{"devices", describeCounts(&got.Counts)})
	}
	waves := [][]string{{"WAVE", "STATE", "BAD", "PAUSES AT", "DEVICES"}}
	for _, w := range got.Progress {
		limit := "-"
		if w.PausesAt > 0 {
			limit = fmt.Sprint(w.PausesAt)
		}
		waves = append(waves, []string{fmt.Sprint(w.Wave), string(w.State), fmt.Sprint(w.Bad), limit, describeCounts(&w.Counts)})
		facts = append(facts, []string{fmt.Sprintf("gate after %d", w.Wave), w.Waits})
	}
	causes := [][]string{{"CAUSE", "DEVICES", "WHY"}}
	for _, cause := range got.Causes {
		why := cause.Text + "."
		if s := cause.Shared; s != nil {
			why += fmt.Sprintf(" %s The filter for them is %s.", view.DescribeShared(&cause), s.Filter)
		}
		causes = append(causes, []string{string(cause.Cause), fmt.Sprint(cause.Count), strings.TrimSpace(why + " " + cause.Advice)})
	}
	factsErr := c.printFacts(append(facts, describeForecast(got.Forecast)))
	wavesErr := c.printSection(waves)
	causesErr := c.printSection(causes)
	return cmp.Or(factsErr, wavesErr, causesErr)
}

// preview asks the node what a campaign plan would do, and prints the device counts, waves, forecast
// and warnings.
func (c *campaignsCommand) preview(plan platform.Members) error {
	var response withJSON[rollout.Preview]
	err := c.ask(http.MethodPost, rollout.Path+"/preview", plan, &response)
	if err != nil || c.json {
		return c.printJSON(response.raw, err)
	}
	p := &response.value
	devices := fmt.Sprintf("%d in all, %d eligible, %d already have the change", p.Total, p.Fit, p.Already)
	if p.Estimated {
		devices += " (estimated from a sample)"
	}
	facts := c.describePlan(&p.Plan)
	for _, s := range p.Settings {
		facts = append(facts, []string{"setting", strings.TrimSpace(fmt.Sprintf("%s = %s  %s", s.Path, s.Value, s.Name))})
	}
	facts = append(facts, []string{"devices", devices})
	addCount := func(label string, n int64, why string) {
		if n > 0 {
			facts = append(facts, []string{label, fmt.Sprintf("%d: %s", n, why)})
		}
	}
	for _, unfit := range p.Unfit {
		addCount("do not fit", unfit.Count, unfit.Reason)
	}
	addCount("downgraded", p.Downgrades, "these devices run a newer version than the package")
	addCount("absent", p.Absent, "late, lost, suspended or never seen")
	addCount("outside", p.OutsideWindow, "these devices are never awake during the maintenance window")
	addCount("not held", p.SelfInstalls, "these devices install without waiting to be told")
	sizes := strings.ReplaceAll(strings.Trim(fmt.Sprint(p.Waves), "[]"), " ", ", ")
	facts = append(facts, []string{"canary, waves", sizes}, describeForecast(p.Forecast))
	for _, warning := range p.Warnings {
		facts = append(facts, []string{"warning", warning})
	}
	return c.printFacts(facts)
}

// printJSONLines fetches all pages of an API list, and prints each item as one line of JSON.
func (inv *invocation) printJSONLines(path string, query url.Values, list string) error {
	for item, err := range listed[json.RawMessage](inv.api, path, query, list, all) {
		if err := inv.printJSON(item, err); err != nil {
			return err
		}
	}
	return nil
}

// listQuery converts the flags --state, --wave and --cause into query parameters for listing a campaign's
// devices. The arguments are added to the states given by --state. A flag with an empty value is rejected,
// because it would select more devices than intended.
func (c *campaignsCommand) listQuery(states ...string) (url.Values, error) {
	query := url.Values{"state": append(states, c.states...)}
	for name, value := range map[string]string{"state": strings.Join(c.states, ""), "wave": c.wave, "cause": c.cause} {
		switch given := c.flags.Changed(name); {
		case given && strings.TrimSpace(value) == "":
			return nil, wrong("--%s must not be empty", name)
		case given && name != "state":
			query.Set(name, value)
		}
	}
	return query, nil
}

func (c *campaignsCommand) list() error {
	query, err := c.listQuery()
	switch {
	case err != nil:
		return err
	case c.json:
		return c.printJSONLines(rollout.Path, query, rollout.ListName)
	}
	const head = "ID\tSTATE\tSTARTED\tALL\tSUCCEEDED\tSILENT\tFAILED\tNAME"
	return filteredTable(c.invocation, rollout.Path, query, rollout.ListName, head, all, func(o rollout.Campaign) []string {
		n := &o.Counts
		return []string{fmt.Sprint(o.ID), string(o.State), orNone(localTime(o.Started)), fmt.Sprint(n.Total), fmt.Sprint(n.Succeeded), fmt.Sprint(n.Silent), fmt.Sprint(n.Failed), o.Name}
	})
}

func (c *campaignsCommand) listDevices() error {
	path := c.path("/devices")
	query, err := c.listQuery(c.arguments[1:]...)
	switch {
	case err != nil:
		return err
	case c.json && c.csv:
		return wrong("--json cannot be combined with --csv")
	case c.json:
		return c.printJSONLines(path, query, "devices")
	case c.csv:
		query.Set("format", "csv")
		return c.printCSV(path + "?" + query.Encode())
	}
	return filteredTable(c.invocation, path, query, "devices", "DEVICE\tNAME\tWAVE\tSTATE\tCAUSE\tDETAIL", all, func(d rollout.Device) []string {
		detail := cmp.Or(d.Reason, d.Waiting, d.Phase, view.DescribeSuccess(&d))
		return []string{d.ID, orNone(shown(d.Name)), fmt.Sprint(d.Wave), d.State, orNone(string(d.Cause)), orNone(detail)}
	})
}

// printCSV downloads the CSV file at an API path and writes it to standard output, unchanged unless the
// output is a terminal. On a terminal, control characters are escaped. The whole file is buffered first in
// that case, so that escaping never sees only part of a multi-byte character.
func (inv *invocation) printCSV(path string) error {
	if out, isTerminal := inv.fileOutput(); !isTerminal {
		return inv.api.copy(path, out)
	}
	var text strings.Builder
	if err := inv.api.copy(path, &text); err != nil {
		return err
	}
	_, err := io.WriteString(inv.Out, strings.ReplaceAll(text.String(), "\r\n", "\n"))
	return err
}
