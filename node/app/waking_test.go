package app_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/wakeup"
)

const providerToken = "token-of-the-provider"

// smsProvider is a webhook that reacts to each number as the test has arranged. By default, it accepts the call.
type smsProvider struct {
	*httptest.Server
	mu        sync.Mutex
	calls     map[string]int
	reactions map[string]func(w http.ResponseWriter, r *http.Request)
}

func newSMSProvider(t *testing.T) *smsProvider {
	p := &smsProvider{calls: map[string]int{}, reactions: map[string]func(http.ResponseWriter, *http.Request){}}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var sms struct{ To, Hex string }
		err := json.NewDecoder(r.Body).Decode(&sms)
		trigger, _ := hex.DecodeString(sms.Hex)
		if err != nil || r.Header.Get("Authorization") != "Bearer "+providerToken || len(trigger) != 14 || !strings.HasSuffix(sms.Hex, "0138") {
			t.Errorf("the provider got %+v with the headers %v: %v", sms, r.Header, err)
		}
		p.mu.Lock()
		p.calls[sms.To]++
		react := p.reactions[sms.To]
		p.mu.Unlock()
		if react != nil {
			react(w, r)
		}
	}))
	t.Cleanup(p.Close)
	return p
}

func (p *smsProvider) on(number string, react func(http.ResponseWriter, *http.Request)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reactions[number] = react
}

// hang is a reaction that lasts until the caller gives up.
func hang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// awaitCalls waits until the numbers of calls, by telephone number, are printed as want.
func (p *smsProvider) awaitCalls(t *testing.T, want string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if got := fmt.Sprint(p.calls); got != want {
			return fmt.Errorf("the provider got the calls %s, want %s", got, want)
		}
		return nil
	}))
}

// setCommand returns the command line that makes the provider the tenant's webhook.
func (p *smsProvider) setCommand(t *testing.T, flags ...string) []string {
	file := filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(file, []byte(providerToken+"\n"), 0o600))
	return append([]string{"waking", "set", "--url", p.URL + "/sms", "--header", "Authorization: Bearer {{secret.token}}",
		"--body", `{"to":"{{number}}","hex":"{{trigger.hex}}"}`, "--secret", "token=" + file}, flags...)
}

// wakingScene is a node whose tenant has a webhook.
type wakingScene struct {
	caller
	n        node
	provider *smsProvider
	run      func(status int, in string, words ...string) (out, told string)
}

func newWakingScene(t *testing.T, flags ...string) *wakingScene {
	provider := newSMSProvider(t) // it is closed after the node, which ends the calls that hang
	c := settings(t.TempDir())
	c.OutboundTargets, c.Shards = "127.0.0.1", 4
	n := start(t, c, app.Options{})
	s := &wakingScene{caller{t, n.api}, n, provider, typed(t, n)}
	s.run(0, "", provider.setCommand(t, flags...)...)
	return s
}

// addAbsent adds a device that has never connected.
func (s *wakingScene) addAbsent(name, number string) string {
	s.run(0, "", "devices", "add", name, "wakeNumber="+number)
	return s.awaitDevice(name)
}

// submitWaking creates an operation that wakes its device, and returns the operation's path.
func (c caller) submitWaking(device any) string {
	return platform.OperationsPath + "/" + c.post(platform.OperationsPath, `{"deviceId":"%v","c8y_Command":{"text":"read /3/0/0"},"dormouse_Wake":true}`, device)
}

func expectWords(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%q is not in\n%s", part, got)
		}
	}
	if strings.Contains(got, providerToken) {
		t.Errorf("the secret is in\n%s", got)
	}
}

func TestWakingCompletesAnUrgentCommand(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t)
	s.run(0, "", "devices", "add", "valve")
	d := s.n.device(t, "valve", "sms=666")
	id := s.n.object(t, d).ID
	s.run(0, "", "ask", "valve", "--wake", "read /3/0/0") // the device is awake

	s.n.setAwake(t, id, "1")
	_, told := s.run(3, "", "ask", "valve", "--wake", "read /3/0/0")
	expectWords(t, told, "has no wakeNumber", "is queued") // the number in its Register does not count
	s.run(0, "", "waking", "number", "valve", "+49 170 111")
	s.run(3, "", "ask", "valve", "read /3/0/0")
	s.provider.awaitCalls(t, "map[]")

	urgent := s.submitWaking(id)
	s.await(urgent, `"text":"The provider accepted the call to wake the device at`)
	s.await(s.submitWaking(id), "not been heard yet") // shares the call
	out, _ := s.run(0, "", "operations", "show", filepath.Base(urgent))
	expectWords(t, out, "pending", "accepted the call")
	s.provider.awaitCalls(t, "map[+49170111:1]")

	s.run(0, "", "devices", "add", "meter", "wakeNumber=+49170222")
	meter := s.n.device(t, "meter")
	meterID := s.n.object(t, meter).ID
	s.n.setAwake(t, meterID, "1")
	s.provider.on("+49170222", func(http.ResponseWriter, *http.Request) {
		// A longer awake time lets the device respond on a slow machine. The device is still asleep until it registers.
		_, err := s.n.api.Expect(http.StatusOK, http.MethodPut, platform.ObjectsPath+"/"+meterID.String(), `{"awakeTimeRegistrationParameter":null}`)
		if err == nil {
			_, err = meter.Update()
		}
		if err != nil {
			t.Error(err)
		}
	})
	out, _ = s.run(0, "", "ask", "meter", "--wake", "--json", "read /3/0/0")
	out, _ = s.run(0, "", "operations", "show", must[platform.Operation](t)(platform.ParseOperation([]byte(out))).ID.String())
	expectWords(t, out, "successful", "waking:")
	out, _ = s.run(0, "", "devices", "timeline", "meter")
	expectWords(t, out, "succeeded. The ")
	s.provider.awaitCalls(t, "map[+49170111:1 +49170222:1]")
}

func TestAFailingProviderDelaysNobodyAndStaysWithinTheLimits(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t, "--per-device", "2", "--per-day", "6")
	s.provider.on("100", hang)
	s.provider.on("429", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "3600")
		http.Error(w, "slow down, "+providerToken, http.StatusTooManyRequests)
	})
	s.provider.on("500", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })

	hanging := s.submitWaking(s.addAbsent("hanging", "100"))
	s.await(hanging, `"state":"CALLING"`)
	busy := s.addAbsent("busy", "429")
	for _, want := range []string{"429 Too Many Requests: slow down", "429 Too Many Requests: slow down", "daily limit of calls, which is 2"} {
		_, told := s.run(3, "", "ask", busy, "--wake", "read /3/0/0")
		expectWords(t, told, want, "is queued")
	}
	broken := s.addAbsent("broken", "500")
	s.await(s.submitWaking(broken), `"state":"UNKNOWN"`)
	s.await(s.submitWaking(broken), `"state":"UNKNOWN"`)
	s.await(s.submitWaking(s.addAbsent("well", "200")), `"state":"WOKEN"`)
	s.provider.awaitCalls(t, "map[100:1 200:1 429:2 500:1]")

	// The devices of a bulk operation compete for the tenant's last call.
	bulk := []string{"bulk", "run", "--wake", "read /3/0/0", "--device", "mute"}
	s.run(0, "", "devices", "add", "mute")
	s.run(0, "", bulk...) // no call is possible, so nothing is asked
	for i := range 8 {
		bulk = append(bulk, "--device", s.addAbsent(fmt.Sprint("meter-", i), "300"))
	}
	_, told := s.run(1, "", bulk...)
	expectWords(t, told, "may cause 8 calls", "9 devices", "1 left today", "--confirm wake-devices")
	id, _ := s.run(0, "", append(bulk, "--confirm", "wake-devices")...)
	check(t, apptest.Eventually(func() error {
		list := string(s.do(http.MethodGet, platform.OperationsPath+"?pageSize=20&bulkOperationId="+strings.TrimSpace(id), ""))
		if strings.Count(list, `"state":"WOKEN"`) != 1 || strings.Count(list, `"state":"NOT_CALLED"`) != 8 {
			return fmt.Errorf("the operations are %s", list)
		}
		return nil
	}))
	s.provider.awaitCalls(t, "map[100:1 200:1 300:1 429:2 500:1]")
	s.await(wakeup.Path, `"failedToday":`)
	out, _ := s.run(0, "", "waking", "show")
	expectWords(t, out, "failed today:", "last failure:")
	out, told = s.run(0, "", "bulk", "show", strings.TrimSpace(id))
	expectWords(t, out+told, "of the tenant's 6 calls today")

	s.run(0, "", "waking", "remove")
	s.await(s.submitWaking(busy), "the tenant has no webhook")
	out, _ = s.run(0, "", s.provider.setCommand(t)...)
	expectWords(t, out, "6 of 100")
	expectWords(t, string(s.do(http.MethodGet, platform.AuditPath+"?pageSize=100", "")), "waking.created", "waking.removed")
}

func TestRequestsToWakeThatAreRejected(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t)
	device := s.addAbsent("valve", "100")
	for _, fields := range []string{
		`"c8y_Command":{"text":"read /3"},"dormouse_Wake":"yes"`, `"c8y_Command":{"text":"read /3"},"dormouse_wake":true`,
		`"c8y_Command":{"text":"read /3","dormouse_Wake":true}`, `"dormouse_Wake":true`,
	} {
		s.expectStatus(422, "POST", platform.OperationsPath, fmt.Sprintf(`{"deviceId":%q,%s}`, device, fields))
		s.expectStatus(422, "POST", platform.BulkOperationsPath, `{"filter":"*","operationPrototype":{`+fields+`}}`)
	}
	const waking = `"operationPrototype":{"c8y_Restart":{},"dormouse_Wake":true}`
	s.expectStatus(422, "POST", "/service/lwm2m-agent/campaigns", `{"targets":{"filter":"*"},`+waking+`}`)
	later := s.post(platform.BulkOperationsPath, `{"filter":"*","startDate":"2199-01-01T00:00:00Z","operationPrototype":{"c8y_Restart":{}}}`)
	s.expectStatus(409, "PUT", platform.BulkOperationsPath+"/"+later, "{"+waking+"}")
	s.run(1, "", "waking", "number", "valve", "4.9E+11")

	// The managed object needs fewer permissions than the device configuration, so it cannot set the number.
	s.run(0, "", "waking", "number", "valve", "none")
	s.do(http.MethodPut, platform.ObjectsPath+"/"+device, `{"wakeNumber":"666"}`)
	s.await(s.submitWaking(device), "has no wakeNumber")
	s.provider.awaitCalls(t, "map[]")
}

func TestWakeNumberOfADeviceThatWasNotAdded(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t)
	id := s.n.object(t, s.n.device(t, "stray")).ID
	_, told := s.run(1, "", "waking", "number", "stray", "100")
	expectWords(t, told, `"stray"`, "dormouse devices add")
	s.run(0, "", "devices", "add", "stray")
	s.run(0, "", "waking", "number", id.String(), "100")
}

func TestWakingInConfigurationFiles(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t)
	dir := t.TempDir()
	s.run(0, "", "post-operations", "set", "read /3/0/0") // the folder must not become empty
	s.run(0, "", "export", dir)
	file := filepath.Join(dir, "waking.yaml")
	text := string(must[[]byte](t)(os.ReadFile(file)))
	expectWords(t, text, "token: ${WAKING_TOKEN}", "{{trigger.hex}}", "perDay: 100")
	out, _ := s.run(0, "", "diff", dir)
	if strings.Contains(out, "waking") {
		t.Errorf("an export differs from its server:\n%s", out)
	}

	check(t, os.WriteFile(file, []byte(strings.Replace(text, "perDay: 100", "perDay: 7", 1)), 0o600))
	s.run(0, "", "apply", dir)
	s.await(wakeup.Path, `"perDay":7`)
	s.await(s.submitWaking(s.addAbsent("valve", "100")), "not been heard yet") // the provider checks the kept secret

	check(t, os.WriteFile(file, []byte(strings.Replace(text, "/sms", "/other", 1)), 0o600))
	_, told := s.run(1, "", "apply", dir)
	expectWords(t, told, "WAKING_TOKEN is not set")
	check(t, os.Remove(file))
	s.run(0, "", "apply", "--prune", dir)
	s.await(wakeup.Path, `"state":"off"`)
}

func TestWakingThroughAFailoverAndARestore(t *testing.T) {
	suite.Integration(t)
	provider, key, backups := newSMSProvider(t), keyFile(t, 1), t.TempDir()
	member := func(name string) *mate {
		return newMate(t, name, "--seal-key-file", key, "--outbound-targets", "127.0.0.1")
	}
	one, two, three := member("one"), member("two"), member("three")
	one.start()
	two.start(one)
	three.start(one)
	formed(t, 3, one, two, three)
	one.settled()
	two.tell(provider.setCommand(t, "--per-device", "1", "--per-day", "8")...)
	wake := func(at *mate, number int) string {
		name := fmt.Sprint("meter-", number)
		at.tell("devices", "add", name, fmt.Sprint("wakeNumber=", number))
		c := caller{t, at.api}
		return c.submitWaking(c.awaitDevice(name))
	}

	// Each node is killed in turn, so every call loses its leader while the provider has not responded.
	var interrupted []string
	for number := 100; number < 106; number++ {
		provider.on(fmt.Sprint(number), hang)
		interrupted = append(interrupted, wake(two, number))
	}
	const first = "100:1 101:1 102:1 103:1 104:1 105:1"
	provider.awaitCalls(t, "map["+first+"]")
	for _, turn := range [][2]*mate{{one, two}, {two, three}, {three, one}} {
		turn[0].kill()
		caller{t, turn[1].api}.await(interrupted[0], `"PENDING"`)
		turn[0].start(turn[1])
		formed(t, 3, one, two, three)
	}
	one.settled()
	c := caller{t, one.api}
	for _, path := range interrupted {
		c.await(path, `"state":"UNKNOWN"`)
	}
	c.await(wake(one, 200), `"state":"WOKEN"`)
	two.tell("backup", backups)
	c.await(wake(one, 201), `"state":"WOKEN"`)
	c.await(wake(one, 202), "the tenant has reached its daily limit")
	provider.awaitCalls(t, "map["+first+" 200:1 201:1]")

	restored := member("restored")
	expectWords(t, restored.tell("restore", backups, "--data", restored.data, "--seal-key-file", key), "Waking devices: paused in 1 tenant")
	restored.startWith()
	restored.serves()
	c = caller{t, restored.api}
	c.await(wake(restored, 300), "restored from a backup")
	restored.tell("waking", "resume")
	c.await(wake(restored, 301), `"state":"WOKEN"`)
	provider.awaitCalls(t, "map["+first+" 200:1 201:1 301:1]")
}

func TestWakingBelongsToOneTenant(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t)
	s.post(platform.TenantsPath, `{"id":"acme","company":"Acme","adminName":"ann","adminPass":%q}`, annsWord)
	acme := caller{t, s.n.api.As("acme/ann", annsWord)}
	acme.await(wakeup.Path, `"state":"off"`)
	device := s.addAbsent("valve", "100")
	s.await(s.submitWaking(device), `"state":"WOKEN"`)

	s.run(0, "", "devices", "move", "valve", "acme")
	acme.await(acme.submitWaking(device), "the tenant has no webhook")
	other := newSMSProvider(t)
	acme.do(http.MethodPut, wakeup.Path, fmt.Sprintf(`{"url":%q,"headers":{"Authorization":"Bearer {{secret.t}}"},"secrets":{"t":%q},`+
		`"body":"{\"to\":\"{{digits}}\",\"hex\":\"{{trigger.hex}}\"}","paused":true}`, other.URL, providerToken))
	acme.await(acme.submitWaking(device), "waking is paused")
	acme.do(http.MethodPut, wakeup.Path, `{"paused":false}`)
	acme.await(acme.submitWaking(device), `"state":"WOKEN"`)
	other.awaitCalls(t, "map[100:1]")
	s.provider.awaitCalls(t, "map[100:1]")
	s.await(wakeup.Path, `"callsToday":1`)
}

func TestWakingSurvivesANewSealKey(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	provider, file := newSMSProvider(t), keyFile(t, 1)
	one := newMate(t, "one", "--seal-key-file", file, "--outbound-targets", "127.0.0.1")
	startWith := func(keys string) {
		one.kill()
		check(t, os.WriteFile(file, []byte(keys), 0o600))
		one.start()
		one.serves()
	}
	startWith(keyOf(1))
	one.tell(provider.setCommand(t)...)
	one.tell("devices", "add", "valve", "wakeNumber=100")
	startWith(keyOf(2) + "\n" + keyOf(1))
	one.says("the old key may be removed")
	startWith(keyOf(2))
	c := caller{t, one.api}
	c.await(c.submitWaking(c.awaitDevice("valve")), `"state":"WOKEN"`) // the provider checks the secret
}
