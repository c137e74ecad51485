package speed

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/load"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

func goal(t *testing.T, name string) Goal {
	i := slices.IndexFunc(Goals, func(g Goal) bool { return g.Name == name })
	if i < 0 {
		t.Fatalf("no goal %q", name)
	}
	return Goals[i]
}

// fullLoadEcho takes 5 ns, and refuses to run at a rate.
func fullLoadEcho(_ context.Context, o echo.Options) (echo.Report, error) {
	if o.Rate != 0 {
		return echo.Report{}, errors.New("an echo at a rate")
	}
	return echo.Report{CPUPerExchange: 5}, nil
}

func TestRunWithRealNodes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program := []string{servertest.Build(t)}
	table, err := Run(t.Context(), Options{
		Program: program, Against: program, Dir: t.TempDir(), Goals: []Goal{goal(t, "Register"), goal(t, "notification, stored, 10000/s")},
		Rounds: 1, Devices: 50, Hot: 10, Duration: 200 * time.Millisecond, Progress: io.Discard,
		Echo: fullLoadEcho,
	})
	if err != nil {
		t.Fatal(err)
	}
	register, notify := table[0].Rounds[0], table[1].Rounds[0]
	if register.Echo != 5 || register.Program.Codes["2.01"] != 50 || register.Against.Codes["2.01"] != 50 || notify.Program.Kind != "notify" {
		t.Errorf("%+v, %+v", register, notify)
	}
}

// The endpoints stay in memory here: each sleep would take 10 s.
func TestSleepersWithRealNodes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program := []string{servertest.Build(t)}
	table, err := Run(t.Context(), Options{
		Program: program, Against: program, Dir: t.TempDir(), Goals: Goals[:3],
		Rounds: 2, Sleepers: 50, AgainstSleepers: 20, Duration: time.Second, Progress: io.Discard, Echo: fullLoadEcho,
	})
	if err != nil {
		t.Fatal(err)
	}
	for i, code := range []string{"2.04", "2.04", "ACK"} {
		row := table[i]
		if len(row.Rounds) != 2 || row.Quotient != mostGrowth {
			t.Fatalf("%+v", row)
		}
		for _, r := range row.Rounds {
			if r.Program.Kind != row.Kind.String() || r.Program.Codes[code] != 50 || r.Against.Codes[code] != 20 || r.Program.Sessions == nil || r.Program.ServerCPU <= 0 {
				t.Errorf("%s: %v against %v", row.Name, r.Program, r.Against)
			}
		}
	}
}

// Run fails unless the node has the measurements, alarms and deliveries of each case.
func TestCasesWithRealNodes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	cases := slices.DeleteFunc(slices.Clone(Goals), func(g Goal) bool { return g.Case == "" })
	table, err := Run(t.Context(), Options{
		Program: []string{servertest.Build(t)}, Dir: t.TempDir(), Goals: cases,
		Rounds: 2, Sleepers: 20, Duration: time.Second, Progress: io.Discard, Echo: fullLoadEcho,
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range table {
		if len(row.Rounds) != 2 || row.Rounds[1].Program.Codes["2.04"] != 20 {
			t.Errorf("%+v", row)
		}
	}
}

func TestWorkThatWasNotDoneFails(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ctx := t.Context()
	f := &fleet{subject: subject{options: &Options{Dir: t.TempDir()}, command: []string{servertest.Build(t)}}, size: 5}
	t.Cleanup(func() { _ = f.close() })
	if err := f.prepare(ctx, Goals[0]); err != nil {
		t.Fatal(err)
	}
	expect := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	f.values++
	expect(f.checkWork(ctx), "reported 1 values, but the nodes stored 0")
	f.handshakes = -1
	expect(f.checkWork(ctx), "new handshakes")
}

func TestMediansAndVerdicts(t *testing.T) {
	// rounds takes µs; the echo's median is 5.04.
	rounds := func(program, against []float64) (list []Round) {
		took := func(cpu []float64, i int) *load.Result {
			if i >= len(cpu) {
				return nil
			}
			return &load.Result{ServerCPU: time.Duration(cpu[i] * 1000)}
		}
		for i := range program {
			list = append(list, Round{[]time.Duration{5040, 20_000, 4000}[i], took(program, i), took(against, i)})
		}
		return list
	}
	type cpu = []float64
	for _, tt := range []struct {
		name             string
		program, against cpu
		want             string
	}{
		{"Send from sleep, stored", cpu{8, 77, 75}, cpu{100, 90, 110}, "5.0 75.0 15.00 0.0 100.0 20.00 0.0 0.75 quotient 0.75: met"},
		{"Send from sleep, stored", cpu{76}, cpu{100}, "5.0 76.0 15.20 0.0 100.0 20.00 0.0 0.76 quotient 0.75: MISSED"},
		{"Send from sleep, stored", cpu{51}, nil, "5.0 51.0 10.20 0.0 - - - - -"},
		{"Register", cpu{41, 42, 43}, cpu{38, 40, 42}, "5.0 42.0 8.40 0.0 40.0 8.00 0.0 1.05 no worse (1.05): met; 35 µs: MISSED"},
		{"Update, 256 in flight", cpu{11, 11, 11}, cpu{9.5, 10, 10.5}, "5.0 11.0 2.20 0.0 10.0 2.00 0.0 1.10 no worse (1.05): MISSED; 2.2 × echo: met"},
		{"Update, 2000/s", cpu{30}, cpu{60}, "5.0 30.0 6.00 0.0 60.0 12.00 0.0 0.50 no worse: too few rounds"},
		{"Update, 2000/s", nil, nil, "- - - - - - - - not measured"},
	} {
		var text strings.Builder
		if err := (Table{{goal(t, tt.name), rounds(tt.program, tt.against)}}).WriteText(&text); err != nil {
			t.Fatal(err)
		}
		line := strings.Split(text.String(), "\n")[1]
		if got, want := strings.Join(strings.Fields(line), " "), tt.name+" "+tt.want; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestSendsAreComparedWithOneValue(t *testing.T) {
	round := func(cpu time.Duration, written int64) Round {
		return Round{Program: &load.Result{ServerCPU: cpu * time.Microsecond, ServerWritten: written}}
	}
	table := Table{
		{Goals[0], []Round{round(50, 0)}},
		{goal(t, "upload of 96 readings"), []Round{round(900, 9000), round(200, 1000), round(400, 6000)}},
	}
	var text strings.Builder
	err := table.WriteText(&text)
	const want = "stored 50.0 1.00 - - upload of 96 readings 300.0 6.00 3500 6 × one value: met; 3000 bytes: MISSED"
	if err != nil || !strings.HasSuffix(strings.Join(strings.Fields(text.String()), " "), want) {
		t.Errorf("%v:\n%s", err, &text)
	}
}
