package campaigns

import (
	"strings"

	"dormouse/internal/util/human"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// waveTable shows each wave with its counts.
type waveTable struct {
	Totals []countCell // one for each column
	Rows   []waveRow
	Judged bool   // the stop rule currently applies
	Notes  string // explains what the counts do not show
}

type waveRow struct {
	Name, Devices string
	All           web.Link
	Bar           []web.BarSegment
	Cells         []countCell
	Bad, Limit    string // the stop rule's count of devices and its limit; "" while the wave is closed
	OverLimit     bool
	State         web.Look
	Paused        bool // the campaign is paused at this wave
}

// countCell is a number of devices, with a link to the list of those devices.
type countCell struct {
	Kind, Label, Count string
	Address            string // "" if the count is zero
	Optional           bool   // the cell is hidden on narrow screens
}

func newWaveTable(c *rollout.Campaign, clock words.Clock) (t waveTable) {
	t.Totals = countCells(c, &c.Counts, nil)
	t.Judged = c.State == rollout.Running || c.State == rollout.Paused
	var counted int64 // the devices that the stop rule counts
	for i := range c.Progress {
		w := &c.Progress[i]
		counted += w.Bad
		if w.Wave == 0 && w.Counts.Total == 0 {
			continue // the campaign has no canary
		}
		row := waveRow{
			Name: w.Name, Bar: campaignview.ProgressBar(&w.Counts), Cells: countCells(c, &w.Counts, &w.Wave),
			State: waveState(c, w, clock), Paused: isPausedAt(c, w),
			All: web.Link{
				Name:    words.Count(w.Counts.Total, "device"),
				Address: campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{Wave: &w.Wave}),
			},
		}
		if w.Wave > 0 && w.Wave <= len(c.Waves) {
			row.Devices = campaignview.DescribeWave(c.Waves[w.Wave-1])
		}
		if w.State != rollout.WaveClosed {
			row.Bad = words.Number(w.Bad)
			if w.PausesAt > 0 {
				row.Limit = words.Number(w.PausesAt)
				row.OverLimit = w.Bad >= w.PausesAt
			}
		}
		t.Rows = append(t.Rows, row)
	}
	if n := c.Counts.Already; n > 0 {
		t.Notes = words.Count(n, "device") + " needed no change. "
	}
	if n := c.Counts.Watched; n > 0 {
		t.Notes += words.Count(n, "device") + human.OneOrMany(n, " is", " are") +
			" being monitored after the change, and can still be counted as failed."
	}
	if t.Judged && counted < c.Counts.Failed+c.Counts.Silent {
		t.Notes += " The stop rule no longer counts devices that failed before the campaign was resumed. " +
			"It counts interrupted downloads separately."
	}
	t.Notes = strings.TrimSpace(t.Notes)
	return t
}

// countCells returns the counts of a wave, or those of the whole campaign if wave is nil. It leaves out
// rarely used groups of states while the campaign has no device in them.
func countCells(c *rollout.Campaign, n *rollout.Counts, wave *int) (cells []countCell) {
	for i := range campaignview.CountGroups {
		g := &campaignview.CountGroups[i]
		if g.Count(&c.Counts) == 0 && g != campaignview.SucceededGroup && g != campaignview.FailedGroup &&
			(g.InSum || c.State == rollout.Ended) {
			continue
		}
		cell := countCell{
			Kind: g.Kind, Label: g.Label(c), Count: words.Number(g.Count(n)),
			Optional: g != campaignview.SucceededGroup && g != campaignview.FailedGroup,
		}
		if g.Count(n) > 0 {
			cell.Address = campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{States: g.States, Wave: wave})
		}
		cells = append(cells, cell)
	}
	return cells
}

func isPausedAt(c *rollout.Campaign, w *rollout.WaveProgress) bool {
	return c.State == rollout.Paused && c.Pause != nil && c.Pause.Wave == w.Wave
}

// waveState returns the icon, style and wording for the state of a wave.
func waveState(c *rollout.Campaign, w *rollout.WaveProgress, clock words.Clock) web.Look {
	over := c.State == rollout.Ended || c.State == rollout.Stopping
	switch {
	case isPausedAt(c, w):
		return web.Look{Icon: "s-late", Kind: "late", Word: "Paused " + clock.At(c.Pause.Time)}
	case w.State == rollout.WaveClosed && over:
		return web.Look{Icon: "s-never", Kind: "idle", Word: "Never opened"}
	case w.State == rollout.WaveClosed && c.WaitsForPerson && w.Wave == c.WaveToOpen():
		return web.Look{Icon: "s-held", Kind: "late", Word: "Waiting for you"}
	case w.State == rollout.WaveClosed:
		return web.Look{Icon: "s-never", Kind: "idle", Word: "Not open yet"}
	case w.State == rollout.WavePassed:
		return web.Look{Icon: "s-done", Kind: "ok", Word: "Passed"}
	case over:
		return campaignview.StateLook(c)
	}
	return web.Look{Icon: "s-sent", Kind: "ok", Word: "Open"}
}
