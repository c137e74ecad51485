package admin

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// lampShop has a route that plans, and one that does not.
type lampShop struct {
	http.Handler
	plan    api.Plan
	applied []api.Consent
}

func newLampShop(t *testing.T) *lampShop {
	s := &lampShop{plan: api.Plan{
		Targets:  []platform.Target{api.DeviceTarget(1, "hall"), api.DeviceTarget(2, "attic")},
		Versions: map[string]string{"timer": "1"},
		Effects:  []platform.Effect{{Code: "dark", Message: "It gets dark.", Devices: []string{"hall", "attic"}}, {Code: "cold", Message: "It gets cold."}},
		Notices:  []string{"The timer loses its lamps."},
	}}
	apply := func(c api.Consent) (answer, error) {
		s.applied = append(s.applied, c)
		return answer{}, nil
	}
	plan := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		_, _ = io.Copy(io.Discard, r.Body) // a string cannot fail
		return planned(s.plan, apply)
	}
	act := func(http.ResponseWriter, *http.Request) (answer, error) { return apply(nil) }
	s.Handler = handlerWith(t, inArea("lamps", []route{
		{id: "smash", method: "POST", path: "/smash", serve: authenticated(plan), plans: true, scope: denied, summary: "Smash"},
		{id: "load", method: "POST", path: "/load", serve: authenticated(plan), plans: true, scope: denied, summary: "Load", form: tree{"text/csv": tree{}}},
		{id: "dust", method: "POST", path: "/dust", serve: authenticated(act), scope: denied, summary: "Dust"},
	})...)
	return s
}

func (s *lampShop) post(path, body, header, value string) *httptest.ResponseRecorder {
	r := httptest.NewRequest("POST", "http://localhost"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(header, value)
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w
}

func (s *lampShop) token(t *testing.T, path string) string {
	t.Helper()
	var plan platform.Plan
	w := s.post(path, "{}", platform.PreviewHeader, "true")
	if err := json.Unmarshal(w.Body.Bytes(), &plan); err != nil || w.Code != http.StatusOK || len(s.applied) > 0 {
		t.Fatalf("the preview responds with %d %s, and has applied %v", w.Code, w.Body, s.applied)
	}
	return plan.Token
}

func TestAConflictShowsTheWholePlan(t *testing.T) {
	s := newLampShop(t)
	w := s.post("/smash", "{}", platform.ConfirmHeader, "cold")
	fault, _ := platform.ParseFault(w.Body.Bytes())
	const want = `It gets dark. This concerns attic, hall. It gets cold. The timer loses its lamps. To go ahead, repeat the request with the header "Dormouse-Confirm: dark".`
	if w.Code != http.StatusConflict || fault.Message != want || platform.ConfirmationOf(fault.Unconfirmed) != "dark" || fault.Plan.Token != s.token(t, "/smash") {
		t.Fatalf("got %d %s", w.Code, w.Body)
	}
	for confirmation, wantsNotice := range map[string]bool{"dark,cold": true, fault.Plan.Token: false} {
		s.applied = nil
		w = s.post("/smash", "{}", platform.ConfirmHeader, confirmation)
		if len(s.applied) != 1 || !s.applied[0].Covers("dark") || (w.Header().Get("Warning") != "") != wantsNotice {
			t.Errorf("with %s, the response is %d %v, and the consent %v", confirmation, w.Code, w.Header(), s.applied)
		}
	}
}

func TestATokenCoversOnlyItsPlan(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*api.Plan)
		fits   bool
	}{
		"another order":    {func(p *api.Plan) { slices.Reverse(p.Targets) }, true},
		"other numbers":    {func(p *api.Plan) { p.Effects[1].Message = "It gets colder." }, true},
		"another target":   {func(p *api.Plan) { p.Targets[1].ID = "3" }, false},
		"another version":  {func(p *api.Plan) { p.Versions["timer"] = "2" }, false},
		"another device":   {func(p *api.Plan) { p.Effects[0].Devices[0] = "cellar" }, false},
		"a further effect": {func(p *api.Plan) { p.Effects = append(p.Effects, platform.Effect{Code: "wet"}) }, false},
		"no effect":        {func(p *api.Plan) { p.Effects = nil }, false},
	} {
		s := newLampShop(t)
		token := s.token(t, "/smash")
		c.change(&s.plan)
		w := s.post("/smash", "{}", platform.ConfirmHeader, token+",dark,cold,wet")
		plan := platform.ParsePlan(w.Body.Bytes())
		if (len(s.applied) == 1) != c.fits || !c.fits && (plan == nil || !plan.IsChanged) {
			t.Errorf("after %s, the response is %d %s", name, w.Code, w.Body)
		}
	}
}

func TestATokenCoversOnlyItsRequest(t *testing.T) {
	s := newLampShop(t)
	tokens := s.token(t, "/smash") + "," + s.token(t, "/load")
	for _, path := range []string{"/smash", "/load"} {
		if w := s.post(path, `{"all":true}`, platform.ConfirmHeader, tokens); w.Code != http.StatusConflict {
			t.Errorf("%s with another body: %d", path, w.Code)
		}
	}
	s.plan.Effects = nil
	for path, want := range map[string]int{"/smash": http.StatusNoContent, "/load": http.StatusConflict} {
		if w := s.post(path, `{"all":true}`, platform.ConfirmHeader, tokens); w.Code != want {
			t.Errorf("%s with another, harmless body: %d, want %d", path, w.Code, want)
		}
	}
}

func TestOnlyAClientThatCanAskMustConfirmAnImpliedEffect(t *testing.T) {
	s := newLampShop(t)
	s.plan.Implied = []string{"dark"}
	for confirmation, want := range map[string]int{"": 409, "cold": 204, "cold,only-explicit": 409, "cold,only-explicit,dark": 204} {
		if w := s.post("/smash", "{}", platform.ConfirmHeader, confirmation); w.Code != want {
			t.Errorf("with %q, the status is %d, want %d", confirmation, w.Code, want)
		}
	}
}

func TestARouteWithoutAPlanRejectsAPreview(t *testing.T) {
	s := newLampShop(t)
	for _, value := range []string{"true", "false", ""} {
		if w := s.post("/dust", "{}", platform.PreviewHeader, value); w.Code != http.StatusBadRequest || len(s.applied) > 0 {
			t.Errorf("with %q, the status is %d, and the handler has run %d times", value, w.Code, len(s.applied))
		}
	}
}

func selectionOf(devices ...ids.Object) *api.Selection {
	var digest api.DeviceDigest
	digest.Add(devices...)
	return api.NewSelection(digest, nil)
}

func TestATokenCoversOnlyTheSelectedDevices(t *testing.T) {
	for name, c := range map[string]struct {
		shown, now *api.Selection
		isApplied  bool
	}{
		"another order":    {selectionOf(1, 2, 3), selectionOf(3, 1, 2), true},
		"fewer devices":    {selectionOf(1, 2, 3), selectionOf(1, 2), false},
		"one more in ten":  {selectionOf(1, 2, 3, 4, 5, 6, 7, 8, 9, 10), selectionOf(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11), false},
		"swapped devices":  {selectionOf(1, 4), selectionOf(2, 3), false},
		"unknown at first": {&api.Selection{Err: api.ErrBusy}, selectionOf(), false},
	} {
		s := newLampShop(t)
		s.plan.Selected = c.shown
		token := s.token(t, "/smash")
		s.plan.Selected = c.now
		w := s.post("/smash", "{}", platform.ConfirmHeader, token)
		isApplied := len(s.applied) > 0
		if isApplied != c.isApplied || !isApplied && !strings.Contains(w.Body.String(), "into a group") {
			t.Fatalf("%s: the token gets %d %s", name, w.Code, w.Body)
		}
		if !c.isApplied {
			s.post("/smash", "{}", platform.ConfirmHeader, token+","+platform.ParsePlan(w.Body.Bytes()).Token)
		}
		if len(s.applied) != 1 {
			t.Errorf("%s: after any second question, the request has been applied %d times", name, len(s.applied))
		}
	}
}

func TestNoTokenCoversDevicesThatCannotBeDetermined(t *testing.T) {
	unknown := &api.Selection{Err: api.ErrBusy}
	for _, shown := range []*api.Selection{unknown, selectionOf(1)} {
		s := newLampShop(t)
		s.plan.Selected = shown
		token := s.token(t, "/smash")
		s.plan.Selected = unknown
		w := s.post("/smash", "{}", platform.ConfirmHeader, token)
		if len(s.applied) > 0 || !strings.Contains(w.Body.String(), "could not be determined") {
			t.Errorf("the token %s gets %d %s", token, w.Code, w.Body)
		}
		w = s.post("/smash", "{}", platform.ConfirmHeader, platform.ConfirmationOf(s.plan.Effects))
		if len(s.applied) != 1 {
			t.Errorf("the codes get %d %s", w.Code, w.Body)
		}
	}
}
