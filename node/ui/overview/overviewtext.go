package overview

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/domain/triage"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// countProblemDevices counts the known devices that have a problem which nobody has dismissed.
func countProblemDevices(o *api.Overview) (n int64) {
	for _, p := range o.Problems {
		if p.Aside == nil && p.Kind != triage.Unlisted {
			n += p.Count
		}
	}
	return n
}

// countDismissedDevices counts the known devices whose problem somebody has dismissed. A device that joins a dismissed
// group later is among them.
func countDismissedDevices(o *api.Overview) (n int64) {
	for _, p := range o.Problems {
		if p.Aside != nil && p.Kind != triage.Unlisted {
			n += p.Count
		}
	}
	return n
}

// newOverviewPage builds the parts of the page that the API's overview provides. If that leaves out some shards, the
// page shows its counts as lower bounds, and omits what it would conclude from them.
func newOverviewPage(o *api.Overview, c words.Clock) *overviewPage {
	hasGaps := !o.Gaps.None()
	p := &overviewPage{
		HasGaps:    hasGaps,
		Detail:     strings.TrimSpace(overviewDetail(o, c) + describeFailedOperations(o.Operations, hasGaps)),
		Missing:    fleetview.DescribeGaps(o.Gaps),
		CheckIns:   newCheckInChart(o.CheckIns, c),
		Operations: fleetview.OperationCountRows(o.Operations, hasGaps),
		Cluster:    "The cluster is serving all devices.",
	}
	p.FullHandshakes = newFullHandshakeList(o.FullHandshakes)
	if o.Total > 10_000 { // for smaller fleets the figures are only seconds old
		p.AsOf = c.Moment(o.AsOf)
	}
	if len(o.Missing) > 0 {
		p.Cluster = "The cluster may not be serving some devices at the moment."
	}
	for i := range o.Problems {
		if row := newProblemRow(o, &o.Problems[i], c); row.Aside != "" {
			p.Aside = append(p.Aside, row)
		} else {
			p.Problems = append(p.Problems, row)
		}
	}
	stateOrder := []string{
		"asleep", "awake", "alwaysOn", "notResponding", "late", "lost", "neverSeen", "suspended", "signedOff", "replaced",
	}
	for _, name := range stateOrder {
		if n := o.States[name]; n > 0 {
			p.States = append(p.States, fleetview.CountRow{
				State:   web.DeviceLooks[name],
				Count:   fleetview.DescribeCount(n, hasGaps),
				Address: web.DevicesURL(fleetview.StateFilter(o.States, name)),
				Note:    stateNote(o, name),
			})
		}
	}
	return p
}

// headline returns the heading of the overview. urgent is a text about severe alarms or waiting campaigns, or
// "". If no device has a problem and the figures are complete, that text replaces the sentence about the
// devices. Otherwise it is appended to the sentence.
func headline(o *api.Overview, urgent string) string {
	switch {
	case urgent == "":
		return overviewSentence(o)
	case countProblemDevices(o)+countDismissedDevices(o) > 0 || !o.Gaps.None():
		return overviewSentence(o) + ", and " + urgent
	}
	return urgent
}

// describeSevereAlarms returns a text such as "6 critical and 2 major alarms are open", or "" if
// there are none.
func describeSevereAlarms(all *api.AlarmGroups) string {
	var parts []string
	var total int64
	for _, severity := range []string{"CRITICAL", "MAJOR"} {
		filter := fleetview.AlarmFilter{Severity: severity}
		if n, _ := filter.Count(all); n > 0 {
			parts = append(parts, words.Number(n)+" "+strings.ToLower(severity))
			total += n
		}
	}
	if total == 0 {
		return ""
	}
	return strings.Join(parts, " and ") + human.OneOrMany(total, " alarm is open", " alarms are open")
}

// describeFailedOperations returns a sentence with a leading space, or "" if no operation failed.
func describeFailedOperations(counts *api.OperationCounts, hasGaps bool) string {
	if counts == nil || counts.Failed == 0 {
		return ""
	}
	text := words.Count(counts.Failed, "operation") + " failed in the last 24 hours."
	if counts.More || hasGaps {
		return " At least " + text
	}
	return " " + text
}

// overviewSentence summarises the state of the devices in one sentence.
func overviewSentence(o *api.Overview) string {
	bad := countProblemDevices(o)
	dismissed := countDismissedDevices(o)
	all := words.Count(o.Total, "device")
	inTime := o.States["awake"] + o.States["asleep"] + o.States["alwaysOn"]
	switch {
	case o.Counting > 0:
		return "The devices are being counted"
	case len(o.Missing) > 0 && bad == 0:
		return "The state of some devices is currently unavailable"
	case len(o.Missing) > 0:
		return "At least " + words.Count(bad, "device") + human.OneOrMany(bad, " needs", " need") + " attention"
	case o.Total == 1 && bad == 1:
		return "Your first device needs attention"
	case o.Total == 1:
		return "Your first device"
	case bad > 0:
		return fmt.Sprintf("%s of %s %s attention", words.Number(bad), all, human.OneOrMany(bad, "needs", "need"))
	case dismissed > 0:
		return "No device needs attention, apart from " + words.Number(dismissed) + " in dismissed groups"
	case inTime == o.Total:
		return "All " + all + " are on time"
	case o.States["neverSeen"] == o.Total:
		return all + " have not checked in yet"
	}
	return "None of " + all + " needs attention"
}

// overviewDetail returns the text below the heading: how the problems group, and when the sleeping
// devices will wake.
func overviewDetail(o *api.Overview, c words.Clock) string {
	if o.Total < 2 || !o.Gaps.None() {
		return ""
	}
	var parts []string
	var grouped, groups int64
	for _, p := range o.Problems {
		if p.Aside == nil && (p.Kind == triage.Refused || p.Shared.Word != "") {
			grouped += p.Count
			groups++
		}
	}
	if grouped > 1 {
		who := words.Number(grouped) + " of them"
		if grouped == countProblemDevices(o) {
			who = "They"
		}
		parts = append(parts, who+" fall into "+words.Count(groups, "group")+".")
	}
	dismissed := countDismissedDevices(o)
	if dismissed > 0 && countProblemDevices(o) > 0 {
		parts = append(parts, words.Number(dismissed)+human.OneOrMany(dismissed, " more is", " more are")+" in dismissed groups.")
	}
	if n := o.States["asleep"]; n > 1 && !o.HalfAwakeBy.IsZero() {
		parts = append(parts, words.Number(n)+" devices are asleep. "+
			"Half of them are expected to check in by about "+c.At(o.HalfAwakeBy)+".")
	}
	return strings.Join(parts, " ")
}

// newProblemRow describes a group of devices by the reason why they were rejected, by an attribute that they
// share, or else by their state.
func newProblemRow(o *api.Overview, p *api.Problem, c words.Clock) fleetview.ProblemRow {
	r := fleetview.DeviceProblemRow(p)
	switch {
	case p.Shared.Word != "":
		r.Title = strings.ToLower(web.DeviceLooks[string(p.Kind)].Word) + " " + view.TraitLabels[p.Shared.Word].Title
		r.Text = describeTrait(o, p, c)
	case p.Cause == "":
		r.Text = describeUngrouped(o, p, c)
	}
	switch {
	case p.Kind == triage.Unlisted:
		r.Title += ", never connected"
		r.Address = web.Root + "devices/refused"
		r.Button = "Rejected devices"
	case !o.Gaps.None():
		r.Text += " More devices may be affected."
		r.Button = "Show the devices"
	case o.Approximate && p.Cause == "":
		r.Text += " The count is approximate."
		r.Button = "Show the devices"
	}
	if a := p.Aside; a != nil {
		r.Aside = a.By + " dismissed this group permanently."
		if !a.Until.IsZero() {
			r.Aside = a.By + " dismissed this group until " + c.At(a.Until) + "."
		}
	}
	return r
}

func describeTrait(o *api.Overview, p *api.Problem, c words.Clock) string {
	text := fmt.Sprintf("%s %s, since %s.", view.TraitLabels[p.Shared.Word].Name, p.Shared.Value, c.At(p.Since))
	switch {
	case !o.Gaps.None():
	case p.Among == p.Count:
		text += " All devices that share this value are affected."
	case p.Among > 0:
		text += " This value is shared by " + words.Count(p.Among, "device") + " in total."
	}
	return text
}

// describeUngrouped returns the text for late or lost devices that have no common trait.
func describeUngrouped(o *api.Overview, p *api.Problem, c words.Clock) string {
	text := human.OneOrMany(p.Count, "Since ", "The earliest since ") + c.At(p.Since) + "."
	switch {
	case p.Count < triage.MinShared, !o.Gaps.None(): // too little is known to look for a common trait
	case p.Count*10 >= o.Total*9: // at least 90 % of all devices
		text += " Almost all devices are affected, so check the network and the cluster first."
	default:
		text += " They have no particular radio cell, firmware, hardware, group or node in common."
	}
	return text
}

// stateNote returns the note below the count of a device state, or "".
func stateNote(o *api.Overview, name string) string {
	at := slices.IndexFunc(o.Problems, func(p api.Problem) bool {
		return string(p.Kind) == name && p.Shared.Word != ""
	})
	switch {
	case at >= 0:
		return words.Number(o.Problems[at].Count) + " of them " +
			view.TraitLabels[o.Problems[at].Shared.Word].Title
	case name == "neverSeen":
		return "added, no check-in yet"
	}
	return ""
}
