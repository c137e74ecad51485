package campaignstest_test

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/selections"
)

var somebody = &access.Principal{}

func (w *world) rename(id ids.Object, name string) ids.Object {
	c, err := platform.ParseObjectChange(fmt.Appendf(nil, `{"name":%q}`, name))
	w.ok(err)
	_, err = w.Fleet.UpdateObject(w.Context(), id, c)
	w.ok(err)
	return id
}

func (w *world) done(c rollout.Campaign, err error) rollout.Campaign {
	w.Helper()
	w.ok(err)
	return c
}

// draft makes campaign 1, with one wave.
func (w *world) draft(members, exclusion string) rollout.Plan {
	p, err := rollout.ParsePlan(fmt.Appendf(nil, `{%s,"waves":[{"percent":100}],%s}`, read, members))
	w.ok(err)
	w.done(w.jobs.Campaigns().Create(w.Context(), somebody, p, noKey))
	if exclusion != "" {
		w.done(w.jobs.Campaigns().Exclude(w.Context(), somebody, 1, rollout.Exclusion{Filter: exclusion}))
	}
	return p
}

func (w *world) wantPauseFor(group string) {
	w.Helper()
	c := w.done(w.jobs.Campaigns().Get(w.Context(), 1))
	if c.State != rollout.Paused || c.Pause.Kind != rollout.ByGroup || !strings.Contains(c.Pause.Reason, `"`+group+`"`) {
		w.Fatalf("the campaign is %s, %+v", c.State, c.Pause)
	}
	if _, err := w.jobs.Campaigns().Resume(w.Context(), somebody, 1); !errors.Is(err, api.ErrUnprocessable) {
		w.Fatalf("a resume without the group: %v", err)
	}
}

// eachLevel plays a scenario with the stored form of release 0.7.0, and with the present one.
func eachLevel(t *testing.T, name string, play func(w *world)) {
	for _, level := range []format.Level{format.Eighth, format.Ninth} {
		t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
			scenario(t, func(w *world) {
				w.SetLevel(level)
				play(w)
			})
		})
	}
}

// eachWayToSpare plays a campaign that must spare the group Hospital, which has the first two of four
// devices. The next lookup is two minutes away. It ends with operations for the other two.
func eachWayToSpare(t *testing.T, play func(w *world, hospital ids.Object, devices []ids.Object)) {
	const scheduled, dynamic = `,"start":"2026-11-01T12:02:00Z"`, `,"dynamic":true,"every":"2m"`
	for name, way := range map[string]struct{ members, exclusion string }{
		"scheduled filter":    {`"targets":{"filter":"-group:Hospital"}` + scheduled, ""},
		"scheduled requires":  {`"targets":{"filter":"*"},"requires":"-group:Hospital"` + scheduled, ""},
		"scheduled exclusion": {`"targets":{"filter":"*"}` + scheduled, "group:Hospital"},
		"dynamic filter":      {`"targets":{"filter":"-group:Hospital"` + dynamic + `}`, ""},
	} {
		eachLevel(t, name, func(w *world) {
			devices := w.meters("north", 4)
			hospital := w.rename(w.group(devices[:2]...), "Hospital")
			w.draft(`"canary":{"devices":0},`+way.members, way.exclusion)
			w.done(w.jobs.Campaigns().Start(w.Context(), somebody, 1))
			pass(10 * time.Second)
			play(w, hospital, devices)
			pass(3 * time.Minute)
			w.reached(1, devices[2:]...)
		})
	}
}

func TestCampaignFollowsARenamedGroup(t *testing.T) {
	eachWayToSpare(t, func(w *world, hospital ids.Object, devices []ids.Object) {
		w.rename(hospital, "Clinic")
		w.rename(w.group(devices[0]), "Hospital")
		c := w.done(w.jobs.Campaigns().Get(w.Context(), 1))
		if shown := fmt.Sprint(c.Targets.Filter, c.Requires, c.Exclusions); !strings.Contains(shown, "Clinic") {
			w.Errorf("the campaign shows %s", shown)
		}
	})
}

func TestCampaignPausesUntilADeletedGroupIsBack(t *testing.T) {
	eachWayToSpare(t, func(w *world, hospital ids.Object, devices []ids.Object) {
		before := len(w.operations(1))
		w.ok(w.Fleet.DeleteObject(w.Context(), hospital, api.Cascade{}))
		pass(3 * time.Minute)
		w.wantPauseFor("Hospital")
		w.rename(w.group(devices[:2]...), "Hospital")
		pass(3 * time.Minute)
		if n := len(w.operations(1)); n != before {
			w.Fatalf("it has %d operations, and had %d", n, before)
		}
		w.done(w.jobs.Campaigns().Resume(w.Context(), somebody, 1))
	})
}

func TestDeletedTargetGroupPausesOnlyADynamicCampaign(t *testing.T) {
	for _, dynamic := range []bool{true, false} {
		scenario(t, func(w *world) {
			devices, campaigns := w.meters("north", 4), w.jobs.Campaigns()
			group := w.rename(w.group(devices...), "North")
			w.draft(fmt.Sprintf(`"canary":{"devices":1},"targets":{"groupId":%s,"dynamic":%t}`, group, dynamic), "")
			w.done(campaigns.Start(w.Context(), somebody, 1))
			pass(time.Minute)
			canary := w.operations(1)[0].Device
			w.ok(w.Fleet.DeleteObject(w.Context(), group, api.Cascade{}))
			w.done(campaigns.Next(w.Context(), somebody, 1, 1))
			if pass(15 * time.Minute); dynamic {
				w.wantPauseFor("North")
				devices = []ids.Object{canary}
			}
			w.reached(1, devices...)
			w.done(campaigns.Stop(w.Context(), somebody, 1))
			pass(time.Minute)
			if c := w.done(campaigns.Get(w.Context(), 1)); c.State != rollout.Ended {
				t.Errorf("after its stop it is %s", c.State)
			}
		})
	}
}

func TestPreviewOfADraftHasItsExclusions(t *testing.T) {
	scenario(t, func(w *world) {
		hospital := w.rename(w.group(w.meters("north", 8)[0]), "Hospital")
		p := w.draft(`"targets":{"filter":"*"}`, "group:Hospital")
		w.rename(hospital, "Clinic")
		for draft, want := range []string{"8 = 8 + []", "8 = 7 + [{The device was excluded by the filter group:Clinic. 1}]"} {
			v, err := w.jobs.Campaigns().Preview(w.Context(), p, int64(draft))
			if got := fmt.Sprintf("%d = %d + %v", v.Total, v.Fit, v.Unfit); err != nil || got != want {
				t.Errorf("draft %d: %s, want %s; %v", draft, got, want, err)
			}
		}
	})
}

func TestDraftKeepsItsGroupAndTakesNoNamesake(t *testing.T) {
	eachLevel(t, "draft", func(w *world) {
		devices, campaigns := w.meters("north", 4), w.jobs.Campaigns()
		harbour := w.rename(w.group(devices[:2]...), "Harbour")
		w.draft(`"canary":{"devices":0},"targets":{"filter":"group:Harbour"}`, "")
		w.rename(harbour, "Port")
		w.rename(w.group(devices[2:]...), "Harbour")
		c := w.done(campaigns.Update(w.Context(), somebody, 1, []byte(`{"note":"edited"}`)))
		if c.Targets.Filter != "group:Port" {
			w.Errorf("the draft shows %s", c.Targets.Filter)
		}
		w.done(campaigns.Start(w.Context(), somebody, 1))
		pass(time.Minute)
		w.reached(1, devices[:2]...)
	})
}

func TestPinsBecomeBindingsAtLevelNine(t *testing.T) {
	scenario(t, func(w *world) {
		w.SetLevel(format.Eighth)
		devices := w.meters("north", 4)
		north := w.rename(w.group(devices...), "North")
		hospital := w.rename(w.group(devices[:2]...), "Hospital")
		w.draft(fmt.Sprintf(`"canary":{"devices":0},"targets":{"groupId":%s},"start":"2026-11-01T12:02:00Z"`, north), "group:Hospital")
		w.done(w.jobs.Campaigns().Start(w.Context(), somebody, 1))
		stored := func() rollout.Bindings {
			j, err := w.jobs.Store().ReadJob(w.Env.State, 1)
			w.ok(err)
			return j.Campaign.Bindings
		}
		want := rollout.Bindings{
			Pins:       map[string]search.Groups{"group:Hospital": {"Hospital": {hospital}}},
			GroupNames: map[ids.Object]string{north: "North", hospital: "Hospital"},
		}
		if got := stored(); !reflect.DeepEqual(got, want) {
			w.Fatalf("at level 8, the campaign stores %+v", got)
		}
		w.rename(hospital, "Clinic")
		w.SetLevel(format.Ninth)
		w.ok(w.Selections.Renew(w.Context(), "", selections.AnyUse))
		if got := stored(); got.Pins != nil || got.GroupNames != nil || len(got.Selections) != 1 || len(got.Spared) != 1 {
			w.Fatalf("at level 9, the campaign stores %+v", got)
		}
		pass(3 * time.Minute)
		w.reached(1, devices[2:]...)
	})
}
