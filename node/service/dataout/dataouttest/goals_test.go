//go:build servers

package dataouttest

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"dormouse/bench/chaos"
	"dormouse/bench/chaos/history"
	"dormouse/bench/load"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/target"
)

// fullDuration is that of the goals. A shorter run also has a smaller backlog.
const fullDuration = time.Minute

// BenchmarkGoals measures data out against its goals; `make bench-dataout` runs it.
// docs/internals/benchmarks.md has the method. A missed goal is printed, and only a wrong delivery fails the benchmark.
func BenchmarkGoals(b *testing.B) {
	benchProgram(b)
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("DATAOUT_FOR"), fullDuration.String()))
	if err != nil || duration < time.Second {
		b.Fatalf("FOR=%s is no duration of a second or more", os.Getenv("DATAOUT_FOR"))
	}
	run := func(name string, measure func(*testing.B, time.Duration)) {
		b.Run(name, func(b *testing.B) {
			average, _ := os.ReadFile("/proc/loadavg")
			minute, _, _ := strings.Cut(string(average), " ")
			fmt.Printf("\n%s, for %v; the load average before it is %s\n", name, duration, minute)
			measure(b, duration)
			b.ReportMetric(0, "ns/op")
		})
	}
	run("none", measureNoSubscriber)
	run("down", measureTargetDown)
	targets := []struct {
		name string
		rate int
	}{{"nats", 10_000}, {"kafka", 10_000}, {"postgresql", 10_000}, {"webhook-batch", 10_000}, {"mqtt", 5000}, {"webhook", 5000}}
	for _, t := range targets {
		run(t.name, func(b *testing.B, d time.Duration) { measureThroughput(b, t.name, t.rate, d) })
	}
	for _, t := range targets {
		run("delay-"+t.name, func(b *testing.B, d time.Duration) { measureDelay(b, t.name, d/3) })
	}
	run("customers", measureCustomers)
	run("kill", measureKill)
	run("backlog", measureBacklog)
}

func benchProgram(b *testing.B) string {
	program := os.Getenv("DATAOUT_PROGRAM")
	if program == "" {
		b.Skip("make bench-dataout runs this")
	}
	return program
}

func printFigure(name, format string, args ...any) {
	fmt.Printf("  %-22s%s\n", name, fmt.Sprintf(format, args...))
}

func printGoal(met bool, goal, format string, args ...any) {
	verdict := "MISSED"
	if met {
		verdict = "met"
	}
	printFigure(verdict, "%s (goal: %s)", fmt.Sprintf(format, args...), goal)
}

func printLoad(name string, r load.Result) {
	printFigure(name, "%.0f notifications/s, each %.1f µs of the node's CPU; devices wait %v at p99; RSS %d MiB",
		r.Rate, micros(r.ServerCPU), roundDelay(r.Latency.P99), r.ServerRSS>>20)
}

func micros(d time.Duration) float64           { return float64(d) / float64(time.Microsecond) }
func roundDelay(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }

// measureBaseline prints what a load costs a new node without subscribers.
func measureBaseline(b *testing.B, rate int, duration time.Duration) {
	s := startSubject(b, nil)
	printLoad("without subscribers", s.notify(rate, duration))
	s.stop()
}

// measureNoSubscriber asks the test that can count single bytes and allocations.
func measureNoSubscriber(b *testing.B, duration time.Duration) {
	const test = "TestNothingIsLoggedWithoutAReader"
	out, err := exec.Command("go", "test", "-vet=off", "-count=1", "-v", "-run", "^"+test+"$", "dormouse/actors/endpoint").CombinedOutput()
	passed := err == nil && strings.Contains(string(out), "--- PASS: "+test)
	if !passed {
		b.Errorf("%v\n%s", err, out)
	}
	s := startSubject(b, nil)
	save := s.startProfile(duration)
	printLoad("without subscribers", s.notify(10_000, duration))
	save()
	printGoal(passed, "no more bytes or allocations", "%s of actors/endpoint", test)
}

// measureTargetDown loads two nodes in turns, so that both see the same moods of the machine.
func measureTargetDown(b *testing.B, duration time.Duration) {
	const rate, turns, maxMoreCPU, maxMoreGrowth = 10_000, 6, 25, 32
	sink := startSink(b, "webhook", false)
	sink.Stop()
	nodes := [2]*subject{startSubject(b, nil), startSubject(b, &sink.config)}
	var cpu, early, late [2]float64
	for turn := range turns {
		for _, i := range [2]int{turn % 2, 1 - turn%2} {
			save := func() {}
			if i == 1 && turn == turns-1 {
				save = nodes[i].startProfile(duration / turns)
			}
			cpu[i] += micros(nodes[i].notify(rate, duration/turns).ServerCPU) / turns
			save()
			switch turn {
			case 1:
				early[i] = nodes[i].liveHeap()
			case turns - 1:
				late[i] = nodes[i].liveHeap()
			}
		}
	}
	status := nodes[1].status()
	if status.State != subscriptions.Failing || status.Delivered+status.Gaps > 0 || status.DeadLetters > 0 {
		b.Fatalf("the changes do not just wait: %+v", status)
	}
	for i, name := range []string{"without subscribers", "target down"} {
		printFigure(name, "%.1f µs of CPU for a notification at %d/s; live heap %.0f MiB after a third, %.0f MiB at the end", cpu[i], rate, early[i], late[i])
	}
	more, growth := 100*(cpu[1]/cpu[0]-1), (late[1]-early[1])-(late[0]-early[0])
	printGoal(more <= maxMoreCPU, fmt.Sprintf("at most %d %%", maxMoreCPU), "%.0f %% more CPU", more)
	printGoal(growth <= maxMoreGrowth, fmt.Sprintf("flat, at most %d MiB", maxMoreGrowth), "the heap grows by %.0f MiB more", growth)
}

// deliverLoad runs a load without subscribers, and then with the sink. It returns the largest lag
// when all has arrived.
func deliverLoad(b *testing.B, sink *sink, rate int, duration time.Duration) (load.Result, time.Duration) {
	measureBaseline(b, rate, duration)
	s := startSubject(b, &sink.config)
	save, largestLag := s.startProfile(duration), s.watchLag()
	r := s.notify(rate, duration)
	status := s.awaitDrained()
	lag := largestLag()
	save()
	printLoad("with the subscription", r)
	expectArrival(b, sink, status, int(r.Codes["ACK"]))
	return r, lag
}

// expectArrival fails unless the server itself has all that the node has delivered, which is at
// least what the devices were acknowledged.
func expectArrival(b *testing.B, sink *sink, status *subscriptions.Status, acknowledged int) {
	if int(status.Delivered) < acknowledged || status.DeadLetters > 0 || status.Gaps > 0 {
		b.Fatalf("%d notifications were acknowledged, but: %+v, %+v", acknowledged, status, status.LastError)
	}
	Eventually(b, func() error {
		if count := sink.count(); count < int(status.Delivered) {
			return fmt.Errorf("the server has %d of %d messages", count, status.Delivered)
		}
		return nil
	})
}

func measureThroughput(b *testing.B, name string, rate int, duration time.Duration) {
	const maxLag = 2 * time.Second
	r, lag := deliverLoad(b, startSink(b, name, false), rate, duration)
	printGoal(r.Rate >= 0.99*float64(rate) && lag < maxLag, fmt.Sprintf("%d/s with a lag under %v", rate, maxLag), "%.0f/s, largest lag %v", r.Rate, roundDelay(lag))
}

func measureDelay(b *testing.B, name string, duration time.Duration) {
	const rate, maxP99 = 1000, 100 * time.Millisecond
	sink := startSink(b, name, true)
	deliverLoad(b, sink, rate, duration)
	delays := sink.delays()
	delays = delays[min(len(delays), int(min(duration/10, 2*time.Second).Seconds()*rate)):] // the warm-up, in which the node connects
	quantile := func(q float64) time.Duration { return roundDelay(history.Quantile(delays, q)) }
	printGoal(quantile(0.99) < maxP99, fmt.Sprintf("p99 under %v", maxP99), "from commit to target p50 %v, p99 %v, at most %v", quantile(0.5), quantile(0.99), quantile(1))
}

// measureKill has the chaos tool kill one node of three every 15 s, and at least once.
func measureKill(b *testing.B, duration time.Duration) {
	const maxRepeated, maxStalled = 2 * time.Second, 10 * time.Second
	o := chaos.Options{
		Program: benchProgram(b), Dir: b.TempDir(), Nodes: 3, Devices: 10_000, Rate: 2500, Orders: 1, Faults: []string{"kill"},
		Every: min(duration, 15*time.Second), Seed: 1, Recovery: time.Minute,
	}
	o.For = max(duration, o.Every+maxStalled)
	if o.Every < maxStalled { // no second kill may come
		o.For = 2*o.Every - time.Millisecond
	}
	var verdict *history.Verdict
	for _, name := range []string{"without subscribers", "with the subscription"} {
		r, err := chaos.Run(b.Context(), o)
		must(b, err)
		if verdict = r.Verdict; !r.OK() {
			b.Errorf("%s: %v", name, verdict.Examples)
		}
		var outage time.Duration
		for _, one := range verdict.Figures.Outages {
			outage = max(outage, one.Until)
		}
		printFigure(name, "%d kills at %d exchanges/s; devices are served again within %v", r.Faults["kill"], o.Rate, roundDelay(outage))
		o.DataOut = true
	}
	d, broken := verdict.Figures.DataOut, verdict.Violations
	if d.Kills == 0 || d.Acknowledged == 0 {
		b.Fatalf("nothing was measured: %+v", d)
	}
	printGoal(broken[history.Undelivered] == 0, "none", "%d of %d values lost", broken[history.Undelivered], d.Acknowledged)
	printGoal(broken[history.Overtaken] == 0, "none", "%d out of order", broken[history.Overtaken])
	printGoal(d.Repeated <= maxRepeated, fmt.Sprint("at most ", maxRepeated), "%v repeated, %d messages in all", roundDelay(d.Repeated), d.Duplicates)
	printGoal(d.Stalled <= maxStalled, fmt.Sprint("within ", maxStalled), "all shards deliver again after %v", roundDelay(d.Stalled))
}

// measureBacklog fills the log while NATS is down, and times how it drains.
func measureBacklog(b *testing.B, duration time.Duration) {
	rounds := int(1_000_000 / benchDevices * duration / fullDuration)
	size := rounds * benchDevices
	fill := func(name string, to *target.Config) *subject {
		s := startSubject(b, to)
		began, cpu := time.Now(), s.usedCPU()
		for range rounds {
			s.notifyOnce()
		}
		printFigure(name, "%d notifications in %.1f s, each %.1f µs of the node's CPU", size, time.Since(began).Seconds(), micros(s.usedCPU()-cpu)/float64(size))
		return s
	}
	fill("without subscribers", nil).stop()
	sink := startSink(b, "nats", false)
	sink.Stop()
	s := fill("target down", &sink.config)

	s.call(http.MethodPost, benchPath+"/pause", nil) // with the resume, this ends the wait for the next try
	sink.Start()
	save, began, cpu := s.startProfile(duration/3), time.Now(), s.usedCPU()
	s.call(http.MethodPost, benchPath+"/resume", nil)
	status := s.awaitDrained()
	took, used := time.Since(began), s.usedCPU()-cpu
	peak, err := s.process.Meter().PeakMemory()
	must(b, err)
	save()
	expectArrival(b, sink, status, size)
	printFigure("draining", "%.0f messages/s, each %.1f µs of the node's CPU; peak RSS %d MiB", float64(size)/took.Seconds(), micros(used)/float64(size), peak>>20)
	printGoal(took <= duration, fmt.Sprintf("none set aside, within %v", duration), "%d delivered in %.1f s, %d set aside", status.Delivered, took.Seconds(), status.DeadLetters)
}
