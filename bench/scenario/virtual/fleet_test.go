package virtual

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"
	"time"

	"dormouse/bench/crowd"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// server gets each message with its usual reply, and returns what it sends. The
// time counts from the start of the phase "run".
type server func(at time.Duration, m, reply *coap.Message) []*coap.Message

func faithful(_ time.Duration, _, reply *coap.Message) []*coap.Message { return []*coap.Message{reply} }

func usualReply(m *coap.Message) *coap.Message {
	if !m.Code.IsRequest() {
		return exchange.Ack(m)
	}
	reply := exchange.Reply(m, exchange.Answer{Code: coap.Changed}, nil)
	if m.Path() == "rd" {
		reply.Code = coap.Created
		reply.AddLocation("rd/1")
	}
	return reply
}

// play registers 100 devices, runs a phase of 10 s in simulated time, and checks thresholds.
func play(t *testing.T, group, load, expect string, serve server) {
	s, err := scenario.Parse(fmt.Appendf(nil, `
groups: [{name: a, devices: 100, %s}]
phases:
  - {name: join, load: [{group: a, do: register}]}
  - {name: run, duration: 10s, load: [{group: a, %s}], expect: [%s]}`, group, load, expect))
	if err != nil {
		t.Fatal(err)
	}
	epoch, now, r := time.Unix(0, 0), time.Duration(0), results.NewRecorder(s)
	f := New(epoch, s, Options{Plain: []crowd.Server{0}, Seed: 1}, r)
	for i, serve := range []server{faithful, serve} {
		p, start := s.Phases[i], now
		step := func() {
			idle := f.Tick(epoch.Add(now))
			exchangeAll(f, func(m *coap.Message) []*coap.Message { return serve(now-start, m, usualReply(m)) })
			now += idle
		}
		r.BeginPhase(p.Name, results.Usage{At: now})
		for f.Begin(epoch.Add(now), p); now-start < p.Duration || !f.Done() && now-start < p.Timeout; {
			step()
		}
		r.EndPhase(results.Usage{At: now}, false)
		for f.End(); f.Pending() > 0 && now-start < p.Timeout; {
			step()
		}
	}
	f.Abandon()
	for _, v := range r.Report().Verdicts {
		if !v.Met {
			t.Errorf("%s: got %s", v.Threshold, v.Got)
		}
	}
}

func exchangeAll(f *Fleet, serve func(*coap.Message) []*coap.Message) {
	for out := f.Outgoing(); len(out) > 0; out = f.Outgoing() {
		var back []crowd.Datagram
		for _, d := range out {
			var m coap.Message
			_ = coap.Parse(bytes.Clone(d.Payload), &m)
			for _, reply := range serve(&m) {
				back = append(back, crowd.Datagram{From: d.From, Payload: encode(reply)})
			}
		}
		for _, d := range back {
			f.Receive(f.clock(), d.From, d.Payload)
		}
	}
}

// refusing answers all but Register with a code for some time; Empty is silence.
func refusing(code coap.Code, until time.Duration) server {
	return func(at time.Duration, m, reply *coap.Message) []*coap.Message {
		if at < until && m.Path() != "rd" {
			if reply.Code = code; code == coap.Empty {
				return nil
			}
			reply.AddUint(coap.OptMaxAge, 70)
		}
		return []*coap.Message{reply}
	}
}

func separately(_ time.Duration, m, reply *coap.Message) []*coap.Message {
	if !m.Code.IsRequest() {
		return nil
	}
	reply.Type = coap.Confirmable
	return []*coap.Message{exchange.Ack(m), reply}
}

// requesting sends requests after each Update.
func requesting(requests ...*coap.Message) server {
	return func(_ time.Duration, m, reply *coap.Message) []*coap.Message {
		if m.Path() == "rd/1" {
			return append([]*coap.Message{reply}, requests...)
		}
		return []*coap.Message{reply}
	}
}

func request(id uint16, method coap.Code, path, payload string) *coap.Message {
	m := &coap.Message{Code: method, MessageID: id, Token: []byte{1}, Payload: []byte(payload)}
	if m.AddPath(path); method == coap.GET {
		m.AddUint(coap.OptObserve, 0)
	}
	return m
}

func TestFleet(t *testing.T) {
	const once, and = "do: update, once: true", "}, {group: a, "
	reboot := request(1, coap.POST, "3/0/4", "")
	updating := requesting(request(1, coap.PUT, "5/0/0", "version=2\n"), request(2, coap.POST, "5/0/2", ""))
	for _, tt := range []struct {
		name, group, load, expect string
		serve                     server
	}{
		{"rate", "", "do: send, rate: 50", "ok = 500, a.send.rate = 50, a.send.goodput-floor = 100%", faithful},
		{"ramp up", "", "do: update, rate: 0, ramp-to: 200", "ok = 1000", faithful},
		{"ramp down", "", "do: update, rate: 200, ramp-to: 0", "ok = 1000", faithful},
		{"random", "", "do: update, rate: 100, arrivals: random", "ok > 900, ok < 1100, a.update.goodput-floor < 95%", faithful},
		{"bursts", "", "do: update, rate: 10, burst: 5s", "ok = 100, a.update.goodput-floor = 0", faithful},
		{"spread bursts", "", "do: update, rate: 10, burst: 10s, spread: 5s", "ok = 100, offered = 10, a.update.offered = 20", faithful},
		{"count and after", "", "do: send, count: 30, after: 2s", "ok = 30, a.send.first-answer = 2s", faithful},
		{"rate of another phase", "", "do: send, rate: 0.002x join", "offered > 0.0019x join.rate, offered < 0.0021x join.rate", faithful},
		{"count by another phase", "", "do: send, count: 2ms at join", "ok > 0.0019x join.rate, ok < 0.0021x join.rate", faithful},
		{"first try", "", "do: update, rate: 10", "a.update.first-try = 90%, duration > 0.99x run.ok / run.offered", refusing(coap.Empty, time.Second)},
		{"lifetime", "lifetime: 4s", "do: send, rate: 1", "a.update.ok = 300", faithful},
		{"NAT", "nat-timeout: 6s", "do: update, every: 10s", "rebinds = 40, failed = 0", faithful},
		{"loss", "loss: 5%", "do: update, rate: 100", "ok = 1000, a.update.retransmitted > 70, a.update.retransmitted < 150", faithful},
		{"separate responses", "", once, "ok = 100, a.update.retransmitted = 0", separately},
		{"a stall shows in all that was due", "", "do: update, rate: 50", "ok = 500, a.update.p50 > 1s, a.update.max >= 6s", refusing(coap.Empty, 6*time.Second)},
		{"late answers are no rate", "", "do: update, rate: 10", "ok = 100, a.update.rate = 0", refusing(coap.Empty, 10*time.Second)},
		{"the backlog is bounded", "", "do: update, rate: 100", "ok = 800, failed = 200", refusing(coap.Empty, 10*time.Second)},
		{"no answer", "", once, "failed = 100, a.update.retransmitted = 400, a.register.ok = 100", refusing(coap.Empty, time.Hour)},
		{"Max-Age", "", once, "ok = 100, a.update.busy = 100, a.update.p50 >= 70s, a.update.max < 71s", refusing(coap.ServiceUnavailable, time.Second)},
		{"lost registration", "", once, "a.update.failed = 100, a.register.ok = 100", refusing(coap.NotFound, time.Second)},
		{"nobody observes", "", "do: observe" + and + "do: notify, once: true", "ok = 0, failed = 200", faithful},
		{"notify", "", once + and + "do: observe" + and + "do: notify, rate: 10", "a.observe.ok = 100, a.notify.ok >= 99", requesting(request(1, coap.GET, "3303/0", ""))},
		{"a repeated Execute", "", once, "requests = 200, a.register.ok = 100", requesting(reboot, reboot)},
		{"firmware", "", once + and + "do: firmware", "a.firmware.ok = 100, a.register.ok = 100",
			updating},
		{"mute", "firmware-fail: mute", once + and + "do: firmware", "a.firmware.failed = 100, ok = 100", updating},
		{"mute by share", "firmware-fail: mute, firmware-fail-share: 30%", once + and + "do: firmware", "failed > 15, failed < 45", updating},
		{"mute later", "firmware-fail: mute-later, firmware-fail-after: 2s", once + and + "do: send, rate: 20", "a.register.ok = 100, a.send.failed > 90, a.send.ok > 50", updating},
		{"rollback", "firmware-fail: rolls-back, firmware-fail-after: 2s", once, "a.register.ok = 200", updating},
		{"read", "", once + and + "do: read", "a.read.ok = 100", requesting(request(1, coap.GET, "3/0", ""))},
	} {
		t.Run(tt.name, func(t *testing.T) { play(t, tt.group, tt.load, tt.expect, tt.serve) })
	}
}

func TestSleepersHearNothing(t *testing.T) {
	s := &scenario.Scenario{Groups: []*scenario.Group{{Devices: 1, Security: scenario.Plain, Awake: 5 * time.Second}}}
	f := New(time.Unix(0, 0), s, Options{Plain: []crowd.Server{0}}, nil)
	for _, step := range []struct{ second, answers int }{{4, 1}, {8, 1}, {13, 0}} {
		f.Receive(time.Unix(int64(step.second), 0), firstSource, encode(&coap.Message{Type: coap.Confirmable}))
		if got := len(f.Outgoing()); got != step.answers {
			t.Errorf("a ping at %d s got %d answers", step.second, got)
		}
	}
}

func TestZoneDrifts(t *testing.T) {
	g := &scenario.Group{Devices: 1, Security: scenario.Plain, Traits: scenario.Traits{Zone: "Etc/UTC", DriftAfter: time.Minute}}
	s := &scenario.Scenario{Groups: []*scenario.Group{g}}
	r := results.NewRecorder(s)
	r.BeginPhase("run", results.Usage{})
	f := New(time.Unix(0, 0), s, Options{Plain: []crowd.Server{0}}, r)
	for i, step := range []struct {
		second      int64
		write, want string
	}{{0, "", "Etc/UTC"}, {1, "Asia/Tokyo", "Asia/Tokyo"}, {60, "", "Asia/Tokyo"}, {61, "", "Etc/UTC"}, {62, "Asia/Tokyo", "Asia/Tokyo"}, {122, "", "Etc/UTC"}} {
		f.Tick(time.Unix(step.second, 0))
		if step.write != "" {
			m := request(uint16(i), coap.PUT, "3/0/15", step.write)
			m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatText))
			f.Receive(f.clock(), firstSource, encode(m))
		}
		if got := string(f.read(&f.devices[0], pathZone, lwm2m.FormatText).Payload); got != step.want {
			t.Errorf("at %d s the zone is %q, want %q", step.second, got, step.want)
		}
	}
}

// BenchmarkMillion registers a million plain devices, and reports what each then takes.
func BenchmarkMillion(b *testing.B) {
	s, err := scenario.Parse([]byte(`
groups: [{name: a, devices: 1_000_000}]
phases: [{name: join, load: [{group: a, do: register, within: 100s}], expect: [ok = 1_000_000]}]`))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		now, r := time.Unix(0, 0), results.NewRecorder(s)
		f := New(now, s, Options{Plain: []crowd.Server{0}}, r)
		r.BeginPhase("join", results.Usage{})
		for f.Begin(now, s.Phases[0]); !f.Done(); {
			now = now.Add(f.Tick(now))
			exchangeAll(f, func(m *coap.Message) []*coap.Message { return []*coap.Message{usualReply(m)} })
		}
		if report := r.Report(); report.Missed() > 0 {
			b.Fatal(report.Verdicts)
		}
		var memory runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&memory)
		b.ReportMetric(float64(memory.HeapAlloc)/float64(len(f.devices)), "B/device")
	}
}
