package results

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/bench/scenario"
)

// table is what text and HTML both show. Several runs share each table.
type table struct {
	Title  string
	Head   []string
	Labels int // so many columns are words, the others numbers
	Rows   [][]cell
	Notes  []string
}

type cell struct {
	Text   string
	Change string // against the first run
	Class  string // "met", "missed" or none
}

var (
	actionColumns  = []string{"ok", "failed", "busy", "retransmitted", "offered", "rate", "p50", "p99", "max"}
	trafficColumns = []string{"offered", "datagrams", "rate", "pending", "server.drops", "generator.drops"}
	phaseColumns   = []string{"duration", "server.cpu", "server.memory", "server.disk", "generator.cpu", "generator.memory"}
)

// runs are reports side by side. The first is the baseline.
type runs []*Report

// union lists what any of the runs has, in the order of first appearance.
func union[T any, K comparable](all runs, items func(*Report) []T, name func(T) K) (names []K) {
	for _, r := range all {
		for _, item := range items(r) {
			if !slices.Contains(names, name(item)) {
				names = append(names, name(item))
			}
		}
	}
	return names
}

// tables are one for each phase, one of the campaign if there is one, one of the kills if there are any,
// one of the connections if there are any, one of their traffic, and one of what they cost.
func (all runs) tables() (tables []table) {
	cost := all.newTable("Resources", "phase", phaseColumns)
	cost.Notes = []string{"CPU time is per successful action. Memory and disk usage are measured at the end of the phase."}
	traffic := all.newTable("Traffic", "phase", trafficColumns)
	traffic.Notes = []string{"The offered load counts only first attempts, while datagrams include retransmissions. " +
		"Drops are datagrams that the kernel discarded because a socket buffer was full."}
	campaign := all.newTable("Campaign, at the end of each phase", "phase", scenario.CampaignCounts)
	recovery := all.newTable("Recovery after the kill", "phase", []string{scenario.RecoveryTime, scenario.RecoveryRate})
	phases := union(all, func(r *Report) []Phase { return r.Phases }, func(p Phase) string { return p.Name })
	for _, phase := range phases {
		all.addRows(&cost, phase, scenario.PhaseMetrics, func(r *Report) Figures { return r.phase(phase).Figures })
		all.addRows(&traffic, phase, scenario.PhaseMetrics, func(r *Report) Figures { return r.phase(phase).Figures })
		all.addCampaign(&campaign, phase)
		if slices.ContainsFunc(all, func(r *Report) bool { return r.phase(phase).Figures[scenario.RecoveryTime] > 0 }) {
			all.addRows(&recovery, phase, scenario.PhaseMetrics, func(r *Report) Figures { return r.phase(phase).Figures })
		}
		if t := all.phaseTable(phase); len(t.Rows) > 0 {
			tables = append(tables, t)
		}
	}
	if len(campaign.Rows) > 0 {
		tables = append(tables, campaign)
	}
	if len(recovery.Rows) > 0 {
		tables = append(tables, recovery)
	}
	if connections := all.connectionTable(phases); len(connections.Rows) > 0 {
		tables = append(tables, connections)
	}
	return append(tables, traffic, cost)
}

// addCampaign adds the counts of a phase that had a campaign.
func (all runs) addCampaign(t *table, phase string) {
	notes := len(t.Notes)
	for _, r := range all {
		if text := r.phase(phase).Campaign; text != "" {
			t.Notes = append(t.Notes, all.prefix(r)+phase+": "+text)
		}
	}
	if len(t.Notes) == notes {
		return
	}
	all.addRows(t, phase, nil, func(r *Report) Figures {
		counts := Figures{}
		for metric, v := range r.phase(phase).Figures {
			if name, is := strings.CutPrefix(metric, "campaign."); is {
				counts[name] = v
			}
		}
		return counts
	})
}

func (all runs) phaseTable(phase string) table {
	t := all.newTable("Phase "+phase, "action", actionColumns)
	for _, name := range union(all, func(r *Report) []Action { return r.phase(phase).Actions }, func(a Action) string { return a.Name }) {
		all.addRows(&t, name, scenario.ActionMetrics, func(r *Report) Figures { return r.phase(phase).action(name).Figures })
	}
	for _, r := range all {
		for _, note := range r.phase(phase).notes() {
			t.Notes = append(t.Notes, all.prefix(r)+note)
		}
	}
	return t
}

// prefix names a run if there are several.
func (all runs) prefix(r *Report) string {
	if len(all) == 1 {
		return ""
	}
	return r.Label + ": "
}

func (all runs) newTable(title, subject string, columns []string) table {
	labels := []string{subject}
	if len(all) > 1 {
		labels = append(labels, "run")
	}
	return table{Title: title, Head: append(labels, columns...), Labels: len(labels)}
}

// addRows adds a row for each run.
func (all runs) addRows(t *table, subject string, units map[string]scenario.Unit, of func(*Report) Figures) {
	var base Figures
	for _, r := range all {
		row := []cell{{Text: subject}, {Text: r.Label}}[:t.Labels]
		for _, metric := range t.Head[t.Labels:] {
			row = append(row, of(r).cell(metric, units[metric], base))
		}
		t.Rows, subject, base = append(t.Rows, row), "", of(all[0])
	}
}

func (f Figures) cell(metric string, unit scenario.Unit, base Figures) cell {
	v, measured := f[metric]
	if !measured {
		return cell{Text: "-"}
	}
	c := cell{Text: unit.Format(v)}
	if unit != scenario.Count && base[metric] > 0 {
		c.Change = fmt.Sprintf("×%.2f", v/base[metric])
	}
	if metric == "failed" && v > 0 {
		c.Class = "missed"
	}
	return c
}

// thresholds has a column for each run.
func (all runs) thresholds() table {
	t := table{Title: "Thresholds", Head: []string{"phase", "threshold"}, Labels: 2 + len(all)}
	for _, r := range all {
		t.Head = append(t.Head, r.Label)
	}
	id := func(v Verdict) [2]string { return [2]string{v.Phase, v.Threshold} }
	for _, wanted := range union(all, func(r *Report) []Verdict { return r.Verdicts }, id) {
		row := []cell{{Text: wanted[0]}, {Text: wanted[1]}}
		for _, r := range all {
			switch i := slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return id(v) == wanted }); {
			case i < 0:
				row = append(row, cell{Text: "-"})
			case r.Verdicts[i].Met:
				row = append(row, cell{Text: "met: " + r.Verdicts[i].Got, Class: "met"})
			default:
				row = append(row, cell{Text: "MISSED: " + r.Verdicts[i].Got, Class: "missed"})
			}
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// warnings say why the figures may mislead.
func (all runs) warnings() (warnings []string) {
	for _, r := range all {
		if r.Aborted != "" {
			warnings = append(warnings, all.prefix(r)+"The run ended early: "+r.Aborted)
		}
		if r.Plan != all[0].Plan {
			warnings = append(warnings, fmt.Sprintf("%s and %s ran different scenarios.", all[0].Label, r.Label))
		}
	}
	return warnings
}
