package speed

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/load"
	"dormouse/bench/server/servertest"
)

func TestRunWithRealNodes(t *testing.T) {
	program := []string{servertest.Build(t)}
	table, err := Run(t.Context(), Options{
		Program: program, Against: program, Dir: t.TempDir(), Goals: []Goal{Goals[6], Goals[10]},
		Rounds: 1, Devices: 50, Hot: 10, Duration: 200 * time.Millisecond, Progress: io.Discard,
		Echo: func(context.Context, echo.Options) (echo.Report, error) { return echo.Report{CPUPerExchange: 5}, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	register, notify := table[0].Rounds[0], table[1].Rounds[0]
	if register.Echo != 5 || register.Program.Codes["2.01"] != 50 || register.Against.Codes["2.01"] != 50 || notify.Program.Kind != "notify" {
		t.Errorf("%+v, %+v", register, notify)
	}
}

func TestMediansAndVerdicts(t *testing.T) {
	took := func(cpu time.Duration) *load.Result { return &load.Result{ServerCPU: cpu * time.Microsecond} }
	rounds := []Round{{4000, took(8), took(12)}, {20_000, took(42), took(60)}, {5000, took(40), nil}}
	var text strings.Builder
	if err := (Table{{Goals[0], rounds}, {Goals[1], rounds}, {Goals[2], nil}}).WriteText(&text); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(text.String(), "\n")[1:]
	for i, want := range []string{
		"Register 5.0 40.0 2.10 0.0 35 µs: MISSED 36.0 3.00 0.0",
		"Update, 256 in flight 5.0 40.0 2.10 0.0 2.2 ×: met 36.0 3.00 0.0",
		"Update, 12000/s - - - - not measured - - -",
	} {
		if got := strings.Join(strings.Fields(lines[i]), " "); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
