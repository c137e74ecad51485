package metering

import (
	"strings"
	"testing"
)

func TestFalls(t *testing.T) {
	for _, c := range []struct {
		totals   []float64
		rollover float64
		increase float64
		falls    string
		suspect  bool
	}{
		{[]float64{100, 100, 130}, 0, 30, "", false},
		{[]float64{100, 130, 5, 25}, 0, 50, "reset", false},
		{[]float64{100, 0, 110}, 0, 10, "discarded", false},
		{[]float64{100, 0, 100}, 0, 0, "discarded", false},
		{[]float64{100, 0}, 0, 0, "", true},
		{[]float64{100, 50, 0, 60}, 0, 10, "reset", false}, // a reset to 50, and a glitch
		{[]float64{50052, 0, 0}, 0, 0, "", true},
		{[]float64{50052, 0, 0, 50058}, 0, 6, "discarded", false},
		{[]float64{50052, 10, 0, 50058}, 0, 6, "discarded", false},
		{[]float64{50052, 0, 50051, 50053}, 0, 1, "discarded", false},
		{[]float64{50052, 4294967295, 50056}, 0, 4, "discarded", false},
		{[]float64{50052, 4294967295, 4294967295, 0, 50056}, 0, 4, "discarded", false},
		{[]float64{9e6, 4294967295, 9e6 + 4}, 0, 4, "discarded", false},
		{[]float64{52, 0, 0, 0, 0}, 0, 0, "reset", false},
		{[]float64{52, 0, 0, 0, 0, 60, 62}, 0, 10, "reset reset", false}, // a long glitch
		{[]float64{500, 0, 2, 4, 506, 508}, 0, 12, "reset reset", false},
		{[]float64{50, 0, 2, 900}, 0, 900, "reset", false}, // a real burst after a reset
		{[]float64{100, 0, 40, 80, 96, 100, 104}, 0, 104, "reset", false},
		{[]float64{2, 50000, 50003}, 0, 50001, "", false}, // a burst
		{[]float64{0, 5000, 5000}, 0, 5000, "", false},
		{[]float64{2, 0, 5000, 5001}, 0, 4999, "", false},
		{[]float64{2, 5002, 0, 5004, 5006}, 0, 5004, "discarded", false}, // a glitch between a burst and its confirmation
		{[]float64{2, 5002, 4294967295, 5004, 5006}, 0, 5004, "discarded", false},
		{[]float64{2, 5002, 0, 4294967295, 0, 0, 5004}, 0, 5002, "discarded", false},
		{[]float64{2, 5002, 5001, 5003}, 0, 5001, "discarded", false},
		{[]float64{2, 5002, 5001, 5001}, 0, 4999, "", false},
		{[]float64{2, 5002, 0, 0, 0, 0, 5004, 5006}, 0, 5006, "reset", false},
		{[]float64{100, 50, 40, 30, 20, 10, 102}, 0, 2, "discarded", false},
		{[]float64{100, 4294967295, 4294967295, 4294967295, 4294967295, 0, 0}, 0, 0, "", true},
		{[]float64{4294967295, 100, 102}, 0, 2, "", false},
		{[]float64{50002, 0, 2, 60000, 60002}, 0, 10002, "reset reset", false}, // only the part above 50002 is certain
		{[]float64{3002, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 3002, 3003}, 0, 10, "reset reset", false},
		{[]float64{3002, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 3002}, 0, 3002, "reset", false}, // the reset is established
		{[]float64{3002, 0, 1, 2, 3, 4, 5, 0, 6, 7, 8, 9, 10, 3002}, 0, 3002, "reset discarded", false},
		{[]float64{2, 5000, 3}, 0, 1, "discarded", false},
		{[]float64{50052, 0, 40000, 40001}, 0, 1, "reset", false},
		{[]float64{50052, 0, 0, 0, 0, 50060, 50062}, 0, 10, "reset reset", false},
		{[]float64{990, 0, 992, 994}, 1000, 4, "discarded", false},
		{[]float64{95002, 0, 95006}, 100000, 4, "discarded", false},
		{[]float64{95002, 0, 4294967295, 95006}, 100000, 4, "discarded", false},
		{[]float64{99998, 0}, 100000, 0, "", true},
		{[]float64{99998, 0, 0}, 100000, 2, "rollover", false},
		{[]float64{99998, 0, 3}, 100000, 5, "rollover", false},
		{[]float64{99000, 0, 1500}, 100000, 2500, "rollover", false},
		{[]float64{99998, 4294967295, 3}, 100000, 5, "discarded rollover", false},
		{[]float64{50, 95000, 52}, 100000, 2, "discarded", false},
		{[]float64{990, 5, 990, 994}, 1000, 19, "rollover reset", false},
		{[]float64{990, 15}, 1000, 25, "rollover", false},
		{[]float64{900, 100}, 1000, 200, "rollover", false},
		{[]float64{990, 15, 20}, 0, 5, "reset", false},
		{[]float64{899, 15, 20}, 1000, 5, "reset", false},
		{[]float64{990, 101, 102}, 1000, 1, "reset", false},
		{[]float64{5000, 0, 5002}, 1000, 2, "discarded", false}, // the stated maximum is too low
	} {
		var s CounterState
		var increase float64
		var falls string
		for i, total := range c.totals {
			step := s.Add(CounterReading{At: int64(i + 1), Total: total}, c.rollover)
			if step.Counts {
				increase += step.To - step.From.Total
			}
			if step.Burst.At != 0 {
				increase += step.BurstTo - step.Burst.Total
			}
			falls += " " + step.Previous.String() + " " + step.Fall.String()
		}
		if falls = strings.Join(strings.Fields(falls), " "); increase != c.increase || falls != c.falls || s.IsSuspect() != c.suspect {
			t.Errorf("%v: increase %v, falls %q, suspect %t; want %v, %q, %t", c.totals, increase, falls, s.IsSuspect(), c.increase, c.falls, c.suspect)
		}
	}
}
