package widthtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/internal/util/timing"
	"dormouse/node/admin"
)

var (
	program    = flag.String("program", "../../../bin/dormouse", "the `path` of the program to measure")
	sizes      = flag.String("sizes", "2000,20000,200000", "the `numbers` of devices, in ascending order; each is a multiple of 2000")
	nodeCounts = flag.String("nodes", "1,3", "the `numbers` of nodes")
	only       = flag.String("only", "", "a regular `expression` that selects jobs by name")
	days       = flag.Int("days", 30, "the `number` of daily readings that each device has for the jobs beside Sends; 0 omits these jobs")
	patience   = flag.Duration("patience", 10*time.Minute, "the longest `time` that one step may take")
	profiles   = flag.String("profiles", "", "a `folder` that gets CPU profiles of the first node")
	byCPU      = flag.Bool("by-cpu", false, "judge jobs by their CPU time instead of their wall time, for a machine that has other work")
)

// BenchmarkWidth runs the jobs on each cluster and fleet. It fails if a job has a wrong result or exceeds a limit.
func BenchmarkWidth(b *testing.B) {
	p := readYAML[plan](b, "jobs.yaml")
	untimed := readUntimed(b)
	selected, err := regexp.Compile(*only)
	check(b, err)
	var results []result
	for _, nodes := range numbers(b, *nodeCounts) {
		for _, size := range numbers(b, *sizes) {
			b.Run(fmt.Sprintf("nodes=%d/devices=%d", nodes, size), func(b *testing.B) {
				s := startSite(b, nodes, size)
				if *profiles != "" {
					defer s.recordProfiles(*profiles)()
				}
				s.populate(p)
				document, err := s.request(b.Context(), "GET", admin.DocumentPath, "", "")
				check(b, err)
				for i, j := range p.allJobs(readRoutes(b, document), untimed) {
					if selected.MatchString(j.name()) && (*days > 0 || !j.BesideSends) {
						s.values["tag"] = "job" + strconv.Itoa(i)
						r := s.measure(j)
						results = append(results, r)
						if testing.Verbose() {
							b.Logf("%s: %v %s", j.name(), r.wall.Round(time.Millisecond), r.faults(results, *byCPU))
						}
					}
				}
			})
		}
	}
	if len(results) == 0 {
		b.Fatal("no job has run")
	}
	flagged := writeReport(os.Stdout, results, *byCPU)
	if flagged > 0 {
		b.Errorf("%d of %d results are wrong or exceed a limit", flagged, len(results))
	}
}

// recordProfiles saves one CPU profile after another until stop is called.
func (s *site) recordProfiles(folder string) (stop func()) {
	check(s.b, os.MkdirAll(folder, 0o777))
	var isStopped atomic.Bool
	var recording errgroup.Group
	recording.Go(func() (err error) {
		for i := 0; err == nil && !isStopped.Load(); i++ {
			var profile []byte
			profile, err = api.CPUProfile(s.b.Context(), s.address, 10*time.Second)
			name := fmt.Sprintf("%dnodes-%ddevices-%d.pprof", len(s.nodes.List()), s.size, i)
			err = cmp.Or(err, os.WriteFile(filepath.Join(folder, name), profile, 0o666))
		}
		return err
	})
	return func() {
		isStopped.Store(true)
		check(s.b, recording.Wait())
	}
}

func numbers(b *testing.B, list string) (all []int) {
	for text := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(text)
		check(b, err)
		all = append(all, n)
	}
	return all
}

// measure runs a job with its preparation and its checks. A short job that only reads is repeated, and the median counts.
func (s *site) measure(j job) result {
	r := result{job: j, nodes: len(s.nodes.List()), size: s.size, items: 1}
	r.err = s.runAll(j.Before)
	switch {
	case r.err != nil:
		return r
	case j.BesideSends:
		r = s.timeBesideSends(r)
	default:
		s.awaitIdle()
		runs := []result{s.timeOnce(r)}
		if j.onlyReads() && runs[0].err == nil && runs[0].time(*byCPU) < time.Second {
			runs = append(runs, s.timeOnce(r), s.timeOnce(r))
		}
		slices.SortFunc(runs, func(a, b result) int { return cmp.Compare(a.time(*byCPU), b.time(*byCPU)) })
		r = runs[len(runs)/2]
		for _, run := range runs {
			r.err = cmp.Or(r.err, run.err)
			r.memory = max(r.memory, run.memory)
		}
	}
	r.err = cmp.Or(r.err, s.runAll(j.After))
	return r
}

// timeOnce runs the job of r, and fills in its cost.
func (s *site) timeOnce(r result) result {
	j := r.job
	line, input := s.expand(j.Run), s.expand(j.Input)
	var commands commandUsage
	stopWatching := func() (int64, error) { return 0, nil }
	if j.Export {
		stopWatching = s.watchMemory(&commands)
	}
	cpuBefore, began := s.cpu(), time.Now()
	output, err := s.run(line, input, j.Type, &commands)
	if err == nil && j.Until != nil {
		err = s.verify(j.step, output) // saves the ID that the following steps need
		err = cmp.Or(err, s.runAll(j.Until))
	}
	r.wall, r.cpu = time.Since(began), s.cpu()-cpuBefore+commands.cpu
	memory, memoryErr := stopWatching()
	r.memory = memory

	r.err = cmp.Or(err, memoryErr, s.verify(j.step, output))
	if j.Items != "" || j.Want != "" {
		r.items = max(1, s.number(cmp.Or(j.Items, j.Want)))
	} else {
		r.items = max(1, longestList(output))
	}
	return r
}

// longestList returns the length of the longest array among the fields of a JSON object, or 0 for any other output.
func longestList(output []byte) (length int) {
	var fields map[string]any
	_ = json.Unmarshal(output, &fields)
	for _, field := range fields {
		list, _ := field.([]any)
		length = max(length, len(list))
	}
	return length
}

// watchMemory samples the live memory of the nodes and the resident memory of the running command. stop returns the
// largest increase.
func (s *site) watchMemory(commands *commandUsage) (stop func() (int64, error)) {
	before, err := s.liveMemory()
	ofNodes, ofCommand := before, int64(0)
	ctx, cancel := context.WithCancel(s.b.Context())
	var sampling sync.WaitGroup
	sampling.Go(func() {
		// Each sample costs a collection, so the pauses grow to keep this cost small beside that of the job.
		for pause := 100 * time.Millisecond; err == nil && timing.Sleep(ctx, pause); pause = min(2*pause, 2*time.Second) {
			var live int64
			live, err = s.liveMemory()
			ofNodes = max(ofNodes, live)
		}
	})
	sampling.Go(func() {
		for timing.Sleep(ctx, 20*time.Millisecond) {
			resident, _ := server.Meter{PID: int(commands.pid.Load())}.Memory() // 0 while no command runs
			ofCommand = max(ofCommand, resident)
		}
	})
	return func() (int64, error) {
		cancel()
		sampling.Wait()
		return ofNodes - before + ofCommand, err
	}
}

// liveMemory makes the nodes collect their garbage, and returns the size of their heaps without the block cache. Resident
// memory would not show what a job keeps: any long read fills the cache and the collector's headroom up to their limits.
func (s *site) liveMemory() (total int64, err error) {
	const heap, cache = "go_gc_heap_live_bytes", "dormouse_store_cache_bytes"
	for _, node := range s.nodes.List() {
		_, err = api.Call(s.b.Context(), "GET", node.API()+"/debug/pprof/heap?gc=1", nil)
		if err != nil {
			return 0, err
		}
		sizes, err := server.Metrics(s.b.Context(), node.API(), []string{heap, cache})
		if err != nil || len(sizes) != 2 {
			return 0, cmp.Or(err, errors.New("a metric of the node's memory is missing"))
		}
		total += int64(sizes[heap] - sizes[cache])
	}
	return total, nil
}

// timeBesideSends measures the latency of Sends while the job of r runs. Before the first such job, it adds the history and
// measures their latency alone.
func (s *site) timeBesideSends(r result) result {
	if s.latencyAlone == 0 {
		check(s.b, s.addHistory())
		s.awaitCompactions()
		var err error
		s.latencyAlone, err = s.latencyDuring(func() { timing.Sleep(s.b.Context(), 10*time.Second) })
		check(s.b, err)
	}
	s.awaitIdle()
	beside, err := s.latencyDuring(func() { r = s.timeOnce(r) })
	r.latencyAlone = s.latencyAlone
	r.latencyBeside = beside
	r.err = errors.Join(r.err, err)
	return r
}

// latencyDuring returns the 99th percentile of the latency of 2000 Sends a second while work runs. Only the first half
// of the fleet sends, because operations are queued for the other half.
func (s *site) latencyDuring(work func()) (time.Duration, error) {
	const warmUp = 2 * time.Second // of package load
	stop := make(chan struct{})
	var sends load.Result
	var err error
	var sending sync.WaitGroup
	sending.Go(func() {
		sends, err = s.devices.Run(s.b.Context(), load.Traffic{Kind: load.Send, Hot: s.size / 2, Rate: 2000, Duration: 24 * time.Hour, Stop: stop})
	})
	timing.Sleep(s.b.Context(), warmUp)
	work()
	close(stop)
	sending.Wait()
	return sends.Latency.P99, allSucceeded(sends, err)
}
