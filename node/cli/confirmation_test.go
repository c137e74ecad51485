package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/service/credentials"
	"dormouse/node/service/recovery"
)

func TestEffectsAreConfirmedByFlagOrAtTheTerminal(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, code := range []string{"first", "second"} {
			if !strings.Contains(strings.Join(r.Header.Values(platform.ConfirmHeader), ","), code) {
				w.WriteHeader(http.StatusConflict)
				fmt.Fprintf(w, `{"error":"a/Conflict","message":"For programs.","unconfirmed":[{"code":%q,"message":"It hurts."}]}`, code)
				return
			}
		}
		io.Copy(w, r.Body)
	}))
	defer node.Close()
	accepts := func(codes string) func(*platform.Plan) bool {
		return func(plan *platform.Plan) bool { return strings.Contains(codes, plan.Confirmation()) }
	}
	const advice = "It hurts. To go ahead, repeat the command with --confirm "
	for name, c := range map[string]struct {
		flag    []string
		askUser func(*platform.Plan) bool
		want    string
	}{
		"no consent":           {nil, nil, advice + "first"},
		"one of two flags":     {[]string{"first"}, nil, advice + "second"},
		"both flags":           {[]string{"first", "second"}, nil, "the body"},
		"yes to both":          {nil, accepts("first second"), "the body"},
		"no to the second":     {nil, accepts("first"), "You have declined the change. To go ahead without the question, repeat the command with --confirm second"},
		"a flag and an answer": {[]string{"first"}, accepts("second"), "the body"},
	} {
		a := &nodeAPI{base: node.URL, token: "token", confirmed: c.flag, askUser: c.askUser}
		answer, err := a.do(http.MethodPost, "/change", []byte("the body"))
		got := string(answer)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAPreviewKeepsTheHeadersThatAnEarlierReleaseRejects(t *testing.T) {
	var got http.Header
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = r.Header
		io.WriteString(w, "{}")
	}))
	defer node.Close()
	a := &nodeAPI{base: node.URL, token: "token", accept: "text/csv"}
	_, err := a.client().Preview(t.Context(), http.MethodPost, "/change", nil)
	if err != nil || got.Get("Accept") != "application/vnd.dormouse.plan+json" || got.Get("X-Cumulocity-Processing-Mode") != "PREVIEW" {
		t.Errorf("the preview has the headers %v, and gives %v", got, err)
	}
}

func TestARecoveryAsksAgainIfItHasGrown(t *testing.T) {
	returning := func(devices int64) *recovery.Report {
		report := new(recovery.Report)
		report.Devices = map[recovery.Status]int64{recovery.Returns: devices}
		return report
	}
	for later, want := range map[int64]int{4: 1, 5: 1, 6: 2} {
		questions := 0
		c := &recoverCommand{invocation: new(invocation)}
		c.Err = io.Discard
		c.api = &nodeAPI{askUser: func(*platform.Plan) bool {
			questions++
			return true
		}}
		_, err := c.confirm(returning(5), func() (*recovery.Report, error) { return returning(later), nil })
		if err != nil || questions != want || !slices.Contains(c.api.confirmed, recovery.ConfirmRecovery) {
			t.Errorf("from 5 to %d devices: %d questions, the codes %q and %v", later, questions, c.api.confirmed, err)
		}
	}
}

func TestConsentToALockoutIsBoundToItsPlan(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		json.NewEncoder(w).Encode(platform.Plan{Token: "plan-3"})
	}))
	defer node.Close()
	k := &keysCommand{invocation: new(invocation)}
	k.api = &nodeAPI{base: node.URL, token: "token", askUser: func(*platform.Plan) bool { return true }}
	c := credentials.RotationClient{API: k.api.client(), Selections: []credentials.RotationSelection{{Filter: "*"}}}
	err := k.askAboutLockout(c, 3)
	if err != nil || !slices.Equal(k.api.confirmed, []string{"plan-3"}) {
		t.Errorf("the confirmations are %q, with %v", k.api.confirmed, err)
	}
}
