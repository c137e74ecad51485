package campaignview

import (
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web"
)

// countGroup is one of the categories into which pages combine the nine device counts of a campaign. Each
// device is in exactly one group.
type countGroup struct {
	web.Look
	States []string // the API's names of the device states in this group
	Count  func(*rollout.Counts) int64
	InSum  bool // summarizeCounts mentions this group if it has any devices
}

// CountGroups lists the groups in the order in which they appear in a progress bar.
var CountGroups = []countGroup{
	{
		web.Look{Icon: "s-done", Kind: "ok", Word: "Updated"}, []string{"succeeded"},
		func(n *rollout.Counts) int64 { return n.Succeeded }, false,
	},
	{
		web.Look{Icon: "s-wait", Kind: "sleep", Word: "Under way"}, []string{"running", "asleep"},
		func(n *rollout.Counts) int64 { return n.Running + n.Asleep }, false,
	},
	{
		web.Look{Icon: "s-late", Kind: "late", Word: "Silent"}, []string{"silent"},
		func(n *rollout.Counts) int64 { return n.Silent }, true,
	},
	{
		web.Look{Icon: "s-failed", Kind: "bad", Word: "Failed"}, []string{"failed"},
		func(n *rollout.Counts) int64 { return n.Failed }, true,
	},
	{
		web.Look{Icon: "s-never", Kind: "idle", Word: "Not started"}, []string{"planned"},
		func(n *rollout.Counts) int64 { return n.Planned }, false,
	},
	{
		web.Look{Icon: "s-left", Kind: "out", Word: "Taken out"}, []string{"skipped", "cancelled", "removed"},
		func(n *rollout.Counts) int64 { return n.Skipped + n.Cancelled + n.Removed }, true,
	},
}

// SucceededGroup, UnderWayGroup and FailedGroup point to the corresponding elements of CountGroups.
var SucceededGroup, UnderWayGroup, FailedGroup = &CountGroups[0], &CountGroups[1], &CountGroups[3]

// Label returns the name of the group as it is shown for the given campaign.
func (g *countGroup) Label(c *rollout.Campaign) string {
	if g == SucceededGroup {
		return SuccessWord(c.Kind)
	}
	return g.Word
}

// minBarShare is the minimum width of a segment of a progress bar, in percent. It keeps a single failure
// among many thousands of devices visible.
const minBarShare = 0.6

// ProgressBar draws the counts as a bar.
func ProgressBar(n *rollout.Counts) (bar []web.BarSegment) {
	widths := make([]float64, len(CountGroups))
	sum := 0.0
	for i, g := range CountGroups {
		if count := g.Count(n); count > 0 {
			widths[i] = max(minBarShare, 100*float64(count)/float64(max(n.Total, count)))
			sum += widths[i]
		}
	}
	x := 0.0
	for i, width := range widths {
		if width > 0 {
			width *= 100 / sum
			bar = append(bar, web.BarSegment{
				Kind: CountGroups[i].Kind, X: web.BarPercent(x), Width: web.BarPercent(width),
			})
			x += width
		}
	}
	return bar
}
