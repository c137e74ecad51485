package devicecheck

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/trace"
	"dormouse/internal/testkit/suite"
)

var (
	sleeper = simulated.Options{Queue: true, Lifetime: 150}
	sender  = simulated.Options{Send: simulated.Report{Paths: []lwm2m.Path{path("/3/0/0"), path("/3/0/9")}, Format: lwm2m.FormatSenMLJSON, Every: 30 * time.Second}}
	bare    = simulated.Options{Bootstrap: "coap://bootstrap.example"}
)

func flashable(o fota.Options) simulated.Options {
	o.Pull = []string{"coap"}
	return simulated.Options{Firmware: o}
}

func forGood(cases ...int) Options {
	o := everything(cases...)
	o.Timeout, o.Bootstrap = 150*time.Second, true
	o.Package, o.PackageURI, o.PackageVersion = "7", "coap://server.example/image", "2.0"
	return o
}

// sent reports whether the last request of the server contains a text.
func (s *memoryServer) sent(text string) bool {
	return len(s.commands) > 0 && strings.Contains(s.commands[len(s.commands)-1], text)
}

// answersBootstrap changes the code of the device's answers to a kind of request.
func answersBootstrap(what string, code coap.Code) func(*memoryServer, *coap.Message) bool {
	return func(s *memoryServer, m *coap.Message) bool {
		if _, log, _ := s.book.Of(1, 0, 0, 1); trace.Explain(&log[0], model.Core()).What == what && m.Code.IsResponse() {
			m.Code = code
		}
		return false
	}
}

// TestQueueSendFirmwareBootstrap runs each case with a correct device, and with faulty ones.
func TestQueueSendFirmwareBootstrap(t *testing.T) {
	suite.Integration(t)
	type spoiler = func(*memoryServer, *coap.Message) (lost bool)
	sets := func(p string, v lwm2m.Value) spoiler {
		return func(s *memoryServer, _ *coap.Message) bool { s.device.Tree().Set(path(p), v); return false }
	}
	changesSend := func(change func(*coap.Message)) spoiler {
		return func(_ *memoryServer, m *coap.Message) bool {
			if m.Path() == "dp" {
				change(m)
			}
			return false
		}
	}
	for _, c := range []struct {
		cases  []int // the last one is that which a fault fails
		device simulated.Options
		spoils spoiler
		got    string // "": all pass
	}{
		{[]int{108, 109}, sleeper, nil, ""},
		{[]int{109}, sleeper, func(s *memoryServer, m *coap.Message) bool {
			if s.woke && m.Code == coap.Content && s.device.Counters().Updates > 0 {
				m.Code, s.woke = coap.ServiceUnavailable, false // once, as Anjay Lite does while it waits for an answer
			}
			return false
		}, ""},
		{[]int{108}, sleeper, sets("/1/0/7", lwm2m.String("UQ")), `"UQ"`},
		{[]int{109}, sleeper, func(_ *memoryServer, m *coap.Message) bool { return m.Code.IsRequest() }, "none within the registration lifetime"},
		{[]int{109}, sleeper, func(s *memoryServer, m *coap.Message) bool {
			return m.Code.IsResponse() && s.device.Counters().Updates > 0
		}, "none"},

		{[]int{306, 311, 307}, sender, nil, ""},
		{[]int{306}, sender, changesSend(func(m *coap.Message) { m.Remove(coap.OptContentFormat) }), "NONE"},
		{[]int{306}, sender, changesSend(func(m *coap.Message) { m.Type = coap.NonConfirmable }), "NON"},
		{[]int{311}, sender, changesSend(func(m *coap.Message) { m.Payload = bytes.Replace(m.Payload, []byte(`"vs":"`), []byte(`"vs":"Not `), 1) }), `"Not `},
		{[]int{307}, sender, sets("/1/0/23", lwm2m.Boolean(false)), "another one"},
		{[]int{307}, sender, func(s *memoryServer, m *coap.Message) bool { return m.Path() == "dp" && s.device.Counters().Muted > 0 }, "none within"},

		{[]int{755, 760, 756, 778, 770, 771}, flashable(fota.Options{}), nil, ""},
		{[]int{755, 760, 770}, flashable(fota.Options{Dialect: fota.AnjayLite, InstallTime: time.Minute}), nil, ""},
		{[]int{755}, flashable(fota.Options{Fault: fota.Stalls}), nil, "State 1"},
		{[]int{755}, flashable(fota.Options{Dialect: fota.Zephyr}), nil, "State 2"},
		{[]int{760}, flashable(fota.Options{}), func(_ *memoryServer, m *coap.Message) bool {
			return m.Code == coap.Content && m.Type != coap.Acknowledgement
		}, "none within"},
		{[]int{756}, flashable(fota.Options{Fail: 4}), nil, "State 0 and Update Result 4"},
		{[]int{778}, flashable(fota.Options{}), func(s *memoryServer, _ *coap.Message) bool { s.device.Firmware().Result = 0; return false }, "State 0 and Update Result 0"},
		{[]int{770}, flashable(fota.Options{Fault: fota.KeepsVersion}), nil, `"1.0`},
		{[]int{770}, flashable(fota.Options{Fault: fota.RefusesExecute}), nil, "4.05"},
		{[]int{771}, flashable(fota.Options{Fault: fota.BootsOld}), nil, "State 0 and Update Result 0"},

		{[]int{5, 0, 1, 4}, bare, nil, ""},
		{[]int{5}, bare, func(_ *memoryServer, m *coap.Message) bool { return m.Path() == "bs" }, "none within"},
		{[]int{5}, bare, func(_ *memoryServer, m *coap.Message) bool { return m.Path() == "rd" }, "none within"},
		{[]int{5}, bare, answersBootstrap("Bootstrap-Finish", coap.NotAcceptable), "4.06"},
		{[]int{5, 0}, bare, answersBootstrap("Bootstrap-Discover", coap.MethodNotAllowed), "4.05"},
		{[]int{5, 0}, bare, answersBootstrap("Bootstrap-Write", coap.InternalServerError), "5.00"},
		{[]int{5, 4}, bare, answersBootstrap("Bootstrap-Delete", coap.BadRequest), "4.00"},
		{[]int{5, 1}, bare, func(s *memoryServer, m *coap.Message) bool {
			return s.sent(`"/3/0"`) && s.device.Counters().Registrations > 1
		}, "none within"},
	} {
		withDevice(t, fmt.Sprint(c.cases, c.got), c.device, func(t *testing.T, s *memoryServer) {
			if s.secure = true; c.spoils != nil {
				s.spoils = func(m *coap.Message) bool { return c.spoils(s, m) }
			}
			var failed []int
			if c.got != "" {
				failed = c.cases[len(c.cases)-1:]
			}
			r := s.run(forGood(c.cases...), failed...)
			for _, result := range r.Results {
				if result.Outcome == Skipped || result.Outcome == Failed && (!strings.HasPrefix(result.Got, c.got) || len(result.Exchanges) == 0) {
					t.Errorf("%s: got %q with %d exchanges", result.Line(), result.Got, len(result.Exchanges))
				}
			}
			if f := s.device.Firmware(); f.State != stateIdle || slices.ContainsFunc(f.Executed, func(sum [32]byte) bool { return sum != sha256.Sum256(image) }) {
				t.Errorf("the device is in state %d, and has executed %x", f.State, f.Executed)
			}
		})
	}
}

func TestLastingChangesNeedTheirFlags(t *testing.T) {
	o := flashable(fota.Options{})
	o.Bootstrap = bare.Bootstrap
	withDevice(t, "--write --reboot", o, func(t *testing.T, s *memoryServer) {
		var lines []string
		for _, r := range s.run(everything()).Results {
			lines = append(lines, strings.Join(strings.Fields(r.Line()), " "))
		}
		for _, want := range []string{
			"skip 770 Firmware update by push needs --firmware", "skip 771 Firmware update by pull needs --firmware-uri",
			"skip 5 Server-initiated bootstrap needs --bootstrap",
		} {
			if !slices.Contains(lines, want) {
				t.Errorf("no line %q", want)
			}
		}
		for _, command := range s.commands {
			if strings.Contains(command, "/5/0/0") || strings.Contains(command, "/5/0/1") || strings.Contains(command, "/1/0/9") {
				t.Errorf("sent %s", command)
			}
		}
	})
}

func TestCasesThatWaitSayHowToRunThem(t *testing.T) {
	withDevice(t, "a day's sleep and no Send", simulated.Options{Queue: true}, func(t *testing.T, s *memoryServer) {
		reasons := map[int]string{}
		for _, r := range s.run(Options{Timeout: time.Minute, Tolerance: time.Second}).Results {
			reasons[r.Case] = r.Reason
		}
		for id, want := range map[int]string{
			109: "needs a --timeout of at least the registration lifetime, 24h0m0s",
			306: "no Send within 10s; use --case 306 to wait for the full --timeout",
			0:   "no bootstrap was recorded; use --bootstrap to trigger one",
		} {
			if reasons[id] != want {
				t.Errorf("case %d: %q", id, reasons[id])
			}
		}
	})
}
