package ui

import (
	"strings"

	"dormouse/node/client"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/words"
)

// countGroup is one of the figures into which pages fold the nine counts of a campaign. Each device
// is in exactly one group.
type countGroup struct {
	state
	states []string // of the API
	count  func(*campaign.Counts) int64
	inSum  bool // the sum of a campaign names it
}

// countGroups are in the order of a bar.
var countGroups = []countGroup{
	{state{Icon: "s-done", Kind: "ok", Word: "Updated"}, []string{"succeeded"}, func(n *campaign.Counts) int64 { return n.Succeeded }, false},
	{state{Icon: "s-wait", Kind: "sleep", Word: "Under way"}, []string{"running", "asleep"}, func(n *campaign.Counts) int64 { return n.Running + n.Asleep }, false},
	{state{Icon: "s-late", Kind: "late", Word: "Silent"}, []string{"silent"}, func(n *campaign.Counts) int64 { return n.Silent }, true},
	{state{Icon: "s-failed", Kind: "bad", Word: "Failed"}, []string{"failed"}, func(n *campaign.Counts) int64 { return n.Failed }, true},
	{state{Icon: "s-never", Kind: "idle", Word: "Not started"}, []string{"planned"}, func(n *campaign.Counts) int64 { return n.Planned }, false},
	{state{Icon: "s-left", Kind: "out", Word: "Taken out"}, []string{"skipped", "cancelled", "removed"}, func(n *campaign.Counts) int64 { return n.Skipped + n.Cancelled + n.Removed }, true},
}

// Some of countGroups.
var succeededGroup, underWayGroup, failedGroup = &countGroups[0], &countGroups[1], &countGroups[3]

// label returns the group's word for a campaign.
func (g *countGroup) label(c *campaign.Campaign) string {
	if g == succeededGroup {
		return successWord(c.Kind)
	}
	return g.Word
}

// minBarShare is the least width of a part of a bar, in percent. One failure among many thousands
// stays visible.
const minBarShare = 0.6

// campaignBar draws the counts as a bar.
func campaignBar(n *campaign.Counts) (bar []bulkBarSegment) {
	widths, sum := make([]float64, len(countGroups)), 0.0
	for i, g := range countGroups {
		if count := g.count(n); count > 0 {
			widths[i] = max(minBarShare, 100*float64(count)/float64(max(n.Total, count)))
			sum += widths[i]
		}
	}
	x := 0.0
	for i, width := range widths {
		if width > 0 {
			width *= 100 / sum
			bar = append(bar, bulkBarSegment{Kind: countGroups[i].Kind, X: percent(x), Width: percent(width)})
			x += width
		}
	}
	return bar
}

// waveTable shows each wave with its counts.
type waveTable struct {
	Totals []countCell // one for each column
	Rows   []waveRow
	Judged bool   // the stop rule is in force
	Notes  string // what the figures do not show
}

type waveRow struct {
	Name, Devices string
	All           pageLink
	Bar           []bulkBarSegment
	Cells         []countCell
	Bad, Limit    string // of the stop rule; "" while the wave is closed
	OverLimit     bool
	State         state
	Paused        bool // the pause is about this wave
}

// countCell is a figure with a link to the devices that it counts.
type countCell struct {
	Kind, Label, Count string
	Address            string // "" for none
	Optional           bool   // a phone has no room for it
}

func newWaveTable(c *campaign.Campaign, clock words.Clock) (t waveTable) {
	t.Totals, t.Judged = countCells(c, &c.Counts, nil), c.State == campaign.Running || c.State == campaign.Paused
	var counted int64 // by the stop rule
	for i := range c.Progress {
		w := &c.Progress[i]
		counted += w.Bad
		if w.Wave == 0 && w.Counts.Total == 0 {
			continue // it has no canary
		}
		row := waveRow{
			Name: w.Name, Bar: campaignBar(&w.Counts), Cells: countCells(c, &w.Counts, &w.Wave), State: waveState(c, w, clock), Paused: isPausedAt(c, w),
			All: pageLink{words.Count(w.Counts.Total, "device"), campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{Wave: &w.Wave})},
		}
		if w.Wave > 0 && w.Wave <= len(c.Waves) {
			row.Devices = describeWave(c.Waves[w.Wave-1])
		}
		if w.State != campaign.WaveClosed {
			if row.Bad = words.Number(w.Bad); w.PausesAt > 0 {
				row.Limit, row.OverLimit = words.Number(w.PausesAt), w.Bad >= w.PausesAt
			}
		}
		t.Rows = append(t.Rows, row)
	}
	if n := c.Counts.Already; n > 0 {
		t.Notes = words.Count(n, "device") + " needed no change. "
	}
	if n := c.Counts.Watched; n > 0 {
		t.Notes += words.Count(n, "device") + oneOrMany(n, " is", " are") + " being monitored after the change, and can still be counted as failed."
	}
	if t.Judged && counted < c.Counts.Failed+c.Counts.Silent {
		t.Notes += " The stop rule no longer counts devices that failed before the campaign was resumed. It counts interrupted downloads separately."
	}
	t.Notes = strings.TrimSpace(t.Notes)
	return t
}

// countCells returns the figures of a wave, or of the campaign for a nil wave. It leaves out the
// rare groups while the campaign has no device in them.
func countCells(c *campaign.Campaign, n *campaign.Counts, wave *int) (cells []countCell) {
	for i := range countGroups {
		g := &countGroups[i]
		if g.count(&c.Counts) == 0 && g != succeededGroup && g != failedGroup && (g.inSum || c.State == campaign.Ended) {
			continue
		}
		cell := countCell{Kind: g.Kind, Label: g.label(c), Count: words.Number(g.count(n)), Optional: g != succeededGroup && g != failedGroup}
		if g.count(n) > 0 {
			cell.Address = campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{States: g.states, Wave: wave})
		}
		cells = append(cells, cell)
	}
	return cells
}

func isPausedAt(c *campaign.Campaign, w *campaign.WaveProgress) bool {
	return c.State == campaign.Paused && c.Pause != nil && c.Pause.Wave == w.Wave
}

// waveState returns the look of the state of a wave.
func waveState(c *campaign.Campaign, w *campaign.WaveProgress, clock words.Clock) state {
	over := c.State == campaign.Ended || c.State == campaign.Stopping
	switch {
	case isPausedAt(c, w):
		return state{Icon: "s-late", Kind: "late", Word: "Paused " + clock.At(c.Pause.Time)}
	case w.State == campaign.WaveClosed && over:
		return state{Icon: "s-never", Kind: "idle", Word: "Never opened"}
	case w.State == campaign.WaveClosed && c.WaitsForPerson && w.Wave == c.WaveToOpen():
		return state{Icon: "s-held", Kind: "late", Word: "Waiting for you"}
	case w.State == campaign.WaveClosed:
		return state{Icon: "s-never", Kind: "idle", Word: "Not open yet"}
	case w.State == campaign.WavePassed:
		return state{Icon: "s-done", Kind: "ok", Word: "Passed"}
	case over:
		return campaignState(c)
	}
	return state{Icon: "s-sent", Kind: "ok", Word: "Open"}
}
