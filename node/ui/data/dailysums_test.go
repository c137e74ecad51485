package data

import (
	"testing"

	"dormouse/node/service/consumption"
)

func TestOnlyAmountsHaveDailySums(t *testing.T) {
	for p, want := range map[consumption.Proposal][2]int{ // the numbers of charts and notes
		{Unit: "l", Kind: "interval"}: {1, 0}, {Unit: "l", Kind: "total"}: {0, 1}, {Unit: "mm"}: {1, 1},
		{Unit: "Cel"}: {0, 1}, {Unit: "%RH"}: {0, 1}, {Unit: "m3/h"}: {0, 1}, {Unit: "kW"}: {0, 1}, {Unit: "dBm"}: {0, 1},
	} {
		p.Series = "a.b"
		summable, notes := summableSeries("7", []string{p.Series}, &consumption.Proposals{Series: []consumption.Proposal{p}})
		if [2]int{len(summable), len(notes)} != want {
			t.Errorf("%+v: sums for %v, and the notes %v", p, summable, notes)
		}
	}
}
