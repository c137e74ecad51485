package app_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"dormouse/node/service/wakeup"
)

func TestARejectionInTheBodyFailsTheCall(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t, "--per-device", "9")
	respond := func(body string) {
		s.provider.on("100", func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, body) })
	}
	valve := s.addAbsent("valve", "100")
	respond(`{"status":"9","error-text":"No credit for ` + providerToken + `"}`)
	_, told := s.run(3, "", "ask", valve, "--wake", "read /3/0/0")
	expectWords(t, told, "Waking the device failed", "No credit for …")
	s.await(wakeup.Path, `"failedToday":1`)

	respond(`{"status":"9"}`) // only the provider's manual says what this means
	s.await(s.submitWaking(valve), `"response":"{\"status\":\"9\"}"`)
	s.run(0, "", "waking", "set", "--success", `"status":"0"`)
	s.await(s.submitWaking(valve), "does not match")
	respond(`{"status": "0"}`)
	s.await(s.submitWaking(valve), `"state":"WOKEN"`)
	s.provider.awaitCalls(t, "map[100:4]")
}

func TestWakingWithClientCredentialsAndASender(t *testing.T) {
	t.Parallel()
	login := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, _ := r.BasicAuth(); id != "valves" || secret != "the-client-secret" {
			t.Errorf("the token endpoint got %q and %q", id, secret)
		}
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, `{"access_token":"`+providerToken+`","expires_in":3600}`)
	}))
	t.Cleanup(login.Close)
	s := newWakingScene(t)
	_, told := s.run(0, "", "waking", "show")
	expectWords(t, told, "has no sender")
	out, _ := s.run(0, "the-client-secret\n", "waking", "set", "--header", "none", "--sender", "+49171000",
		"--token-url", login.URL, "--client-id", "valves", "--secret", "client_secret=-")
	expectWords(t, out, "+49171000", login.URL, "client_secret")

	dir := t.TempDir()
	s.run(0, "", "export", dir)
	s.run(0, "", "waking", "set", "--sender", "none", "--scope", "sms")
	s.run(0, "", "apply", dir)
	s.await(wakeup.Path, `"clientId":"valves","perDevice":3,"perDay":100,"sender":"+49171000"`)
	s.await(s.submitWaking(s.addAbsent("valve", "100")), `"state":"WOKEN"`) // the provider checks the token
	s.run(0, "", "waking", "set", "--token-url", "none")
}

func TestATestCallCountsAndNamesItsDevice(t *testing.T) {
	t.Parallel()
	s := newWakingScene(t, "--per-device", "1", "--per-day", "3")
	s.provider.on("200", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "No credit", http.StatusPaymentRequired) })
	valve, pump := s.addAbsent("valve", "100"), s.addAbsent("pump", "200")
	s.run(0, "", "devices", "add", "mute")
	test := func(status int, name, want string) {
		t.Helper()
		reply, err := s.n.api.Expect(status, http.MethodPost, wakeup.TestPath, `{"endpointId":"`+name+`"}`)
		check(t, err)
		expectWords(t, string(reply.Body), want)
	}
	test(http.StatusUnprocessableEntity, "nobody", "no device with the endpoint name")
	test(http.StatusUnprocessableEntity, "mute", "has no number")
	s.run(0, "", "waking", "pause")
	test(http.StatusConflict, "valve", "waking is paused")
	s.run(0, "", "waking", "resume")

	test(http.StatusOK, "valve", `"state":"WOKEN"`)
	test(http.StatusOK, "pump", "402 Payment Required: No credit")
	s.await(wakeup.Path, `"failures":[{"deviceId":"`+pump+`"`)
	s.await(s.submitWaking(valve), `"state":"WOKEN"`) // the device still has its one call
	test(http.StatusConflict, "valve", "daily limit")
	s.provider.awaitCalls(t, "map[100:2 200:1]")
}
