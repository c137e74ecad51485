package cli

import (
	"encoding/json"
	"net/http"
	"time"

	"dormouse/codec/platform"
)

func timelineVerbs(inv *invocation) []command {
	d := &dataFilter{invocation: inv}
	return []command{{
		Use: "timeline DEVICE", Short: "show what happened to a device, and why it was silent", Run: d.showTimeline, Once: "since until zone",
		Long: "Rows of the kind incomplete say what may be missing.\n" + dataFilterHelp,
		Flags: func(f *flagSet) {
			f.StringVar(&d.since, "since", "", "begin at this `TIME`; the default is 30 days before the end")
			f.StringVar(&d.until, "until", "", "end before this `TIME`; the default is now")
			f.StringVar(&d.zoneName, "zone", "UTC", "interpret and print times in this time `ZONE`, such as Europe/Berlin or +05:45")
			f.BoolVar(&d.json, "json", false, "print the timeline as JSON")
		},
	}}
}

func (d *dataFilter) showTimeline() error {
	query, err := d.timeRange(time.Now())
	if err != nil {
		return err
	}
	device, err := d.findDevice(d.arguments[0])
	if err != nil {
		return err
	}
	var timeline platform.DeviceTimeline
	err = d.ask(http.MethodGet, platform.DeviceAddress(device.id.String(), "timeline")+"?"+query.Encode(), nil, &timeline)
	if err != nil {
		return err
	}
	if d.json {
		return d.printJSON(json.Marshal(timeline))
	}
	if len(timeline.Entries)+len(timeline.Gaps) == 0 {
		return d.say("Nothing happened to the device in this range of time.")
	}
	rows := [][]string{{"TIME", "UNTIL", "KIND", "WHAT HAPPENED"}}
	for _, e := range timeline.Entries {
		until := "-"
		if !e.Until.IsZero() {
			until = d.formatTime(e.Until.Time)
		}
		rows = append(rows, []string{d.formatTime(e.Time.Time), until, e.Kind, e.Text})
	}
	for _, g := range timeline.Gaps {
		rows = append(rows, []string{d.formatTime(g.From.Time), d.formatTime(g.To.Time), "incomplete", g.Text})
	}
	out := columns{out: d.Out}
	for _, row := range rows {
		err = out.row(row...)
		if err != nil {
			return err
		}
	}
	return out.flush()
}
