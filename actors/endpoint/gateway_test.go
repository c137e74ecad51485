package endpoint

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/gateway"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// show lists what f says of each device that it says anything of.
func show[T any](r *rig, f func(name string) []T) string {
	var parts []string
	for _, name := range append([]string{"gateway"}, r.names...) {
		if list := f(name); len(list) > 0 {
			parts = append(parts, name+"="+strings.ReplaceAll(strings.Trim(fmt.Sprint(list), "[]"), " ", ","))
		}
	}
	return cmp.Or(strings.Join(parts, " "), "none")
}

// play runs one step of a case, and returns what it shows.
func (r *rig) play(step string) string {
	words := strings.Fields(step)
	verb, name := words[0], words[min(1, len(words)-1)]
	switch verb {
	case "join":
		for _, name := range words[1:] {
			r.join(name)
		}
	case "leave":
		delete(r.sensors, r.instanceOf(name))
	case "register":
		r.queue = name == "queue"
		return r.register().String()
	case "relist":
		r.update(r.links())
	case "update":
		r.update(nil)
	case "report":
		r.notify("25")
	case "send":
		return r.request(r.sendOf(words[1:]...)).String()
	case "tell": // a Send with its Device ID
		id := senmlRecord{"n": fmt.Sprintf("/25/%d/0", r.instanceOf(name)), "vs": name}
		r.request(r.post("dp", lwm2m.FormatSenMLJSON, senmlPack([]senmlRecord{id, r.newReading(name)})))
	case "notify":
		r.notify(fmt.Sprintf("dev%d/3303/0/5700", r.instanceOf(name)))
	case "hold", "serve":
		r.holds = verb == "hold"
		r.serve()
	case "lose":
		r.sent = nil
	case "acks", "deaf", "answers":
		r.silent[name] = verb
	case "refuse", "allow":
		r.refuses[name] = map[string]coap.Code{"refuse": coap.InternalServerError}[verb]
	case "read", "observe":
		r.expectNoError(r.submit(name, verb+" /3303/0/5700"))
	case "write":
		r.expectNoError(r.submit(name, "write /3303/0/5750 for"+name))
	case "wait":
		d, _ := time.ParseDuration(name)
		r.wait(d)
	case "restart":
		r.restart()
	case "delete":
		r.deliver(r.idOf(name), &Remove{Reply: func(_ []string, err error) { r.expectNoError(err) }})
	case "suspend", "resume":
		r.deliver(r.idOf("gateway"), &Suspend{Suspended: verb == "suspend", Reply: r.expectNoError})
	case "deregister":
		m := r.toLocation(nil)
		m.Code = coap.DELETE
		r.request(m)
	case "maintenance":
		interval := map[string]string{"begins": "-1", "ends": "60"}[name]
		change := storedFragments(`{"c8y_RequiredAvailability":{"responseInterval":` + interval + `}}`)
		r.deliver(r.idOf("gateway"), &SetFragments{Fragments: change, Reply: r.expectNoError})
	case "restore":
		r.restore()
	case "states":
		return show(r, r.state)
	case "quota":
		r.env.Quota = func(string, bool) bool { return name != "full" }
	case "registered-before-gateways":
		r.registerAsPlainDevice()
	case "values":
		return show(r, r.readings)
	case "alarms":
		return show(r, r.alarms)
	case "events":
		return show(r, r.events)
	case "block": // of a Send in two
		last := name == "2"
		m := r.post("dp", lwm2m.FormatSenMLJSON, []byte(map[bool]string{false: `[{"n":"/dev0/3303/0/5700",      `, true: `"v":7}]`}[last]))
		m.AddUint(coap.OptBlock1, map[bool]uint32{false: 0<<4 | 8 | 1, true: 1<<4 | 1}[last])
		return r.request(m).String()
	case "end": // its observation, as Anjay does
		path := fmt.Sprintf("dev%d/3303/0/5700", r.instanceOf(name))
		r.mid++
		r.receive(&coap.Message{Type: coap.Confirmable, Code: coap.NotFound, MessageID: r.mid, Token: r.observers[path]})
		delete(r.observers, path)
	case "written":
		return show(r, func(name string) []string { return r.written[name] })
	case "waiting":
		return fmt.Sprint(r.waiting())
	case "asleep":
		return fmt.Sprint(r.e.at.Asleep)
	case "asked":
		defer func() { r.asked = nil }()
		return cmp.Or(strings.Join(slices.Compact(r.asked), " "), "none")
	case "operations":
		var list []string
		for _, id := range r.ops {
			record, _, _ := r.store.Get(0, wire.ClassOperation, wire.OperationKey(id), nil)
			op, _ := operations.Parse(record)
			list = append(list, op.Status.String())
		}
		return strings.Join(list, " ")
	default:
		r.t.Fatalf("no step %q", step)
	}
	return ""
}

func TestGateway(t *testing.T) {
	const two = "join A B; register; asked → 25; "
	for name, steps := range map[string]string{
		"a mixed Send":             two + "send A gateway B → 2.04; restart; send B A; values → gateway=2 A=1,5 B=3,4; asked → none",
		"before /25 is read":       "join A B; hold; register; send A gateway B → 2.04; values → gateway=2; restart; lose; send A; waiting → 2; serve; values → gateway=2 A=1,4 B=3; waiting → 0",
		"a newcomer sends first":   two + "hold; join C; send C A → 2.04; values → A=2; serve; values → A=2 C=1",
		"it sends and leaves":      two + "hold; join C; relist; send A; leave A; relist; serve; values → A=1; alarms → none",
		"a prefix that nobody has": two + "hold; join C; send C; leave C; serve; values → none; waiting → 0; alarms → gateway=EndDeviceValuesLost",

		"a swap by notification":       two + "send A; leave A; join C; report; send C; values → A=1 C=2",
		"a swap by the same list":      two + "hold; leave A; join C; relist; send C B; serve; values → B=2 C=1",
		"a swap by a Register":         two + "hold; leave A; leave B; join B A; register; send A B; serve; values → A=1 B=2",
		"a swap while values wait":     two + "hold; relist; send A B; leave A; join C; relist; serve; values → B=2; alarms → gateway=EndDeviceValuesLost",
		"a swap before any reading":    "join A; hold; register; send A; leave A; relist; join C; relist; serve; values → none",
		"and one by the same list":     "join A; hold; register; send A; leave A; join C; relist; serve; values → none",
		"a guest between two readings": two + "hold; leave A; relist; join C; relist; send C; leave C; relist; join A; relist; serve; values → none",
		"a sleeper that misses Reads":  "join A; hold; register queue; send A; lose; register queue; send A; serve; values → A=1,2; events → gateway=assumed",
		"a proven owner":               "join A; hold; register; send A; serve; values → A=1; events → none",
		"a Send in blocks":             two + "block 1 → 2.31; report; block 2 → 2.04; values → A=7",
		"a swap between its blocks":    two + "block 1; leave A; join C; report; block 2 → 4.08; block 1; relist; block 2 → 4.08; values → none",

		"commands":                      two + "read B; write A; asked → dev1/3303/0/5700 25/0 dev0/3303/0/5750; values → B=1; written → A=forA; operations → SUCCESSFUL SUCCESSFUL",
		"a swap that nobody reported":   two + "leave A; join C; write A; written → none; operations → PENDING; join A; report; written → A=forA",
		"a swap while a Write is lost":  two + "deaf A; write A; leave A; join C; relist; wait 10m; written → none; operations → PENDING",
		"a swap while a Read is served": two + "hold; read A; leave A; join C; relist; serve; values → none; operations → PENDING",
		"no Device ID, no Write":        two + "refuse 25/0; write A; written → none; operations → FAILED",
		"a Write that reports stop":     two + "deaf A; write A; relist; relist; relist; answers A; wait 5m; written → A=forA",
		"a swap that a Send tells of":   two + "hold; leave A; join C; tell C; serve; values → C=1",
		"a restart in mid-request":      two + "hold; read A; restart; serve; values → A=1; operations → SUCCESSFUL",
		"commands wait for a sleeper":   "join A B; register queue; wait 5m; write A; read B; operations → PENDING PENDING; restart; update; operations → SUCCESSFUL SUCCESSFUL",

		"an observation":               two + "observe A; restart; notify A; register; notify A; values → A=1,2,3,4",
		"it stays with its end device": two + "observe A; leave A; join C; report; notify C; values → A=1; join A; report; notify A; values → A=1,3,4",
		"it ends as that one leaves":   two + "observe A; end A; leave A; join C; serve; wait 10m; values → A=1; join A; report; notify A; values → A=1,2,3",
		"a notification waits too":     two + "observe A; hold; relist; notify A; restart; values → A=1; update; serve; values → A=1,2",
		"but not for another":          two + "observe A; hold; leave A; join C; relist; notify C; serve; values → A=1",

		"a silent end device":     two + "acks A; read A; read A; read B; wait 61s; operations → PENDING PENDING SUCCESSFUL; asleep → false; answers A; wait 5m; operations → SUCCESSFUL SUCCESSFUL SUCCESSFUL",
		"a deaf one":              two + "deaf A; read A; read B; read gateway; wait 61s; operations → PENDING SUCCESSFUL FAILED; asleep → false",
		"a deaf gateway":          two + "deaf gateway; read A; read B; wait 121s; asked → dev0/3303/0/5700 25/0; asleep → true; answers gateway; update; operations → SUCCESSFUL SUCCESSFUL",
		"silent since its value":  two + "wait 50m; update; send A; wait 11m; alarms → none; wait 2m; alarms → B=UnavailabilityAlarm; update; register; alarms → B=UnavailabilityAlarm; send B; alarms → none",
		"a silent gateway":        two + "send A; deaf gateway; wait 5h; alarms → gateway=UnavailabilityAlarm; answers gateway; register; wait 50m; update; send A; alarms → none; wait 13m; alarms → B=UnavailabilityAlarm",
		"a sleeper's end devices": "join A B; register queue; wait 55m; update; send A; wait 55m; alarms → none; update; alarms → B=UnavailabilityAlarm",

		"one that has left":   two + "leave A; report; states → gateway=alwaysOn A=signedOff B=alwaysOn; join A; report; states → gateway=alwaysOn A=alwaysOn B=alwaysOn",
		"a suspended gateway": two + "suspend; states → gateway=suspended A=asleep B=asleep; resume; update; read A; send B; operations → SUCCESSFUL; states → gateway=alwaysOn A=alwaysOn B=alwaysOn",
		"a swap during that":  two + "suspend; leave A; join C; report; resume; send C; values → C=1",
		"a gateway signs off": two + "deregister; states → gateway=signedOff A=asleep B=asleep; read A; register; operations → SUCCESSFUL; states → gateway=alwaysOn A=alwaysOn B=alwaysOn",
		"a restore":           two + "restore; hold; leave A; join C; send C; write A; serve; values → C=1; written → none",

		"/25 in parts":            "join A B; refuse 25; register; asked → 25 25/0 25/1; send B; values → B=1",
		"/25 is refused":          "join A; refuse 25; refuse 25/0; register; send A; alarms → gateway=GatewayUnreadable; allow 25/0; wait 1m; values → A=1; alarms → none",
		"refused in maintenance":  "join A; register; maintenance begins; quota full; join C; register; alarms → none; maintenance ends; alarms → gateway=EndDevicesRefused",
		"repaired in maintenance": "join A; register; maintenance begins; refuse 25; refuse 25/0; register; allow 25/0; wait 1m; maintenance ends; alarms → none",
		"beyond the quota":        two + "quota full; join C; register → 2.01; send C → 4.03; send C A → 2.04; values → A=3; alarms → gateway=EndDeviceValuesLost,EndDevicesRefused; quota free; wait 61s; send C; values → A=3 C=4; alarms → gateway=EndDeviceValuesLost",
		"deleted":                 two + "hold; read A; delete A; lose; serve; read B; asked → dev1/3303/0/5700; send A; values → A=2 B=1",
		"after an upgrade":        "join A; registered-before-gateways; send A gateway → 2.04; values → gateway=2 A=1",
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			for i, step := range strings.Split(steps, "; ") {
				step, want, checks := strings.Cut(step, " → ")
				if got := r.play(step); checks && got != want {
					t.Fatalf("step %d, %s: %s, want %s", i, step, got, want)
				}
			}
		})
	}
}

// Sensors come and go, and the gateway reports each change before it goes on. Requests are lost, and the
// server restarts. No value or Write may reach the wrong sensor, and a lost value must have its alarm.
func TestPrefixesPassAtRandom(t *testing.T) {
	suite.Integration(t)
	random := seedtest.Rand(t)
	for range 60 {
		r, sent := newRig(t), map[int]string{}
		var steps []string
		play := func(more ...string) {
			for _, step := range more {
				value := r.reading + 1
				if steps = append(steps, step); r.play(step) == "2.04" {
					sent[value] = strings.TrimPrefix(step, "send ")
				}
			}
		}
		play("join A", "register")
		for range 80 {
			name := string(rune('A' + random.IntN(4)))
			isThere := slices.Contains(slices.Collect(maps.Values(r.sensors)), name)
			_, isKnown, _ := r.e.shard.Contact(r.idOf(name))
			switch n := random.IntN(10); {
			case n < 2:
				play(map[bool]string{true: "leave ", false: "join "}[isThere]+name, []string{"relist", "register"}[n])
			case n < 5 && isThere:
				play("send " + name)
			case n == 5 && isKnown:
				play("write " + name)
			default:
				play([]string{"hold", "serve", "serve", "lose", "restart", "update", "wait 40s"}[random.IntN(7)])
			}
		}
		play("lose", "serve", "register")
		for _, name := range r.names {
			for _, value := range r.readings(name) {
				if sent[value] != name {
					t.Fatalf("%s has the value %d of %q, or has it twice: %q", name, value, sent[value], steps)
				}
				delete(sent, value)
			}
			if slices.ContainsFunc(r.written[name], func(text string) bool { return text != "for"+name }) {
				t.Fatalf("%s got %q: %q", name, r.written[name], steps)
			}
		}
		if len(sent) > 0 && !slices.Contains(r.alarms("gateway"), "EndDeviceValuesLost") || r.waiting() > 0 {
			t.Fatalf("lost in silence: %v, and %d messages wait: %q", sent, r.waiting(), steps)
		}
	}
}

func TestGatewayBounds(t *testing.T) {
	r := newRig(t)
	for i := range gateway.MaxEndDevices + 1 {
		r.sensors[i] = fmt.Sprint("s", i)
	}
	r.holds = true
	if code := r.register(); code != coap.Created {
		t.Fatalf("the Register gets %s", code)
	}
	for range gateway.MaxWaiting {
		r.play("send s999")
	}
	if code, own := r.play("send gateway s0"), r.play("send gateway"); code != "5.03" || own != "2.04" || len(r.readings("gateway")) != 1 {
		t.Errorf("beyond the bound a mixed Send gets %s, and one without prefixes %s", code, own)
	}
	r.play("serve")
	if stored, code := len(r.readings("s999")), r.play("send s1000"); stored != gateway.MaxWaiting || code != "4.03" {
		t.Errorf("%d readings are stored, and the end device too many gets %s", stored, code)
	}
	if alarms := r.play("alarms"); alarms != "gateway=EndDevicesRefused" {
		t.Errorf("alarms: %s", alarms)
	}
}

func TestALongLogOfAnEndDeviceIsOneBatch(t *testing.T) {
	r := newRig(t)
	r.play("join A")
	r.play("register")
	var log []senmlRecord
	for i := range 3 * maxPart {
		log = append(log, r.newReading("A"))
		log[i]["t"] = r.now.Unix() - int64(3*maxPart-i)
	}
	r.receive(r.post("dp", lwm2m.FormatSenMLJSON, senmlPack(log)))
	if codes, stored := r.answers(), r.readings("A"); codes != "2.04 " || len(stored) != len(log) || !slices.IsSorted(stored) {
		t.Errorf("%s with %d readings", codes, len(stored))
	}
}

// A new DTLS session has forgotten our message IDs, so it would run a repeated Execute again.
func TestANewSessionVoidsTheAttemptsOfEndDevices(t *testing.T) {
	r := newRig(t)
	for _, step := range []string{"join A", "register", "deaf A"} {
		r.play(step)
	}
	r.expectNoError(r.submit("A", "execute /3303/0/5605"))
	r.handle(newSession{})
	for _, step := range []string{"answers A", "update", "wait 2m"} {
		r.play(step)
	}
	if got := r.play("operations") + " " + r.play("written"); got != "FAILED none" {
		t.Error(got)
	}
}

// newSession is the part of Establish that concerns requests.
type newSession struct{ Tick }

func (newSession) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.interrupt(now, fx)
	e.voidAttempts(now, fx)
	noteFullHandshake(e, now, fx)
}

func TestWhatAnEndDeviceRefuses(t *testing.T) {
	r := newRig(t)
	r.play("join A")
	r.play("register")
	for _, text := range []string{"fwupdate a;1;coap://b/c", "cread /3303/0", `coap {"method":"post","uri":"/3/0/4"}`} {
		if err := r.submit("A", text); !errors.Is(err, ErrCommand) || !strings.Contains(err.Error(), "end device") {
			t.Errorf("%s: %v", text, err)
		}
	}
	var got error
	reply := func(err error) { got = err }
	for _, c := range []struct {
		name string
		ev   Event
		want error
	}{
		{"A", &ForTenant{"", &Suspend{Suspended: true, Reply: reply}}, ErrStatus},
		{"A", &ForTenant{"other", &Suspend{Suspended: true, Reply: reply}}, ErrNotFound},
		{"A", &Invalidate{reply}, ErrStatus},
		{"gateway", &Move{Tenant: "other", Reply: reply}, errEndDevices},
		{"gateway", &Remove{Reply: func(_ []string, err error) { got = err }}, errEndDevices},
	} {
		if r.deliver(r.idOf(c.name), c.ev); !errors.Is(got, c.want) {
			t.Errorf("%T for %s: %v, want %v", c.ev, c.name, got, c.want)
		}
	}
}

func TestRuleOnSilenceSparesThoseOfASilentGateway(t *testing.T) {
	r := newRig(t)
	rule := parseRule(t, `"measure":"silence","levels":[{"severity":"MAJOR","for":"10m"}]`, r.now)
	r.env.AlarmRules = func(time.Time, string) *alarmrule.Set { return alarmrule.NewSet(rule) }
	for _, c := range [][2]string{{"join A", ""}, {"register", "none"}, {"wait 20m", "none"}, {"update", "A=Rule_r"}, {"send A", "none"}} {
		r.play(c[0])
		r.deliver(r.idOf("A"), &ReviewRules{Complete: true, FloodsKnown: r.now, Reply: r.expectNoError})
		if got := r.play("alarms"); c[1] != "" && got != c[1] {
			t.Fatalf("after %s: %s, want %s", c[0], got, c[1])
		}
	}
}

// newBusyRig is a gateway that leaves memory after each Send.
func newBusyRig(t testing.TB, siblings int) (r *rig, send func(name string)) {
	r = newRig(t)
	for i := range siblings {
		r.sensors[i] = fmt.Sprint("s", i)
	}
	r.register()
	cache := useCache(newPool(t), r.e.shard)
	r.e.shard.NoteTemplate = cache.SetTemplate
	var fx Effects
	return r, func(name string) {
		d := &Datagram{Path: r.e.at.Path, Message: *r.sendOf(name)}
		r.e, _ = LoadFrom(r.e.shard, r.e.id)
		r.now = r.now.Add(time.Second)
		fx.Reset()
		r.e.Handle(r.now, d, &fx)
		_ = fx.Batch.Each(r.store.apply)
		cache.Committed(&fx.Batch)
		for _, reply := range fx.Replies {
			reply(nil)
		}
		cache.SetTemplate(r.e.id, r.e.Template())
	}
}

func TestASendCostsTheSameWithManySiblings(t *testing.T) {
	for _, siblings := range []int{1, gateway.MaxEndDevices} {
		r, send := newBusyRig(t, siblings)
		send("s0")
		send("s0")
		r.store.reads, r.store.work = 0, 0
		if send("s0"); r.store.reads != 1 || r.store.work > 20 || len(r.readings("s0")) != 3 {
			t.Errorf("among %d: %d reads, and work of %d", siblings, r.store.reads, r.store.work)
		}
	}
}

func TestDiscoverKeepsTheListedValuesOfAnEndDevice(t *testing.T) {
	r := newRig(t)
	for _, step := range []string{"join A", "register", "send A"} {
		r.play(step)
	}
	r.deliver(r.idOf("A"), &SetFragments{Fragments: platform.Fragments{{Name: retainOldValues, Raw: []byte("false")}}, Reply: r.expectNoError})
	r.expectNoError(r.submit("A", "discover /3303/0"))
	r.serve()
	if ended, values := r.play("operations"), endpointOf(r.e.gateway().Find(r.idOf("A")).Device()).at.Values; ended != "SUCCESSFUL" || values != 1 {
		t.Errorf("the Discover is %s, and has left %d values", ended, values)
	}
}
