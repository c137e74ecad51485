package endpoint

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/observe"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// dtlsClient is a device over DTLS that accepts every request. Its endpoint leaves memory between any two steps.
type dtlsClient struct {
	*reporter
	served    int               // requests of world.asked that it has answered
	observers map[string]string // tokens in hex, by path; "composite" for an Observe-Composite
	observes  []string          // the paths of all Observe requests since the last call of renewals
	sequence  int
	transport string // DTLS, unless newClientOver has chosen UDP or TCP
	offerable session.Resumption
}

func newDTLSClient(t *testing.T, mappings, parameters string) *dtlsClient {
	return newClientOver(t, "DTLS", mappings, parameters)
}

func newClientOver(t *testing.T, transport string, mappings, parameters string) *dtlsClient {
	c := &dtlsClient{reporter: &reporter{world: newWorld(t)}, observers: map[string]string{}}
	c.define(mappings)
	if c.transport = transport; transport == "DTLS" {
		c.command("credentials", "")
		c.play("handshake")
	}
	c.say(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=3600&%s payload=</>;ct=110,</1/0>,</40000/0>`, parameters)
	c.serve()
	return c
}

func (c *dtlsClient) say(format string, args ...any) {
	c.mid++
	line := strings.Replace(fmt.Sprintf(format, args...), "mid=#", fmt.Sprint("mid=", c.mid), 1)
	if c.transport == "DTLS" {
		c.command("sealed", line)
	} else {
		c.sendPlain(c.parseMessage(line))
	}
}

// sendPlain sends an unencrypted message.
func (c *dtlsClient) sendPlain(m *coap.Message) { c.handle(c.datagramOf(m)) }

func (c *dtlsClient) datagramOf(m *coap.Message) *Datagram {
	d, path := &Datagram{}, wire.ReturnPath{Peer: netip.MustParseAddrPort(c.peer), Local: netip.IPv6Loopback()}
	if c.transport == "TCP" {
		path.Stream = 1
	}
	raw, err := m.Append(nil)
	if err = cmp.Or(err, d.Parse(path, raw)); err != nil {
		c.t.Fatal(err)
	}
	return d
}

// serve answers the requests that have come.
func (c *dtlsClient) serve() {
	for ; c.served < len(c.asked); c.served++ {
		request := c.asked[c.served]
		path := cmp.Or(strings.TrimPrefix(strings.Fields(request.text)[2], "path="), "composite")
		head := fmt.Sprintf("mid=%d token=%x", request.mid, request.token)
		if !strings.Contains(request.text, "observe=0") {
			c.say("ACK 2.04 %s", head)
			continue
		}
		c.observers[path], c.observes = hex.EncodeToString([]byte(request.token)), append(c.observes, path)
		c.say("ACK 2.05 %s observe=0 ct=110 payload=%s", head, c.valueOf(path))
	}
}

func (c *dtlsClient) valueOf(path string) string {
	if c.sequence++; path == "composite" || path == "40000/0" {
		path = "40000/0/2"
	}
	if path == "40000/0/5701" {
		return `[{"n":"/40000/0/5701","vs":"Cel"}]`
	}
	return c.pack(fmt.Sprintf("/%s=%d", path, c.sequence))
}

// play runs steps that are separated by semicolons. A step may end with "→" and the result that it must have.
func (c *dtlsClient) play(steps string) {
	c.t.Helper()
	for step := range strings.SplitSeq(steps, "; ") {
		step, want, checks := strings.Cut(step, " → ")
		if got := c.step(step); checks && got != want {
			c.t.Fatalf("%s: %q, want %q, after\n%s", step, got, want, c.out.String())
		}
		if c.serve(); c.e != nil && !c.e.Busy() {
			var err error
			if c.e, err = LoadFrom(c.shard, c.e.id); err != nil {
				c.t.Fatal(err)
			}
		}
	}
}

func (c *dtlsClient) step(step string) string {
	switch verb, argument, _ := strings.Cut(step, " "); verb {
	case "handshake":
		c.handshake(c.peer, true, 0)
	case "resumable", "resume":
		c.handshakeWithSessionID(verb == "resume")
	case "register":
		c.say(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=3600&lwm2m=1.1 payload=</>;ct=110,</40000/0>`)
	case "update":
		c.say("CON POST mid=# token=a1 path=rd/%s", ids.Location{Endpoint: c.e.id, Count: uint8(c.e.at.Count)})
	case "notify":
		value := c.valueOf(argument)
		c.say("CON 2.05 mid=# token=%s observe=%d ct=110 payload=%s", c.observers[argument], c.sequence, value)
	case "send":
		c.say("CON POST mid=# token=a1 path=dp ct=110 payload=%s", c.pack(argument))
	case "submit":
		c.command("submit", argument)
	case "restart":
		c.advance(time.Second)
		c.command("restart", "")
	case "restore":
		c.e.at.DoubtObservations(c.now)
		c.e.saveContact = true
		c.step("update")
	case "unknown":
		c.say("CON 2.05 mid=# token=%x observe=9 ct=110 payload=%s", c.e.newToken(), c.valueOf("composite"))
	case "full":
		c.full = true
	case "entry-restarts":
		since := c.now
		c.env.NodeUpSince = func(ids.Node) time.Time { return since }
	case "stored-at-level-4": // it has no state of renewals
		c.rewriteContact(func(stored *Contact) { stored.Marks[0].Renewal = observe.RenewalState{} })
	case "stored-at-level-5": // it has not learned its usual interval
		c.rewriteContact(func(stored *Contact) {
			f := wire.NewFields(stored.Marks[0].Renewal.Append(nil))
			stored.Marks[0].Renewal = observe.ParseRenewalState(&f)
		})
	case "wait": // it answers at once whenever it is asked
		d, _ := time.ParseDuration(argument)
		for end := c.now.Add(d); c.now.Before(end); c.serve() {
			next := end
			if timer := c.timer(); !timer.IsZero() && timer.Before(end) {
				next = timer
			}
			c.advance(next.Sub(c.now))
		}
	case "observes":
		defer func() { c.observes = nil }()
		return strings.Join(append(c.observes, "end"), " ")
	case "quiet":
		return fmt.Sprint(c.e.reg().QuietObservations(&c.e.at, c.now, c.e.awake(c.now)))
	case "state":
		quiet := c.e.reg().QuietObservations(&c.e.at, c.now, c.e.awake(c.now))
		return c.e.reg().ExplainCurrent(markedResources(c.e, c.now, &Effects{}), nil, quiet)[0].State
	case "failing":
		return fmt.Sprint(c.e.at.MissesNotifications())
	case "postponed":
		return fmt.Sprint(c.e.at.AwaitsRenewal())
	default:
		c.t.Fatalf("no step %q", step)
	}
	return ""
}

const (
	observedFirst = `{"1":{` + heatSeries + `,"autoObserve":true}}`
	withMaxPeriod = `{"1":{` + heatSeries + `,"autoObserve":true,"attributes":"pmax=10"}}`
)

func TestQuietObservationsAreRenewed(t *testing.T) {
	const one, online, queue = "40000/0/1", "lwm2m=1.1", "lwm2m=1.1&Q"
	const notify, none, renewed = "notify " + one, "observes → end", "observes → " + one + " end"
	const unencrypted = online + "&b=U" // such a device is not known to listen, unlike those in listening_test.go
	flow := strings.Repeat("wait 1s; "+notify+"; ", 3)
	for _, tc := range []struct {
		name                 string
		mappings, parameters string
		steps                string
	}{
		{"a handshake and an Update", observedFirst, online,
			"state → OBSERVED; handshake; update; state → QUIET; failing → false; wait 2s; " + none + "; wait 2s; " + renewed + "; state → OBSERVED"},
		{"a handshake alone", observedFirst, online, "handshake; wait 2s; " + none + "; wait 2s; " + renewed + "; state → OBSERVED"},
		{"a handshake alone in queue mode", observedFirst, queue, "handshake; wait 1m; " + none + "; update; " + renewed},
		{"a handshake and a Register", observedFirst, online, "handshake; register; " + renewed + "; wait 10m; " + none},
		{"a restart during the wait", observedFirst, queue, "handshake; update; restart; wait 5s; " + renewed},
		{"only the quiet ones, also those of users", observedFirst, online,
			"submit observe /40000/0/3; submit cobserve /40000/0/2 /40000/0/4; observes; handshake; update; " + notify +
				"; quiet → [false true true]; wait 5s; observes → 40000/0/3 composite end; quiet → [false false false]"},
		{"a sleeping device is asked at its next check-in", observedFirst, queue + "&at=1",
			"handshake; update; wait 10m; " + none + "; state → QUIET; handshake; update; " + renewed},
		{"a third loss, and no further handshake", observedFirst, online,
			strings.Repeat("handshake; update; wait 5s; "+renewed+"; ", 2) + "handshake; update; postponed → false; wait 1m; update; " + none +
				"; state → QUIET; postponed → true; wait 10m; update; " + renewed + "; state → OBSERVED; postponed → false"},
		{"a third loss of a sleeping device", observedFirst, queue,
			strings.Repeat("handshake; update; wait 5s; "+renewed+"; ", 2) + "handshake; update; wait 1m; update; wait 30m; " + none +
				"; state → QUIET; postponed → false; update; " + renewed},
		{"each restart that loses an observation", observedFirst, queue,
			strings.Repeat("wait 1s; "+notify+"; restart; handshake; update; wait 5s; "+renewed+"; ", 5) + none},

		{"a restart, and a Connection ID that spares the handshake", observedFirst, online,
			"restart; update; state → QUIET; wait 5s; " + renewed + "; update; wait 5s; " + none},
		{"a restart of the node to which the device sends", observedFirst, online,
			"wait 1s; entry-restarts; update; wait 5s; " + renewed + "; update; wait 5s; " + none},
		{"a notification after the restart", observedFirst, online, "restart; " + notify + "; update; wait 5s; " + none},

		{"a Send after the restart", observedFirst, online, "restart; send /40000/0/2=1; wait 5s; " + renewed},
		{"a response after the restart", observedFirst, online, "restart; submit write /1/0/2 1; wait 5s; " + renewed},

		{"an unusual silence", observedFirst, online,
			flow + "wait 2s; send /40000/0/2=1; wait 12s; state → OBSERVED; " + none + "; wait 2s; " + renewed},
		{"a device that is not heard", observedFirst, unencrypted, flow + "wait 50m; " + none + "; update; wait 3s; " + renewed},
		{"a device that has been offline", observedFirst, unencrypted,
			flow + "wait 50m; update; " + flow + none + "; wait 15s; update; wait 5s; " + renewed},
		{"a loss right after a renewal", observedFirst, online,
			flow + strings.Repeat("wait 1m; update; wait 3s; "+renewed+"; ", 2) + strings.Repeat("wait 1h; update; ", 9) + none},
		{"a full disk", observedFirst, online, flow + "full; " + flow + "wait 1m; update; wait 1m; " + none},
		{"a pause becomes usual", observedFirst, unencrypted,
			flow + "wait 20s; update; wait 10m; " + renewed + "; " + flow + "wait 20s; update; wait 10m; " + none},
		{"one notification after each Observe", observedFirst, online, "wait 1s; " + notify + "; wait 1h; update; wait 1m; " + none},
		{"a Register keeps the usual interval", observedFirst, online, flow + "register; observes; wait 1m; update; wait 3s; " + renewed},
		{"a proven loss", observedFirst, unencrypted,
			"submit observe /40000/0/3; observes; " + flow + "wait 1m; update; wait 3s; " + renewed + "; " + flow + flow + "observes → 40000/0/3 end"},
		{"seven quiet days", observedFirst, queue, strings.Repeat("wait 1h; update; ", 167) + none + "; wait 1h; update; " + renewed},
		{"an observation from before level 6", observedFirst, online,
			"stored-at-level-5; wait 1m; update; wait 5s; " + renewed + "; update; wait 5s; " + none},

		{"a restore", observedFirst, online, "restore; state → QUIET; wait 5s; " + renewed + "; state → OBSERVED"},
		{"an unknown token after a restart", observedFirst, online, "restart; unknown; state → QUIET; wait 5s; " + renewed + "; unknown; wait 5s; " + none},

		{"pmax passes twice", withMaxPeriod, unencrypted,
			"wait 10s; " + notify + "; wait 19s; update; state → OBSERVED; " + none + "; wait 2s; state → QUIET; update; " + renewed},
		{"and the device says nothing else", withMaxPeriod, unencrypted, "wait 16m; " + renewed},
		{"a device that ignores pmax", withMaxPeriod, online,
			strings.Repeat("wait 30s; update; ", 20) + "observes → " + one + " " + one + " end; state → QUIET; failing → true"},
		{"pmax passes during sleep", withMaxPeriod, queue,
			strings.Repeat("wait 30m; state → OBSERVED; update; wait 1s; "+notify+"; ", 3) + none},
		{"pmax passes in a wake-up", withMaxPeriod, queue, "wait 30m; update; wait 19s; " + none + "; wait 2s; " + renewed},
		{"an inherited pmax", observedFirst, online, "submit writeattr /40000 pmax=10; wait 21s; update; " + renewed},
		{"a pmax below pmin", observedFirst, online, "submit writeattr /40000 pmax=10; submit writeattr /40000/0 pmin=60; wait 5m; update; " + none},
		{"a reported Default Maximum Period", observedFirst, online,
			"send /1/0/3=10; restart; wait 10s; " + notify + "; wait 19s; update; " + none + "; wait 2s; state → QUIET; update; " + renewed},
		{"a written one", observedFirst, online, "submit write /1/0/3 10; wait 21s; update; " + renewed},
		{"one that is turned off", observedFirst, online, "send /1/0/3=10; submit write /1/0/3 0; wait 5m; update; state → OBSERVED; " + none},
		{"one that a command may have changed", observedFirst, online, "send /1/0/3=10; submit execute /3/0/5; wait 5m; update; " + none},
		{"a pmax comes before it", observedFirst, online, "send /1/0/3=10; submit writeattr /40000 pmax=600; wait 5m; update; " + none},
		{"a Default Minimum Period above the pmax", withMaxPeriod, online, "send /1/0/2=60; wait 5m; update; " + none},
		{"the pmax of a request", `{}`, "lwm2m=1.2", "submit observe /40000/0/1 pmax=10; observes; wait 21s; update; " + renewed},

		{"an observation from before level 5", withMaxPeriod, online,
			"stored-at-level-4; wait 1m; " + renewed},
	} {
		t.Run(tc.name, func(t *testing.T) {
			transport := "DTLS"
			if tc.parameters == unencrypted {
				transport = "UDP"
			}
			c := newClientOver(t, transport, tc.mappings, tc.parameters)
			c.observes = nil
			c.play(tc.steps)
		})
	}
}

// A device with room for one observation can take a renewal only under the old token.
func TestARenewalKeepsTheToken(t *testing.T) {
	c := newDTLSClient(t, observedFirst, "lwm2m=1.1")
	before := c.observers["40000/0/1"]
	c.play("observes; handshake; update; wait 5s; observes → 40000/0/1 end; notify 40000/0/1")
	if c.want("series", "T=1 T=2 T=3"); c.observers["40000/0/1"] != before {
		t.Errorf("the token %s has become %s", before, c.observers["40000/0/1"])
	}
}

// The device has accepted an Observe, but its response was lost with the shard's leader.
func TestAnUnansweredObserveKeepsItsToken(t *testing.T) {
	for steps, want := range map[string]string{
		"update; observes → 40000/0/1 end; notify 40000/0/1": "T=1 T=2 T=3",
		"notify 40000/0/1; update; observes → end":           "T=1 T=2",
	} {
		c := newClientOver(t, "UDP", observedFirst, "lwm2m=1.1")
		c.ignore("observes; register; restart")
		token := hex.EncodeToString([]byte(c.asked[len(c.asked)-1].token))
		c.observers[changing] = token
		c.define(observedFirst) // a new leader plans again
		c.play(steps + "; state → OBSERVED")
		if c.want("series", want); c.observers[changing] != token {
			t.Errorf("%s: the token %s has become %s", steps, token, c.observers[changing])
		}
	}
}

// Zephyr makes a full handshake at each wake-up, sends an Update, and keeps its observations.
func TestZephyrPaysForAtMostTwoRenewals(t *testing.T) {
	const notify = "; notify 40000/0/1"
	for _, tc := range []struct {
		name, mappings string
		wakeUps        []string // what follows the Update, in turns
		want           int
	}{
		{"it notifies in each wake-up", observedFirst, []string{notify}, 0},
		{"with a pmax", withMaxPeriod, []string{notify}, 0},
		{"it notifies late", observedFirst, []string{"; wait 20s" + notify}, 2},
		{"its value rarely changes", observedFirst, []string{"", "", "", notify}, 2},
		{"its value never changes", observedFirst, []string{""}, 2},
		{"and the server restarts", observedFirst, []string{"; wait 2m; restart"}, 2},
	} {
		c := newDTLSClient(t, tc.mappings, "lwm2m=1.1&Q")
		c.observes = nil
		for i := range 10 {
			c.play("wait 55m; handshake; update" + tc.wakeUps[i%len(tc.wakeUps)] + "; postponed → false")
		}
		if c.play("wait 1m"); len(c.observes) != tc.want {
			t.Errorf("%s: %d renewals, want %d", tc.name, len(c.observes), tc.want)
		}
	}
}

func TestObservationsOfEndDevicesAreRenewed(t *testing.T) {
	const a, b = "dev0/3303/0/5700", "dev1/3303/0/5700"
	for _, tc := range []struct {
		name, register, command string
		disturb                 func(r *rig)
		want                    []string
	}{
		{"a handshake of the gateway", "register", "", func(r *rig) {
			r.handle(newSession{})
			r.play("update")
			r.notify(b)
			r.wait(5 * time.Second)
		}, []string{"25", a}},
		{"pmax", "register", "writeattr /3303/0/5700 pmax=60", func(r *rig) {
			r.wait(61 * time.Second)
			r.notify(b)
			r.wait(61 * time.Second)
		}, []string{a}},
		{"an unusual silence", "register", "", func(r *rig) {
			for minute := range 9 {
				r.wait(time.Minute)
				if r.notify(b); minute < 3 {
					r.notify(a)
				}
			}
		}, []string{a}},
		{"pmax behind a gateway that sleeps", "register queue", "writeattr /3303/0/5700 pmax=60", func(r *rig) {
			for range 2 {
				r.wait(20 * time.Minute)
				r.play("update")
				r.notify(b)
			}
		}, []string{a}},
	} {
		r := newRig(t)
		r.play("join A B")
		r.play(tc.register)
		for _, name := range []string{"A", "B"} {
			r.expectNoError(r.submit(name, tc.command+"\nobserve /3303/0/5700"))
		}
		r.restart()
		r.asked = nil
		tc.disturb(r)
		if slices.Sort(r.asked); !slices.Equal(r.asked, tc.want) {
			t.Errorf("%s: requests for %q, want %q", tc.name, r.asked, tc.want)
		}
	}
}

// The messages of a device that keeps its pmax read no more than those of a device without a pmax, and write no timer.
func TestWatchingAPeriodCostsMessagesNothing(t *testing.T) {
	work := func(attributes string) int {
		r := newRig(t)
		r.env.Random = rand.New(rand.NewPCG(1, 1)).Uint32
		r.play("join A")
		r.play("register")
		r.expectNoError(r.submit("gateway", "writeattr /25 "+attributes))
		before, timer := r.store.reads, r.e.Timer()
		for range 20 {
			r.now = r.now.Add(10 * time.Second)
			for _, step := range []string{"update", "send gateway", "report"} {
				r.restart()
				r.play(step)
			}
		}
		if r.e.Timer() != timer {
			t.Errorf("%s: the timer has moved", attributes)
		}
		return r.store.reads - before
	}
	if without, with := work("pmin=1"), work("pmax=10"); with != without {
		t.Errorf("%d reads with a pmax, and %d without", with, without)
	}
}

func TestGoldenContactWithRenewals(t *testing.T) {
	at := time.UnixMilli(1000)
	c := Contact{LastContact: at, LastUpdate: at, Marks: []observe.Mark{{Sequence: 7, At: at}, {Sequence: 8, At: at, Seen: observe.Seen{1}}}}
	c.Marks[0].Renewal.SetPeriod(time.Minute, &observe.RenewalFacts{Now: at, Confirmed: at})
	c.Marks[0].Renewal.NoteHint(observe.HandshakeHint, &observe.RenewalFacts{Now: at})
	const want = "020410d00f00" + "000000000000" + "0210" + "07d00f00" + "303c04" + "08d00f0100000001" + "00"
	var parsed Contact
	if got := c.Append(nil); hex.EncodeToString(got) != want || parsed.Parse(got) != nil || !slices.Equal(parsed.Marks, c.Marks) {
		t.Errorf("%x, want %s; read as %+v", got, want, parsed.Marks)
	}
}

func TestGoldenContactWithLearnedMarks(t *testing.T) {
	at := time.UnixMilli(1000)
	c := Contact{LastContact: at, LastUpdate: at, Marks: []observe.Mark{{Sequence: 7, At: time.UnixMilli(999), Incomplete: 16}, {}}}
	c.Marks[0].Renewal.StartLearning()
	const want = "020410d00f00" + "000000000000" + "0314" + "07020000010010" + "00d0efe6a2e2a01c0000000000"
	var parsed Contact
	if got := c.Append(nil); hex.EncodeToString(got) != want || parsed.Parse(got) != nil || !slices.Equal(parsed.Marks, c.Marks) {
		t.Errorf("%x, want %s; read as %+v", got, want, parsed.Marks)
	}
}

// ignore runs steps without answering the server, and returns how many requests the server has begun meanwhile.
func (c *dtlsClient) ignore(steps string) (requests int) {
	for step := range strings.SplitSeq(steps, "; ") {
		if d, err := time.ParseDuration(step); err == nil {
			c.advance(d)
		} else {
			c.step(step)
		}
	}
	requests, c.served = len(c.asked)-c.served, len(c.asked)
	return requests
}

func TestAnUnansweredRenewalIsRepeated(t *testing.T) {
	const none, renewed = "observes → end", "observes → 40000/0/1 end; state → OBSERVED; wait 30m; observes → end"
	for _, tc := range []struct{ name, parameters, outage, afterwards string }{
		{"a handshake after the retransmissions", "", "handshake; 100s", "handshake; wait 4s; " + renewed},
		{"a handshake during the retransmissions", "", "handshake; 20s", "handshake; wait 4s; " + renewed},
		{"a handshake after a long outage", "", "handshake; 40m", "handshake; wait 4s; " + renewed},
		{"a handshake and an Update", "", "handshake; 100s", "handshake; update; " + renewed},
		{"a restart", "", "handshake; 5s; restart", "wait 10s; " + renewed},
		{"a late restart", "", "handshake; 30s; restart", "wait 3m; " + renewed},
		{"a restart and a handshake", "", "handshake; 30s; restart", "handshake; wait 4s; " + renewed},
		{"queue mode", "&Q", "handshake; update; 100s", "handshake; wait 10m; " + none + "; update; " + renewed},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newDTLSClient(t, observedFirst, "lwm2m=1.1"+tc.parameters)
			c.observes = nil
			if c.ignore(tc.outage) == 0 {
				t.Fatal("the server has not tried to renew the observation")
			}
			c.play(tc.afterwards)
		})
	}
}

func TestRepetitionsOfARenewalBackOff(t *testing.T) {
	c := newDTLSClient(t, observedFirst, "lwm2m=1.1")
	for _, period := range []struct{ handshakes, most int }{{16, 7}, {100, 7}, {400, 5}} {
		requests := c.ignore(strings.Repeat("handshake; 8s; ", period.handshakes) + "0s")
		if requests == 0 || requests > period.most {
			t.Errorf("%d requests for %d handshakes, want 1 to %d", requests, period.handshakes, period.most)
		}
	}
}

// acknowledge responds to the new requests with an empty ACK, and returns their number.
func (c *dtlsClient) acknowledge() (requests int) {
	for ; c.served < len(c.asked); c.served++ {
		c.say("ACK 0.00 mid=%d", c.asked[c.served].mid)
		requests++
	}
	return requests
}

func TestARenewalThatIsOnlyAcknowledgedIsRepeated(t *testing.T) {
	for _, parameters := range []string{"lwm2m=1.1&Q", "lwm2m=1.1"} {
		start := func() *dtlsClient {
			c := newDTLSClient(t, observedFirst, parameters)
			c.observes = nil
			c.step("handshake")
			c.step("update")
			if c.advance(5 * time.Second); c.acknowledge() != 1 {
				t.Fatalf("%s: the server has not tried to renew the observation", parameters)
			}
			return c
		}
		c := start()
		c.play("wait 5m; update; state → OBSERVED")

		c = start()
		requests := 0
		for i := range 100 { // a message every 2 minutes, for more than 3 hours
			c.advance(2 * time.Minute)
			requests += c.acknowledge()
			if state := c.step("state"); i == 0 && state != "QUIET" {
				t.Errorf("%s: the state after the first attempt is %s", parameters, state)
			}
			c.step("update")
			requests += c.acknowledge()
		}
		if requests < 3 || requests > 5 {
			t.Errorf("%s: %d repetitions, want two and then one per hour", parameters, requests)
		}
	}
}
