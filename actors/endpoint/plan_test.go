package endpoint

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/testkit/suite"
)

func TestPlanFitsTheDevice(t *testing.T) {
	const noRoom = "Cause: the device accepts no more than "
	for _, tc := range []struct {
		name      string
		bounds    bounds
		instances int
		marked    string
		holds     string
		alarms    string
	}{
		{"no bounds", bounds{}, 2, "1 2", "/o", ""},
		{"only resources", bounds{onlyResources: true}, 2, "1 2", "/o/0/1 /o/0/2 /o/1/1 /o/1/2", ""},
		{"few records", bounds{records: 3}, 2, "1 2", "/o/0 /o/1", ""},
		{"few records and observations", bounds{records: 3, observations: 2}, 3, "1 2", "/o/0 /o/1",
			"Not observed: /o/2/1, /o/2/2. " + noRoom + "2 observations."},
		{"the last instance is shared", bounds{observations: 4}, 2, "1:st=2 2 3", "/o/0/1?st=2 /o/0/2 /o/0/3 /o/1", ""},
		{"the object is shared, with the shortest periods", bounds{observations: 2}, 3, "1:pmin=5&pmax=60&st=2 2:pmin=9", "/o?pmax=60&pmin=5", ""},
		{"attributes make room for attributes", bounds{observations: 3, attributePaths: 3}, 2, "1:pmin=5 2:pmin=5", "/o/0/1?pmin=5 /o/0/2?pmin=5 /o/1?pmin=5", ""},
		{"no room and no sharing", bounds{observations: 2, onlyResources: true}, 2, "1 2", "/o/0/1 /o/0/2",
			"Not observed: /o/1/1, /o/1/2. " + noRoom + "2 observations."},
		{"a broken sensor is no lack of room", bounds{unreadable: "/40000/0/3"}, 1, "1:st=2 2 3", "/o/0/1?st=2 /o/0/2",
			"Not observed: /o/0/3. Cause: the device responded with 5.00 Internal Server Error."},
		{"nor is one resource that fails", bounds{refuses: map[string]string{"/40000/0/2": "5.00"}}, 1, "1:st=2 2 3", "/o/0/1?st=2 /o/0/3",
			"Not observed: /o/0/2. Cause: the device responded with 5.00 Internal Server Error."},
		{"only with its instance", bounds{refuses: map[string]string{"/40000/0/1": "2.05"}}, 1, "1", "/o/0", ""},
		{"a missing resource", bounds{refuses: map[string]string{"/40000/0/1": "4.04"}}, 1, "1", "",
			"Not observed: /o/0/1. Cause: the device responded with 4.04 Not Found."},
		{"unknown attributes", bounds{onlyPeriods: true}, 1, "1:con=1&st=2&pmin=5", "/o/0/1?pmin=5",
			"Observed without some attributes: /o/0/1. The device rejected con=1&st=2."},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newSmallClient(t, tc.bounds, tc.instances, tc.marked)
			c.register()
			c.expect(tc.holds, tc.alarms)
			c.checkStatus()

			// What worked is remembered, also through a restart.
			c.e, c.log = nil, nil
			c.register()
			c.expect(tc.holds, tc.alarms)
			if i := slices.IndexFunc(c.log, func(s served) bool { return s.refused }); i >= 0 && tc.alarms == "" {
				t.Errorf("asked again: %s", c.log[i].text)
			}

			c.define("{}")
			c.update()
			c.expect("", "")
		})
	}
}

func TestPlanFitsTheServer(t *testing.T) {
	suite.Integration(t)
	c := newSmallClient(t, bounds{}, 100, "1:st=2 2 3")
	c.register()
	if c.checkStatus(); len(c.observers) != 256 || c.alarmTexts() != "" {
		t.Errorf("%d observations, want 256; alarms %q", len(c.observers), c.alarmTexts())
	}

	c = newSmallClient(t, bounds{onlyResources: true}, 300, "1 2")
	c.register()
	if want := "at most 256 observations per device. The device's page lists 314 more."; !strings.HasSuffix(c.alarmTexts(), want) {
		t.Errorf("alarms %q, want the end %q", c.alarmTexts(), want)
	}
}

// checkStatus compares what the API would say of each marked resource with the device and its alarms.
func (c *smallClient) checkStatus() {
	c.t.Helper()
	c.world.start()
	said, _ := c.e.provisioned()
	for _, s := range c.e.reg().AutoObserved(c.e.protocols(), said) {
		held := false
		for token, p := range c.observers {
			held = held || p.Contains(s.Path) && c.e.Owns([]byte(token))
		}
		named := strings.Contains(c.alarmTexts(), strings.Replace(s.Path.String(), "/40000", "/o", 1))
		switch inForce := strings.Join(slices.Sorted(strings.SplitSeq(s.Attributes, "&")), "&"); {
		case held != (s.State == "OBSERVED"):
			c.t.Errorf("%s is %s, but the device holds %q", s.Path, s.State, c.holds())
		case held && s.Refused == "" && inForce != c.attributesAt(s.Via):
			c.t.Errorf("%s has %q, but the device holds %q", s.Via, s.Attributes, c.holds())
		case !held && !named && s.State != "CANCELED" && !strings.Contains(s.Cause, "5.03"):
			c.t.Errorf("%s is %s (%s), and no alarm names it: %q", s.Path, s.State, s.Cause, c.alarmTexts())
		}
	}
}

// A refusal for good costs few requests, whatever the device does and asks for.
func TestRefusalsCostFewRequests(t *testing.T) {
	suite.Integration(t)
	for _, answer := range []string{"4.05", "4.04", "4.06", "5.00", "5.03", "5.03 maxage=1", "2.05"} {
		for _, habit := range []string{"waits", "updates", "registers"} {
			t.Run(answer+" "+habit, func(t *testing.T) {
				refuses := map[string]string{"/40000/0/2": answer, "/40000/0": answer, "/40000": answer}
				c := newSmallClient(t, bounds{refuses: refuses}, 1, "1:st=1 2:pmin=5")
				c.register()
				for range 3 * 120 {
					c.wait(30 * time.Second)
					map[string]func(){"waits": func() {}, "updates": c.update, "registers": c.register}[habit]()
					c.e = nil
				}
				c.world.start()
				var times []time.Time
				for _, s := range c.log {
					if s.refused && s.path == lwm2m.NewPath(40000, 0, 2) {
						times = append(times, s.at)
					}
				}
				for i := 5; i < len(times); i++ {
					if times[i].Sub(times[i-5]) < time.Hour {
						t.Fatalf("six refusals within an hour:\n%s", strings.Join(c.requests(), "\n"))
					}
				}
				if !strings.Contains(c.alarmTexts(), "Not observed: /o/0/2.") {
					t.Errorf("the alarms say %q", c.alarmTexts())
				}

				c.refuses = nil
				c.wait(25 * time.Hour)
				c.expect("/o/0/1?st=1 /o/0/2?pmin=5", "")
			})
		}
	}
}

func TestEachFormatIsTriedOnce(t *testing.T) {
	c := newSmallClient(t, bounds{refuses: map[string]string{"/40000/0/1": "4.06"}}, 1, "1")
	for range 50 {
		c.register()
		c.wait(time.Minute)
	}
	c.expectRequests(slices.Repeat([]string{"observe /o/0/1 4.06"}, 5)...)
}

func TestSleeperIsAskedAgainOnlyAsItSpeaks(t *testing.T) {
	c := newSmallClient(t, bounds{queue: true, refuses: map[string]string{"/40000/0/1": "5.03 maxage=5"}}, 1, "1")
	c.register()
	c.expectRequests("observe /o/0/1 5.03")
	c.wait(time.Minute) // it counts as awake
	c.expectRequests()
	c.refuses = nil
	c.update()
	c.expectRequests("observe /o/0/1 2.05")
}

func TestPausedDeviceIsNotReadAtEachUpdate(t *testing.T) {
	c := newSmallClient(t, bounds{refuses: map[string]string{"/40000/0/1": "4.04"}}, 1, "1:pmin=5")
	c.register()
	c.wait(time.Second)
	update := &Datagram{}
	raw, _ := c.parseMessage(`CON POST mid=9 token=a1 path=rd/$loc`).Append(nil)
	if err := update.Parse(c.e.at.Path, raw); err != nil {
		t.Fatal(err)
	}
	c.update()
	c.e = nil
	c.handle(update)
	if c.e.whole != nil {
		t.Error("an Update has read the registration")
	}
}

func TestSilenceDoesNotBlockOperations(t *testing.T) {
	c := newSmallClient(t, bounds{queue: true}, 1, "1")
	c.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000&lwm2m=1.1&Q payload=%s`, c.links())
	c.command("submit", "read /40000/0/2")
	for range 3 { // the device drops each Observe
		c.advance(5 * time.Minute)
		c.served = len(c.asked)
		c.message(`CON POST mid=# token=a1 path=rd/$loc`)
	}
	c.serve()
	c.expectRequests("read /o/0/2 2.05")
	c.expect("", "Not observed: /o/0/1. Cause: the device did not respond.")
}

func TestObservationThatTheDeviceEnds(t *testing.T) {
	c := newSmallClient(t, bounds{}, 1, "1")
	c.register()
	for end := c.now.Add(time.Hour - time.Minute); c.now.Before(end); c.wait(10 * time.Second) {
		if len(c.observers) > 0 {
			clear(c.observers)
			c.message(`CON 4.04 mid=# token=$obs`)
		}
	}
	c.expectRequests("observe /o/0/1 2.05", "observe /o/0/1 2.05", "observe /o/0/1 2.05")
}

func TestOldObservationGoesOnUntilItIsReplaced(t *testing.T) {
	c := newSmallClient(t, bounds{}, 1, "1:pmin=5")
	c.register()
	c.log = nil
	c.define(marks("1 2"))
	c.update()
	c.expectRequests("observe /o/0 2.05", "cancel /o/0/1 2.05", "cancel /o/0 2.05", "writeattr /o/0/1 pmin 2.04", "observe /o/0 2.05")
}

func TestOldObservationGoesOnWhileTheDeviceIsBusy(t *testing.T) {
	c := newSmallClient(t, bounds{refuses: map[string]string{"/40000/0": "5.03"}}, 1, "1:pmin=5")
	c.register()
	c.define(marks("1 2"))
	c.update()
	c.expect("/o/0/1?pmin=5", "")
	c.refuses = nil
	c.wait(2 * time.Minute)
	c.expect("/o/0", "")
}

func TestInstanceThatIsMadeAgainIsObservedAgain(t *testing.T) {
	c := newSmallClient(t, bounds{}, 2, "1:pmin=5")
	c.register()
	c.do("observe /40000/1/1")
	c.instances = 1
	maps.DeleteFunc(c.observers, func(_ string, p lwm2m.Path) bool { return p.Instance() == 1 })
	delete(c.attributes, lwm2m.NewPath(40000, 1, 1))
	c.update()
	c.instances = 2
	c.update()
	c.expect("/o/0/1?pmin=5 /o/1/1?pmin=5", "")
}

func TestRegisterDoesNotHideASilence(t *testing.T) {
	for _, marked := range []string{"1", "1:pmin=5"} {
		c := newSmallClient(t, bounds{}, 1, marked)
		for range 100 { // the device acknowledges, and never answers
			before := len(c.asked)
			c.message(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lt=60000&lwm2m=1.1 payload=%s`, c.links())
			if len(c.asked) > before {
				c.message(`ACK 0.00 mid=$`)
			}
			c.advance(25 * time.Second)
		}
		count := map[string]int{}
		for _, request := range c.asked {
			if count[request.text]++; count[request.text] > 3 {
				t.Fatalf("marked %s: asked too often: %s", marked, request.text)
			}
		}
		c.expect("", "Not observed: /o/0/1. Cause: the device did not respond.")
	}
}

func TestPlanMakesUpForObservationsByHand(t *testing.T) {
	c := newSmallClient(t, bounds{}, 1, "1 2")
	c.register()
	c.do("observe /40000")
	c.expect("/o", "")
	c.refuses = map[string]string{"/40000": "4.05"}
	c.register()
	c.expect("/o/0", "")
}

// Whatever the device's bounds are and whatever happens, each marked resource is observed or named
// in an alarm, the status is true, and the server stops asking.
func TestPlanWithRandomDevices(t *testing.T) {
	suite.Integration(t)
	seeds := uint64(150)
	if testing.Short() {
		seeds = 40
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { playRandomDevice(t, seed) })
	}
}

func FuzzPlan(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(playRandomDevice)
}

func playRandomDevice(t *testing.T, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 2))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	path := func() string { return "/40000" + pick("", "/0", "/1", "/0/1", "/0/2", "/1/1", "/1/3", "/2/2") }
	marked := func() string {
		attributes := func() string { return pick("", "", "", ":pmin=5", ":st=1&pmax=60", ":con=1") }
		return pick("", "1"+attributes(), "1"+attributes()) + " " + pick("", "2"+attributes()) + " 3" + attributes()
	}
	b := bounds{
		observations: random.IntN(8), records: 3 * random.IntN(4), attributePaths: 3 * random.IntN(3), queue: random.IntN(2) == 0,
		onlyResources: random.IntN(4) == 0, onlyPeriods: random.IntN(4) == 0, unreadable: pick("", "", "", "/40000/0/2"), refuses: map[string]string{},
	}
	for range random.IntN(3) {
		b.refuses[path()] = pick("4.05", "4.04", "5.00", "5.03", "2.05", "4.01")
	}
	c := newSmallClient(t, b, 1+random.IntN(4), marked())
	c.register()
	for step := 0; step < 20 && !t.Failed(); step++ {
		switch random.IntN(8) {
		case 0:
			[]func(){c.register, c.reboot}[random.IntN(2)]()
		case 1:
			if c.define(marks(marked())); random.IntN(3) == 0 {
				c.reboot()
			}
		case 2:
			c.instances = min(c.instances+1, 6)
		case 3:
			c.do(pick("observe "+path(), "cancelobservation "+path(), "observe "+path()+" pmax=7"))
		case 4:
			c.do("writeattr " + path() + pick(" pmax=3", " pmax", " pmin=9"))
		case 5:
			c.e = nil
		default:
			c.wait(time.Minute << random.IntN(13))
		}
		c.update()
		if c.checkStatus(); t.Failed() {
			t.Logf("%+v\n%s", b, strings.Join(c.requests(), "\n"))
		}
	}
}
