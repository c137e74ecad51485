//go:build servers

package dataouttest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/target"
)

const (
	benchDevices     = 1000
	benchInFlight    = 256
	benchPath        = subscriptions.Path + "/bench"
	lagSampleEvery   = 500 * time.Millisecond
	maxFailedPercent = 0.1 // of the notifications; refusals are cheap, and would flatter
)

// subject is a node under measurement, as a process. Each notification of its devices becomes a measurement.
type subject struct {
	b       *testing.B
	process *server.Process
	devices *load.Generator
}

// startSubject subscribes a target to the measurements, unless it is nil.
func startSubject(b *testing.B, to *target.Config) *subject {
	ctx := b.Context()
	process, err := server.Start(ctx, server.Options{Program: benchProgram(b), Flags: []string{"--outbound-targets", "127.0.0.1"}, Data: b.TempDir()})
	must(b, err)
	s := &subject{b: b, process: process}
	b.Cleanup(s.stop)
	s.devices, err = load.Open(load.Options{Target: process.CoAP(), Devices: benchDevices, Awake: true, Watch: process.Meter()})
	must(b, err)
	b.Cleanup(func() { s.devices.Close() })
	_, err = s.devices.Register(ctx, 0, benchDevices, benchInFlight)
	must(b, err)
	must(b, api.MapTemperature(ctx, process.API()))
	must(b, s.devices.Observe(ctx, process.API(), benchDevices))
	s.notifyOnce() // behind it, the answers to the Observes are committed too
	if to != nil {
		body, err := json.Marshal(subscriptions.Change{Name: "bench", Kinds: []string{"measurements"}, Target: to})
		must(b, err)
		s.call(http.MethodPost, subscriptions.Path, body)
	}
	return s
}

func (s *subject) stop() { must(s.b, s.process.Kill()) }

func (s *subject) call(method, path string, body []byte) []byte {
	answer, err := api.Call(s.b.Context(), method, s.process.API()+path, body)
	must(s.b, err)
	return answer
}

func (s *subject) readStatus() (*subscriptions.Status, error) {
	var shown subscriptions.Subscription
	body, err := api.Call(s.b.Context(), http.MethodGet, s.process.API()+benchPath, nil)
	if err == nil {
		err = json.Unmarshal(body, &shown)
	}
	return shown.Status, err
}

func (s *subject) status() *subscriptions.Status {
	status, err := s.readStatus()
	must(s.b, err)
	return status
}

// notify has the devices notify at a rate, whatever the node does. A warm-up comes first.
func (s *subject) notify(rate int, duration time.Duration) load.Result {
	return s.checkAnswers(s.devices.Run(s.b.Context(), load.Traffic{Kind: load.Notify, Rate: rate, Duration: duration}))
}

// notifyOnce has each device notify once.
func (s *subject) notifyOnce() {
	s.checkAnswers(s.devices.Once(s.b.Context(), load.Notify, 0, benchDevices, benchInFlight))
}

func (s *subject) checkAnswers(r load.Result, err error) load.Result {
	must(s.b, err)
	if 100*r.Failed() > maxFailedPercent {
		s.b.Fatalf("too many notifications failed: %s", &r)
	}
	return r
}

func (s *subject) usedCPU() time.Duration {
	used, err := s.process.Meter().CPU()
	must(s.b, err)
	return used
}

// liveHeap collects the node's garbage, and returns the MiB that are left.
func (s *subject) liveHeap() float64 {
	s.call(http.MethodGet, "/debug/pprof/heap?gc=1", nil)
	bytes, err := server.Counter(s.b.Context(), s.process.API(), "go_memstats_heap_alloc_bytes")
	must(s.b, err)
	return bytes / (1 << 20)
}

// watchLag samples the lag until the returned function is called, which gives the largest one.
func (s *subject) watchLag() (largest func() time.Duration) {
	var (
		sampling sync.WaitGroup
		done     = make(chan struct{})
		seconds  float64
		failure  error
	)
	sampling.Go(func() {
		for ticks := time.Tick(lagSampleEvery); ; {
			select {
			case <-done:
				return
			case <-ticks:
			}
			status, err := s.readStatus()
			if err == nil && status.UnreachableShards > 0 {
				err = fmt.Errorf("%d shards did not tell their lag", status.UnreachableShards)
			}
			if failure = err; err != nil {
				return
			}
			seconds = max(seconds, status.Lag)
		}
	})
	return func() time.Duration {
		close(done)
		sampling.Wait()
		must(s.b, failure)
		return time.Duration(seconds * float64(time.Second))
	}
}

// awaitDrained waits until nothing waits in the log. It fails if the subscription stands still.
func (s *subject) awaitDrained() *subscriptions.Status {
	var delivered uint64
	for progress, ticks := time.Now(), time.Tick(100*time.Millisecond); ; <-ticks {
		switch status := s.status(); {
		case status.Lag == 0 && status.UnreachableShards == 0:
			return status
		case status.Delivered > delivered:
			delivered, progress = status.Delivered, time.Now()
		case time.Since(progress) > patience:
			s.b.Fatalf("the subscription stands still: %+v, %+v", status, status.LastError)
		}
	}
}

// startProfile records the node's CPU profile for up to 20 s, if profiles are wanted. The returned
// function waits for it, and saves it under the name of the case.
func (s *subject) startProfile(duration time.Duration) (save func()) {
	folder := os.Getenv("DATAOUT_PROFILES")
	if folder == "" {
		return func() {}
	}
	var (
		recording sync.WaitGroup
		profile   []byte
		err       error
	)
	recording.Go(func() {
		url := fmt.Sprintf("%s/debug/pprof/profile?seconds=%.0f", s.process.API(), min(max(duration.Seconds(), 1), 20))
		profile, err = api.Call(s.b.Context(), http.MethodGet, url, nil)
	})
	return func() {
		recording.Wait()
		must(s.b, cmp.Or(err, os.MkdirAll(folder, 0o755)))
		must(s.b, os.WriteFile(filepath.Join(folder, path.Base(s.b.Name())+".pprof"), profile, 0o644))
	}
}
