package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/core/table"
	"dormouse/node/service/traffic"
)

// trafficCommand holds the flags of `dormouse devices traffic`.
type trafficCommand struct {
	*invocation
	selected       selection
	by, month      string
	limit          int
	all, csv, json bool
}

func trafficVerbs(inv *invocation) []command {
	t := &trafficCommand{invocation: inv}
	return []command{{
		Use: "traffic", Short: "rank devices by their bytes, datagrams, handshakes, Registers or retransmissions", Run: t.run,
		Long: "The counts are those of a calendar month in UTC. UP is the direction from the device to the server. " +
			"docs/cellular.md says what is counted.",
		Flags: func(f *flagSet) {
			t.selected.flags(f)
			f.StringVar(&t.by, "by", "bytes", "rank by this `COUNTER`: "+strings.Join(traffic.CounterNames(), ", "))
			f.StringVar(&t.month, "month", "this", "the `MONTH`: this or last")
			f.IntVar(&t.limit, "limit", 20, "print this `NUMBER` of devices, at most 2000")
			f.BoolVar(&t.all, "all", false, "export all selected devices without ranking them; this requires --csv or --json")
			f.BoolVar(&t.csv, "csv", false, "print the devices as CSV")
			f.BoolVar(&t.json, "json", false, "print each device as a line of JSON")
		},
	}}
}

func (t *trafficCommand) checkFlags() error {
	switch {
	case !slices.Contains(traffic.CounterNames(), t.by):
		return wrong("--by must be one of %s", strings.Join(traffic.CounterNames(), ", "))
	case t.month != "this" && t.month != "last":
		return wrong("--month must be this or last")
	case t.limit < 1 || t.limit > traffic.MaxLimit:
		return wrong("--limit must be a number from 1 to %d; use --all to export more devices", traffic.MaxLimit)
	case t.csv && t.json:
		return wrong("--csv cannot be combined with --json")
	case t.all && !t.csv && !t.json:
		return wrong("--all requires --csv or --json")
	}
	return nil
}

func (t *trafficCommand) run() error {
	err := t.checkFlags()
	if err != nil {
		return err
	}
	switch {
	case t.json:
		return t.read(t.printLines)
	case !t.csv:
		return t.read(t.printTable)
	}
	file := traffic.File{Open: func() table.Writer { return table.CSVLines(t.tableOutput()) }}
	err = t.read(file.Write)
	if err != nil {
		return err
	}
	return file.Close()
}

// read passes the ranking to visit, or with --all each page of the selected devices.
func (t *trafficCommand) read(visit func([]traffic.Device) error) error {
	filter, _, err := t.selected.review(t.invocation)
	if err != nil {
		return err
	}
	query := url.Values{"by": {t.by}, "month": {t.month}, "pageSize": {strconv.Itoa(t.limit)}}
	if filter != "" {
		query.Set("q", filter)
	}

	if t.all {
		t.warnUnused("with --all", "by", "limit")
		return traffic.EachPage(t.fetch, query, visit)
	}
	var ranking traffic.Ranking
	err = t.fetch(platform.TrafficPath, query, &ranking)
	if err != nil {
		return err
	}
	_ = t.say("The traffic of %d of %s in %s.", len(ranking.Devices), human.Count(ranking.Count, "device"), ranking.Month)
	return visit(ranking.Devices)
}

func (t *trafficCommand) printLines(devices []traffic.Device) error {
	out := json.NewEncoder(t.Out)
	for _, d := range devices {
		if err := out.Encode(d); err != nil {
			return err
		}
	}
	return nil
}

func (t *trafficCommand) printTable(devices []traffic.Device) error {
	rows := [][]string{{"DEVICE", "BYTES UP", "BYTES DOWN", "DATAGRAMS UP", "DATAGRAMS DOWN", "HANDSHAKES", "REGISTERS", "RETRANSMISSIONS"}}
	for _, d := range devices {
		c := &d.Traffic
		row := []string{shown(d.Endpoint)}
		for _, n := range []int64{c.BytesFromDevice, c.BytesToDevice, c.DatagramsFromDevice, c.DatagramsToDevice, c.Handshakes, c.Registers, c.Retransmissions} {
			row = append(row, strconv.FormatInt(n, 10))
		}
		rows = append(rows, row)
	}
	return t.printRows(rows)
}

// printTraffic prints one month for `dormouse devices show`, unless nothing was counted in it.
func printTraffic(out io.Writer, key string, c platform.Traffic) {
	if c == (platform.Traffic{Month: c.Month}) {
		return
	}
	fmt.Fprintf(out, "%s: \"%d bytes in %s from the device, %d bytes in %s to it, %s, %s, %s\"\n", key,
		c.BytesFromDevice, human.Count(c.DatagramsFromDevice, "datagram"), c.BytesToDevice, human.Count(c.DatagramsToDevice, "datagram"),
		human.Count(c.Handshakes, "handshake"), human.Count(c.Registers, "Register"), human.Count(c.Retransmissions, "retransmission"))
}
