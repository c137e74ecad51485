package scenario

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const sample = `groups:
  - {name: a, devices: 100}
phases:
  - name: join
    load: [{group: a, do: register}]
  - name: run
    duration: 10s
    load: [{group: a, do: update, rate: 5/s}]
    expect: [failed = 0]
`

// Each row changes the sample, and names a part of the plan or of the error.
func TestParse(t *testing.T) {
	for _, tt := range []struct{ old, new, want string }{
		{"", "\ufeff---\n", "a.register: each device once, 100 in flight"},
		{"100", "100 000", "100 000 devices"},
		{"100", "5_000_000", "5 000 000 devices"},
		{"", "map-temperature: true\n", "temperatures are stored as measurements"},
		{"100", "010", ": 10 devices"},
		{"100", "1, security: x509-cid, suite: gcm", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, Connection ID"},
		{"100", "1, version: 1.0, security: DTLS-CID, loss: 0.5 %", "LwM2M 1.0, lifetime 24h0m0s, TLS_PSK_WITH_AES_128_CCM_8, Connection ID, 0.5 % loss"},
		{"{name: a, devices: 100}", "&a {name: a, devices: 7}\n  - {<<: *a, name: b}", "group b: 7 devices"},
		{"10s", "1h30m", "at least 1h30m0s, at most 1h40m0s"},
		{"5/s", "30/min", "a.update: 0.5/s"},
		{"rate: 5/s", "every: 50s", "a.update: 2/s"},
		{"rate: 5/s", "within: 50s", "a.update: each device once, 2/s"},
		{"5/s", "0, ramp-to: 9", "a.update: 0/s, ramp to 9/s"},
		{"100", "9, model: C, cells: 3, firmware-fail: Mute, firmware-fail-share: 2%", "model C, in 3 cells, firmware fault mute, in 2 % of the devices"},
		{"100", "9, firmware-fail: 4, zone: Asia/Tokyo, drift: register", "zone Asia/Tokyo, updates end with result 4, drift at each Register"},
		{"duration: 10s", "campaign: {start: {soak: 5s}, until: gate}", `campaign: start {"soak":"5s"} with an image of 64 KiB, until gate`},
		{"100}", "100}\n  - {name: b, devices: 20%}", "group b: 20 devices"},
		{"5/s", "0.6x join, burst: 1m, spread: 30s", "0.6 times the rate of phase join, a burst every 1m0s, spread over 30s"},
		{"5/s", "5/s, count: 45s at join, after: 1s", "each device once, at most as many devices as are served in 45 s at the rate of phase join, 5/s, after 1s"},
		{"duration: 10s", "until-pending: 5", "until at most 5 actions are pending"},
		{"failed = 0", "duration <= 1.2x run.a.update.ok / join.rate, dormouse_waiting_room_bytes.peak < 1MiB", "peak < 1MiB"},

		{"100", "9, security: dtls, resume: yes", "TLS_PSK_WITH_AES_128_CCM_8, session resumption"},
		{"100", "9, security: x509, transport: tcp", "lifetime 24h0m0s, TLS\n"},
		{"100", "9, resume: yes", `"resume" requires DTLS`},
		{"100", "9, security: dtls, transport: tcp", "to be none or x509"},
		{"100", "9, transport: tcp, version: 1.0", "requires LwM2M version 1.1"},
		{"100", "9, transport: tcp, loss: 1%", `cannot be combined with the key "loss"`},
		{"do: update", "do: connect", "requires DTLS or TCP"},
		{"do: update", "do: stall", `requires "transport: tcp"`},

		{"100", "20%", "is not a number such as"},
		{"5/s", "2x run", `no earlier phase "run"`},
		{"5/s", "2x join, ramp-to: 9", "\"ramp-to\" cannot be combined with"},
		{"5/s", "5/s, count: 45 at join", "is not a duration"},
		{"5/s", "5/s, count: 9, once: false", "\"count\" is allowed only in a load"},
		{"5/s", "5/s, spread: 1s", "\"spread\" requires the key \"burst\""},
		{"do: update", "do: send, alarm: true", "\"alarm\" can be used only"},
		{"failed = 0", "ok > 2x later.ok", "the name of this phase or of an earlier phase"},
		{"failed = 0", "ok > 2x run.ok / join.pace", `"pace" is not one of`},
		{"failed = 0", "dormouse_waiting_room_bytes < 1s", "is not a size"},
		{"100", "9, firmware-fail: 0", "not a valid Update Result for a firmware push"},
		{"100", "9, firmware-fail: dies", "rolls-back, or an Update Result"},
		{"100", "9, firmware-fail-share: 2%", "requires the key \"firmware-fail\""},
		{"100", "9, firmware-fail: mute, firmware-fail-after: 1s", "requires the key \"firmware-fail\" to be mute-later"},
		{"100", "9, meter: true", "water meters"},
		{"100", "9, meter: true, notifications: non", "\"meter\" cannot be combined with"},
		{"100", "9, drift: 5s", "\"drift\" requires the key \"zone\""},
		{"duration: 10s", "campaign: {do: resume}", "line 7: campaign: the first phase that has a campaign must have the key \"start\""},
		{"duration: 10s", "campaign: {start: {targets: {filter: '*'}}}", "must not contain targets, because dormouse-bench sets"},
		{"duration: 10s", "campaign: {start: {soak: .nan}}", "cannot be sent as JSON"},
		{"name: join", "name: join\n    campaign: {start: {}}", "must register in an earlier phase"},
		{"100", "100.000", `line 2: devices: "100.000" is ambiguous`},
		{"100", "'100,000'", "is not a number such as"},
		{"100", "1.5", "not a whole number"},
		{"100", "9000000", "must be between 1 and 8 000 000"},
		{"100", "1, loss: 0.1", "is not a percentage such as 0.5%"},
		{"100", "1, devices: 2", "already defined"},
		{"100", "1, security: x509-cid, suite: cbc", "does not work with a Connection ID"},
		{"100", "1, tenant: a, security: x509", "\"tenant\" requires the key \"security\""},
		{"100", "1, suite: gcm", "\"suite\" requires the key \"security\""},
		{"devices", "devises", `line 2: unknown key "devises"`},
		{"10s", "10", `line 7: duration: "10" is not a duration`},
		{"duration", "timeout", `"run" would never end`},
		{"10s", "10s\n    timeout: 5s", "would take 10 s, which exceeds its time limit of 5s"},
		{"name: run", "name: join", "two phases"},
		{"do: register", "do: update", "must register in an earlier phase"},
		{"a, do: update", "b, do: update", `line 8: group: unknown group "b"`},
		{"5/s", "5/s, in-flight: 3", "rate and in-flight cannot be combined"},
		{"5/s", "0", "only together with ramp-to"},
		{"do: update", "do: observe", "the server starts the action observe"},
		{"failed = 0", "a.update.p99 < 50", `line 9: expect: "50" is not a duration`},
		{"failed = 0", "a.update.p98 < 1s", `"p98" is not one of`},
		{"failed = 0", "ok > 2x run", `no earlier phase "run"`},
		{"phases:", "---\nphases:", "a second YAML document"},
		{"  - {", "\t- {", "line 2: indent with spaces"},
		{"", "```yaml\n", "line 1: remove the Markdown fence"},
		{"duration: ", "duration:\u00a0", "line 7: replace the non-breaking space"},
		{sample, "# nothing", "the file is empty"},
	} {
		var got string
		if s, err := Parse([]byte(strings.Replace(sample, tt.old, tt.new, 1))); err != nil {
			got = err.Error()
		} else {
			got = s.String()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%q: got %q, want %q", tt.new, got, tt.want)
		}
	}
}

func TestParseResized(t *testing.T) {
	text := []byte(strings.Replace(sample, "rate: 5/s", "every: 10s", 1))
	s, err := ParseResized(text, 30)
	if err != nil || s.Devices() != 30 || s.Phases[0].Loads[0].InFlight != 30 || s.Phases[1].Loads[0].Rate != 3 {
		t.Errorf("the paces do not follow the size: %v, %v", s, err)
	}
	if _, err := ParseResized(text, MaxFleet+1); err == nil {
		t.Error("too large a fleet is accepted")
	}
}

func TestExamplesAndManual(t *testing.T) {
	files, _ := filepath.Glob("examples/*.yaml")
	for _, name := range append(files, "../../docs/load-tests.md") {
		text, err := os.ReadFile(name)
		if _, block, found := strings.Cut(string(text), "```yaml\n"); found {
			text = []byte(block[:strings.Index(block, "```")])
		}
		if err == nil {
			_, err = Parse(text)
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(sample))
	f.Add([]byte(strings.Replace(sample, "duration: 10s", "campaign: {start: {waves: [{percent: 5}]}, do: next}", 1)))
	f.Fuzz(func(t *testing.T, text []byte) {
		if s, err := Parse(text); err == nil && (s.Devices() < 1 || s.Devices() > MaxFleet || s.String() == "") {
			t.Errorf("accepted:\n%v", s)
		}
	})
}
