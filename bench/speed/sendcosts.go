package speed

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"dormouse/bench/load"
)

// sendCost is the mean cost of a row's messages. A median would leave out the rounds in which the database compacts.
type sendCost struct{ micros, bytes float64 }

// sendCost ignores the first of several rounds, in which the devices' series are created.
func (r *Row) sendCost() (c sendCost) {
	rounds := r.Rounds[min(1, len(r.Rounds)-1):]
	for _, round := range rounds {
		c.micros += micros(round.Program.ServerCPU) / float64(len(rounds))
		c.bytes += float64(round.Program.ServerWritten) / float64(len(rounds))
	}
	return c
}

// writeSendCosts compares the Sends to a single node with the Send of one value.
func (t Table) writeSendCosts(w io.Writer) error {
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	heading := "\nSend\tmean µs\t× one value\tbytes written\tgoals\n"
	var single sendCost
	for _, row := range t {
		if row.Kind != load.Send || !row.Asleep || row.Nodes != 1 || len(row.Rounds) == 0 || row.Rounds[0].Program == nil {
			continue
		}
		cost := row.sendCost()
		multiple := "-"
		written := "-"
		if row.Case == "" {
			single = cost
		}
		var goals []string
		if single.micros > 0 {
			times := rounded(cost.micros/single.micros, 2)
			multiple = fmt.Sprintf("%.2f", times)
			if row.Sends > 0 {
				goals = append(goals, outcome(fmt.Sprintf("%g × one value", row.Sends), times <= row.Sends))
			}
		}
		if cost.bytes > 0 {
			written = fmt.Sprintf("%.0f", cost.bytes)
			if row.Written > 0 {
				goals = append(goals, outcome(fmt.Sprintf("%d bytes", row.Written), cost.bytes <= float64(row.Written)))
			}
		}
		fmt.Fprintf(out, "%s%s\t%.1f\t%s\t%s\t%s\n", heading, row.Name, cost.micros, multiple, written, cmp.Or(strings.Join(goals, "; "), "-"))
		heading = ""
	}
	return out.Flush()
}
