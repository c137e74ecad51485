package admin_test

import (
	"context"
	"encoding/csv"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/core/system"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/groups"
)

const (
	firstCampaign = rollout.Path + "/1"
	firmwarePlan  = `{"firmware":{"name":"meter","version":"2"},"targets":{"filter":"*"}}`
	profilePlan   = `{"profile":{"name":"meter","keep":true},"targets":{"filter":"*"}}`
)

func init() {
	features["CampaignRoutes"] = feature{
		declared: admin.CampaignRoutes(nil),
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return newCampaignStub().routes() },
		populate: func(*world, string) map[string]string { return map[string]string{"campaign": "1"} },
	}
	signed["POST "+rollout.Path+"/preview"] = "it changes nothing"
	openWhenFull = append(openWhenFull, "POST /campaigns/preview", "POST /{campaign}/stop", "POST /{campaign}/exclude")
}

// campaignStub has one draft, and notes what the routes ask of it. It agrees to every action in
// any state. The tests of node/app use the routes with the real service.
type campaignStub struct {
	draft   rollout.Campaign
	devices []rollout.Device
	asked   string // the last call, without Get
	key     api.IdempotencyKey
	count   rollout.ExclusionCount
}

func newCampaignStub() *campaignStub {
	plan, _ := rollout.ParsePlan([]byte(firmwarePlan))
	return &campaignStub{draft: rollout.Campaign{
		ID: 1, State: rollout.Draft, Kind: plan.Kind(), Plan: plan, Progress: []rollout.WaveProgress{}, Causes: []rollout.CauseCount{},
	}}
}

func (s *campaignStub) routes() admin.RouteSet {
	return admin.CampaignRoutes(func(string) rollout.Service { return s })
}

func (s *campaignStub) Get(_ context.Context, id int64) (rollout.Campaign, error) {
	if id != s.draft.ID {
		return rollout.Campaign{}, api.Refuse(api.ErrNotFound, "There is no campaign %d.", id)
	}
	return s.draft, nil
}

func (s *campaignStub) note(id int64, call ...any) (rollout.Campaign, error) {
	s.asked = strings.TrimSpace(fmt.Sprintln(call...))
	return s.Get(context.Background(), id)
}

func (s *campaignStub) Preview(_ context.Context, p rollout.Plan, _ int64) (rollout.Preview, error) {
	return rollout.Preview{Plan: p, Unfit: []rollout.UnfitCount{}, Waves: []int64{}, Warnings: []string{}}, nil
}

func (s *campaignStub) Create(_ context.Context, _ *access.Principal, p rollout.Plan, once api.IdempotencyKey) (rollout.Campaign, error) {
	s.draft.Plan, s.key = p, once
	return s.note(1, "create")
}

func (s *campaignStub) List(_ context.Context, states []rollout.State, _ api.Page) (api.List[rollout.Campaign], error) {
	c, err := s.note(1, "list", states)
	return api.List[rollout.Campaign]{Items: []rollout.Campaign{c}}, err
}

func (s *campaignStub) Update(_ context.Context, _ *access.Principal, id int64, body []byte) (rollout.Campaign, error) {
	plan, err := s.draft.Changed(body, false)
	if err != nil {
		return rollout.Campaign{}, err
	}
	s.draft.Plan = plan
	return s.note(id, "update")
}

func (s *campaignStub) Remove(context.Context, int64) error { return nil }

func (s *campaignStub) Start(_ context.Context, _ *access.Principal, id int64) (rollout.Campaign, error) {
	return s.note(id, "start")
}

func (s *campaignStub) Pause(_ context.Context, _ *access.Principal, id int64, reason string) (rollout.Campaign, error) {
	return s.note(id, "pause", reason)
}

func (s *campaignStub) Resume(_ context.Context, _ *access.Principal, id int64) (rollout.Campaign, error) {
	return s.note(id, "resume")
}

func (s *campaignStub) Rerun(_ context.Context, _ *access.Principal, id int64) (rollout.Campaign, error) {
	return s.note(id, "rerun")
}

func (s *campaignStub) Stop(_ context.Context, _ *access.Principal, id int64) (rollout.Campaign, error) {
	return s.note(id, "stop")
}

func (s *campaignStub) Next(_ context.Context, _ *access.Principal, id int64, wave int) (rollout.Campaign, error) {
	return s.note(id, "next", wave)
}

func (s *campaignStub) CountExclusion(context.Context, int64, string) (rollout.ExclusionCount, error) {
	return s.count, nil
}

func (s *campaignStub) Exclude(_ context.Context, _ *access.Principal, id int64, e rollout.Exclusion) (rollout.Campaign, error) {
	return s.note(id, "exclude", e.Filter, e.Devices)
}

func (s *campaignStub) Retry(_ context.Context, _ *access.Principal, id int64, once api.IdempotencyKey) (rollout.Campaign, error) {
	s.key = once
	return s.note(id, "retry")
}

func (s *campaignStub) Devices(_ context.Context, id int64, f rollout.DeviceFilter, p api.Page) (l api.List[rollout.Device], err error) {
	wave := "any"
	if f.Wave != nil {
		wave = strconv.Itoa(*f.Wave)
	}
	from, _ := strconv.Atoi(p.Cursor) // 0 for none
	if l.Items = s.devices[from:]; len(l.Items) > p.Size {
		l.Items, l.Cursor = l.Items[:p.Size], strconv.Itoa(from+p.Size)
	}
	_, err = s.note(id, "devices", f.States, wave, f.Cause)
	return l, err
}

// campaignWorld serves a stub to a caller with the permissions.
func campaignWorld(t *testing.T, may access.Permissions) (*world, *campaignStub) {
	s := newCampaignStub()
	return newWorld(t, func(o *admin.Options) {
		o.Access, o.Routes = accesstest.Someone{Of: "acme", May: may}, []admin.RouteSet{s.routes()}
	}), s
}

func TestCampaignRequestsReachTheServiceOrAreRefused(t *testing.T) {
	w, s := campaignWorld(t, access.AllPermissions)
	for _, c := range []struct {
		request, body string
		status        int
		want          string // the call of the service, or a part of the refusal
	}{
		{"POST /1/start", "", 200, "start"},
		{"POST /1/start", `{"start":"2100-01-01"}`, 422, `Unknown field \"start\"`},
		{"POST /1/pause", "", 200, "pause"},
		{"POST /1/pause", `{"reason":"too slow"}`, 200, "pause too slow"},
		{"POST /1/pause", `{"reason":"` + strings.Repeat("ä", 201) + `"}`, 422, "not be longer than 200"},
		{"POST /1/resume", `{}`, 200, "resume"},
		{"POST /1/resume", `{"rerunOperations":true}`, 200, "rerun"},
		{"POST /1/stop", `null`, 200, "stop"},
		{"POST /1/stop?dryRun=true", "", 400, "dryRun"},
		{"POST /1/next", `{"wave":2}`, 200, "next 2"},
		{"POST /1/next?wave=2", "", 422, "specify the number of the wave"},
		{"POST /1/next", `{"wave":"2"}`, 422, "wave: expected a whole number, found a string"},
		{"POST /1/exclude", `{"deviceIds":["7",8]}`, 200, "exclude  [7 8]"},
		{"POST /1/exclude", `{}`, 422, "exactly one"},
		{"POST /1/retry", "", 201, "retry"},
		{"POST /1/retry", `{"canary":{"devices":0}}`, 422, "canary"},
		{"POST /x/stop", "", 404, "no campaign"},
		{"POST /2/stop", "", 404, "no campaign"},
		{"POST ", `{"firmware":{"version":"2"},"targets":{"filter":"*"},"sock":"1h"}`, 422, "soak"},
		{"GET ?state=paused,Running&state=DRAFT", "", 200, "list [PAUSED RUNNING DRAFT]"},
		{"GET ?state=done", "", 400, "must be one of DRAFT"},
		{"GET ?states=paused", "", 400, "unknown query parameter states"},
		{"GET /1/devices", "", 200, "devices [] any"},
		{"GET /1/devices?state=FAILED,silent&wave=0&cause=result-5", "", 200, "devices [failed silent] 0 result-5"},
		{"GET /1/devices?state=watched", "", 400, "must be one of planned"},
		{"GET /1/devices?cause=4.04", "", 200, "devices [] any 4.04"},
		{"GET /1/devices?cause=result5", "", 400, "not a valid cause code"},
		{"GET /1/devices?wave=canary", "", 400, "must be an integer"},
		{"GET /1/devices?wave=1&wave=2", "", 400, "wave"},
		{"GET /1/devices?status=failed", "", 400, "status"},
		{"GET /1/devices?State=failed", "", 400, "State"},
		{"GET /1/devices?currentPage=2", "", 400, "follow the next link"},
		{"GET /1/devices?format=xlsx", "", 406, "CSV"},
		{"GET /2/devices?format=csv", "", 404, "no campaign"},
	} {
		s.asked = ""
		method, below, _ := strings.Cut(c.request, " ")
		r := w.do(method, rollout.Path+below, c.body)
		if r.status != c.status || r.status < 300 && s.asked != c.want || r.status >= 300 && !strings.Contains(r.body, c.want) {
			t.Errorf("%s %s: %d %s, asked %q; want %d, %q", c.request, c.body, r.status, r.body, s.asked, c.status, c.want)
		}
	}
}

func TestNewCampaignsHaveALocationAndTakeAKey(t *testing.T) {
	w, s := campaignWorld(t, access.AllPermissions)
	seen := map[api.IdempotencyKey]bool{{}: true}
	for path, body := range map[string]string{rollout.Path: firmwarePlan, firstCampaign + "/retry": ""} {
		r := w.want(201, "POST", path, body, "Idempotency-Key: once")
		if got := r.header.Get("Location"); got != w.url+firstCampaign || member(t, r.body, "self") != got || seen[s.key] {
			t.Errorf("%s: at %s with the key %v: %s", path, got, s.key, r.body)
		}
		seen[s.key] = true
	}
}

func TestCampaignsAskForWhatTheirPlanNeeds(t *testing.T) {
	w, s := campaignWorld(t, access.OperationCreate|access.InventoryRead)
	w.want(201, "POST", rollout.Path, firmwarePlan)
	w.want(403, "POST", rollout.Path, profilePlan)
	w.want(403, "POST", rollout.Path+"/preview", profilePlan)
	w.want(403, "PUT", firstCampaign, profilePlan)
	s.draft.Profile = &rollout.Profile{Name: "meter"}
	w.want(403, "POST", firstCampaign+"/retry", "")

	w, s = campaignWorld(t, access.OperationCreate)
	w.want(403, "PUT", firstCampaign, `{"targets":{"filter":"hw:A"}}`)
	s.draft.State = rollout.Running
	w.want(200, "PUT", firstCampaign, `{"limits":{"running":1}}`)
}

func TestStartingADraftRevealsDevicesOnlyToThoseWhoMaySearch(t *testing.T) {
	plan, err := rollout.ParsePlan([]byte(strings.Replace(firmwarePlan, "*", "-hw:M20O", 1)))
	if err != nil {
		t.Fatal(err)
	}
	for may, warning := range map[access.Permissions]string{
		access.OperationCreate | access.InventoryRead: "currently excludes no device",
		access.OperationCreate:                        "An exclusion in the filter may exclude no device",
	} {
		w, s := campaignWorld(t, may)
		s.draft.Plan = plan
		rejected := w.want(409, "POST", firstCampaign+"/start", "")
		started := w.want(200, "POST", firstCampaign+"/start", "", "Dormouse-Confirm: unmatched-exclusion")
		if !strings.Contains(rejected.body, warning) || !strings.Contains(started.body, warning) {
			t.Errorf("with the permissions %v: %s, then %s; want %q in both", may, rejected.body, started.body, warning)
		}
	}
}

func TestFullTenantCanSlowACampaignDown(t *testing.T) {
	w, _ := inhabited(t, whenFull)
	w.want(200, "PUT", firstCampaign, `{"limits":{"running":1},"window":{"from":"01:00","to":"02:00"}}`)
	w.want(429, "PUT", firstCampaign, `{"note":"more"}`)
}

func TestCampaignDevicesAsCSVHaveAllPages(t *testing.T) {
	w, s := campaignWorld(t, access.AllPermissions)
	const devices = 4500
	for i := range devices {
		s.devices = append(s.devices, rollout.Device{ID: strconv.Itoa(i), Name: "=1+1", State: "failed", Reason: "It said \"no\",\ntwice."})
	}
	rows, err := csv.NewReader(strings.NewReader(w.want(200, "GET", firstCampaign+"/devices?pageSize=5", "", "Accept: text/csv").body)).ReadAll()
	if err != nil || len(rows) != devices+1 {
		t.Fatalf("%d rows, %v", len(rows), err)
	}
	last := map[string]string{}
	for i, name := range rows[0] {
		last[name] = rows[devices][i]
	}
	if last["id"] != "4499" || last["name"] != "'=1+1" || last["state"] != "failed" || last["reason"] != s.devices[0].Reason {
		t.Errorf("the last row is %q", last)
	}
	r := w.want(200, "GET", firstCampaign+"/devices?format=csv", "", "Accept: text/html, */*")
	if !strings.HasPrefix(r.body, "\ufeffid,") || !strings.Contains(r.header.Get("Content-Disposition"), "campaign-1.csv") {
		t.Errorf("a browser gets %.20q with %v", r.body, r.header)
	}
}

func TestAuditOfCampaignsNamesWhatWasAsked(t *testing.T) {
	w, _ := inhabited(t, "")
	for _, c := range []struct{ method, below, body, has, lacks string }{
		{"PUT", "", `{"limits":{"running":7}}`, `"running":7`, "soak"},
		{"POST", "/stop", `{"reason":"wrong image"}`, "wrong image", "counts"},
		{"POST", "/exclude", `{"filter":"hw:C"}`, "hw:C", "/exclude"},
	} {
		w.want(200, c.method, firstCampaign+c.below, c.body, "Dormouse-Confirm: unmatched-exclusion")
		if entry := entries(w)[0]; !strings.Contains(entry, c.has) || !strings.Contains(entry, firstCampaign) || strings.Contains(entry, c.lacks) {
			t.Errorf("%s %s: %s", c.method, c.below, entry)
		}
	}
}

// matchingDevices finds the same devices for every search.
type matchingDevices struct {
	fixedGroups
	ids []ids.Object
}

func (m *matchingDevices) DigestDevices(context.Context, search.Search) (digest api.DeviceDigest, err error) {
	digest.Add(m.ids...)
	return digest, nil
}

// A node of release 0.7.0 cannot count the devices of an exclusion.
func TestAnExclusionThatCannotBeCountedIsBoundToAllMatchingDevices(t *testing.T) {
	s := newCampaignStub()
	s.count.IsIncomplete = true
	matching := &matchingDevices{ids: []ids.Object{1, 2}}
	w := newWorld(t, func(o *admin.Options) {
		o.Access = accesstest.Someone{Of: "acme", May: access.AllPermissions}
		o.Routes = []admin.RouteSet{s.routes()}
		o.Groups = func(string) groups.TableSource { return matching }
	})
	const path, body = firstCampaign + "/exclude", `{"filter":"hw:B"}`
	shown := platform.ParsePlan([]byte(w.want(409, "POST", path, body).body))
	matching.ids = []ids.Object{1, 3}
	changed := platform.ParsePlan([]byte(w.want(409, "POST", path, body, platform.ConfirmHeader+": "+shown.Token).body))
	w.want(200, "POST", path, body, platform.ConfirmHeader+": "+changed.Token)
}
