package runner

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/bench/server"
)

const (
	dropsMetric   = "dormouse_datagrams_kernel_drops_total"
	waitingMetric = "dormouse_waiting_room_datagrams"
)

// metrics reads the nodes' metrics beside the devices, which a slow API would delay.
type metrics struct {
	apis, names []string
	requests    chan reading               // readings in addition to the one in each second
	counting    sync.Mutex                 // guards counted
	counted     map[[2]string]float64      // each counter as last read, by API and name
	phases      map[string]results.Figures // complete when watch has returned
	idle        []time.Time                // when no datagram waited at any node; complete when watch has returned
	firstDown   atomic.Bool                // the first node stays down, and is no longer read
}

// reading is a request to read the metrics now. A phase makes at most two: before its kill, and at its end.
type reading struct {
	endOf string        // the name of the phase that ends, if done is nil
	done  chan struct{} // closed after the reading
}

// readSoon requests a reading without waiting for it. The returned channel is closed when it has been made.
func (m *metrics) readSoon() <-chan struct{} {
	done := make(chan struct{})
	m.requests <- reading{done: done}
	return done
}

// firstKilled records that the counters of the first node will start from zero again.
func (m *metrics) firstKilled() {
	m.counting.Lock()
	defer m.counting.Unlock()
	maps.DeleteFunc(m.counted, func(key [2]string, _ float64) bool { return key[0] == m.apis[0] })
}

func (r *run) newMetrics() *metrics {
	m := &metrics{
		names:    []string{dropsMetric, waitingMetric, "dormouse_waiting_room_bytes"},
		requests: make(chan reading, 2*len(r.scenario.Phases)),
		counted:  map[[2]string]float64{}, phases: map[string]results.Figures{},
	}
	if r.scenario.LeavesNodeDown() { // r.API is that of another node
		m.apis = append(m.apis, r.Process.API())
	} else if r.API != "" {
		m.apis = append(m.apis, r.API)
	}
	for _, p := range r.Others {
		m.apis = append(m.apis, p.API())
	}
	for _, p := range r.scenario.Phases {
		for _, t := range p.Thresholds {
			if name := t.NodeMetric(); name != "" && !slices.Contains(m.names, name) {
				m.names = append(m.names, name)
			}
		}
	}
	return m
}

// watch reads once a second and on request, until the channel of requests is closed.
func (m *metrics) watch(ctx context.Context) {
	for f, ticks := (results.Figures{}), time.Tick(time.Second); ; {
		select {
		case <-ticks:
			m.read(ctx, f)
		case request, open := <-m.requests:
			if !open {
				return
			}
			m.read(ctx, f)
			if request.done != nil {
				close(request.done)
				continue
			}
			if drops, known := f[dropsMetric]; known {
				f["server.drops"] = drops
			}
			m.phases[request.endOf] = f
			f = results.Figures{}
		}
	}
}

// read brings the figures of a phase up to date: how much each counter has grown,
// and each gauge with its peak. They are sums over the nodes.
func (m *metrics) read(ctx context.Context, f results.Figures) {
	m.counting.Lock()
	defer m.counting.Unlock()
	gauges := results.Figures{}
	complete := true
	apis := m.apis
	if m.firstDown.Load() {
		apis = apis[1:]
	}
	for _, base := range apis {
		values, err := server.Metrics(ctx, base, m.names)
		complete = complete && err == nil
		for name, v := range values {
			if !strings.HasSuffix(name, "_total") {
				gauges[name] += v
				continue
			}
			key := [2]string{base, name}
			if v < m.counted[key] { // the node has restarted
				m.counted[key] = 0
			}
			f[name] = f[name] + v - m.counted[key]
			m.counted[key] = v
		}
	}
	if waiting, known := gauges[waitingMetric]; known && complete && waiting == 0 {
		m.idle = append(m.idle, time.Now())
	}
	for _, name := range m.names {
		if v, known := gauges[name]; known && complete {
			f[name], f[name+scenario.PeakSuffix] = v, max(v, f[name+scenario.PeakSuffix])
		} else if !strings.HasSuffix(name, "_total") {
			delete(f, name)
		}
	}
}
