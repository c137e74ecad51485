package campaignsim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device/fota"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/groups"
)

func (w *world) named(name string) platform.ObjectChange {
	change, err := platform.ParseObjectChange(fmt.Appendf(nil, `{"name":%q,"c8y_IsDeviceGroup":{}}`, name))
	w.ok(err)
	return change
}

func (w *world) group(name string, members ...*meter) ids.Object {
	group, err := w.api().fleet.CreateObject(w.Context(), w.named(name), noKey)
	w.ok(err)
	w.addToGroup(group.ID, members...)
	return group.ID
}

func (w *world) addToGroup(group ids.Object, members ...*meter) {
	for _, id := range idsOf(members) {
		w.ok(w.api().fleet.AddChild(w.Context(), group, platform.ChildAssets, id))
	}
}

func (w *world) renameGroup(group ids.Object, name string) {
	w.ok(w.api().selections.Prepare(w.Context(), "", groups.Change{Kind: groups.Rename, Group: group, Name: name}))
	_, err := w.api().fleet.UpdateObject(w.Context(), group, w.named(name))
	w.ok(err)
}

func (w *world) deleteGroup(group ids.Object) {
	w.ok(w.api().selections.Prepare(w.Context(), "", groups.Change{Kind: groups.Removal, Group: group}))
	w.ok(w.api().fleet.DeleteObject(w.Context(), group, api.Cascade{}))
}

func (r simulatedRollout) refusesResume() {
	r.Helper()
	_, err := r.campaigns().Resume(r.Context(), ann, r.id)
	r.expect(errors.Is(err, api.ErrUnprocessable), "a resume is refused: %v", err)
}

func (r simulatedRollout) pausesWith(words ...string) {
	r.Helper()
	r.until(2*time.Minute, fmt.Sprintf("a pause that says %q", words), func(c rollout.Campaign) bool {
		return c.Pause != nil && !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(c.Pause.Reason, word) })
	})
}

// Groups change between the canary and the next wave. V1 and V2 are empty at first, and one meter is to be spared.
func TestChangesOfGroupsSpareNoFewerDevices(t *testing.T) {
	suite.Integration(t)
	replace := func(r simulatedRollout, group ids.Object, name string, spared *meter) {
		r.deleteGroup(group)
		r.pausesWith(`"` + name + `" has been removed.`)
		r.refusesResume()
		r.group(name, spared)
		r.resume()
	}
	for name, c := range map[string]struct {
		members string
		play    func(r simulatedRollout, v1 ids.Object, spared *meter)
	}{
		"an exclusion is repeated after a rename": {noWatch, func(r simulatedRollout, v1 ids.Object, spared *meter) {
			r.exclude(rollout.Exclusion{Filter: "group:V*"})
			r.renameGroup(v1, "W")
			r.exclude(rollout.Exclusion{Filter: "group:V*"})
			r.pass(time.Minute)
			r.addToGroup(v1, spared)
		}},
		"a group that a pattern found later cannot be deleted": {`"requires":"-group:V*"`, func(r simulatedRollout, _ ids.Object, spared *meter) {
			removal := groups.Change{Kind: groups.Removal, Group: r.group("V3", spared), HasMembers: true}
			err := r.api().selections.Prepare(r.Context(), "", removal)
			r.expect(errors.Is(err, api.ErrConflict), "the removal is rejected: %v", err)
		}},
		"a renamed group is deleted, and another has its first name": {`"requires":"-group:V1"`, func(r simulatedRollout, v1 ids.Object, spared *meter) {
			r.renameGroup(v1, "W")
			r.group("V1")
			r.pass(2 * time.Minute)
			replace(r, v1, "W", spared)
		}},
		"a group is made anew during a pause": {`"requires":"-group:V1"`, func(r simulatedRollout, v1 ids.Object, spared *meter) {
			r.pause()
			r.pass(5 * time.Minute)
			r.deleteGroup(v1)
			anew := r.group("V1")
			r.refusesResume()
			r.pausesWith("has been removed", "Paused by management/ann")
			r.addToGroup(anew, spared)
			r.resume()
		}},
		"a device leaves dynamic targets between two lookups": {`"targets":{"filter":"-group:V1","dynamic":true,"every":"24h"}`, func(r simulatedRollout, v1 ids.Object, spared *meter) {
			r.addToGroup(v1, spared)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *world) {
				meters, v1 := w.add(3, online), w.group("V1")
				w.group("V2")
				r := w.start(noWatch, `"canary":{"devices":1},"waves":[{"percent":100}]`, c.members)
				r.becomes(time.Hour, "RUNNING planned=2 succeeded=1")
				spared := meters[slices.IndexFunc(meters, func(m *meter) bool { return len(w.told(m)) == 0 })]
				c.play(r, v1, spared)
				r.next(1)
				w.pass(10 * time.Minute)
				w.wereTold(0, spared)
				w.wereTold(2, meters...)
			})
		})
	}
}

func TestDraftWhoseGroupWasReplacedPausesAtItsStart(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(2, online)
		group := w.group("V", meters[0])
		r := w.draft(oneWave, noWatch)
		r.exclude(rollout.Exclusion{Filter: "group:V"})
		w.deleteGroup(group)
		_, err := w.campaigns().Start(w.Context(), ann, r.id)
		w.expect(errors.Is(err, api.ErrUnprocessable), "a start without the group: %v", err)
		group = w.group("V")
		r.must(w.campaigns().Start(w.Context(), ann, r.id))
		r.pausesWith("has been removed")
		w.addToGroup(group, meters[0])
		r.resume()
		r.becomes(time.Hour, "ENDED succeeded=1 skipped=1")
		w.wereTold(0, meters[0])
	})
}

func TestPilotWaveHoldsBackOtherDevices(t *testing.T) {
	scenario(t, func(w *world) {
		meters, pilots := w.add(2, online), w.group("Pilots")
		r := w.start(noWatch, `"canary":{"devices":0},"waves":[{"filter":"group:Pilots"},{"percent":100}],"targets":{"filter":"type:c8y_lwm2m","dynamic":true}`)
		w.pass(time.Hour)
		text := r.is("RUNNING planned=2").Text
		w.expect(strings.Contains(text, "not enough to continue automatically"), "an empty pilot wave waits for a person: %s", text)
		r.pause()
		newcomers := w.add(2, online)
		w.pass(time.Second)
		w.addToGroup(pilots, newcomers[0])
		r.resume()
		w.pass(time.Hour)
		w.wereTold(1, newcomers[0])
		w.wereTold(0, append(meters, newcomers[1])...)
	})
}

func TestResumeLooksUpDynamicTargets(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		sleepers, group := w.add(2, hourly), w.group("V")
		w.cut(true, sleepers...)
		r := w.start(oneWave, noWatch, `"targets":{"filter":"-group:V","dynamic":true,"every":"24h"}`)
		r.becomes(time.Minute, "RUNNING open=2")
		r.pause()
		w.addToGroup(group, sleepers[0])
		r.resume()
		w.cut(false, sleepers...)
		w.pass(3 * time.Hour)
		w.wereTold(0, sleepers[0])
		w.wereTold(1, sleepers[1])
	})
}

func TestRetryKeepsThePinsOfGroups(t *testing.T) {
	scenario(t, func(w *world) {
		meters, group := w.add(2, failing), w.group("V")
		r := w.start(oneWave, noWatch, tolerant, `"requires":"-group:V"`)
		r.until(time.Hour, "both have failed", func(c rollout.Campaign) bool { return c.Counts.Failed == 2 })
		w.renameGroup(group, "W")
		w.addToGroup(group, meters[0])
		draft := r.must(w.campaigns().Retry(w.Context(), ann, r.id, noKey))
		preview, err := w.campaigns().Preview(w.Context(), draft.Plan, draft.ID)
		w.expect(err == nil && preview.Fit == 1, "one fits: %+v, %v", preview, err)
		again := simulatedRollout{w, r.must(w.campaigns().Start(w.Context(), ann, draft.ID)).ID}
		again.until(time.Hour, "one is spared", func(c rollout.Campaign) bool { return c.Counts.Failed == 1 && c.Counts.Skipped == 1 })
	})
}

// Newcomers are found by the periodic lookup while the pilots' wave is open, or only by that of next.
func TestNewcomersKeepTheSharesOfClosedWaves(t *testing.T) {
	suite.Integration(t)
	for _, every := range []string{"10m", "24h"} {
		t.Run(every, func(t *testing.T) {
			scenario(t, func(w *world) {
				pilot := w.add(1, online)
				w.group("Pilots", pilot...)
				r := w.start(noWatch, `"canary":{"devices":0},"waves":[{"filter":"group:Pilots","gate":"manual"},{"percent":25},{"percent":100}]`,
					fmt.Sprintf(`"targets":{"filter":"type:c8y_lwm2m","dynamic":true,"every":%q}`, every))
				r.becomes(time.Hour, "RUNNING succeeded=1")
				newcomers := w.add(24, online)
				w.pass(time.Hour)
				r.next(2)
				w.pass(time.Hour)
				told, next := len(w.told(newcomers...)), r.get().NextWave
				w.expect(told > 0 && told <= 12 && next == 3, "%d of 24 were told, and the next wave is %d", told, next)
			})
		})
	}
}

func TestCampaignThatStartsEmptyKeepsItsWaves(t *testing.T) {
	scenario(t, func(w *world) {
		r := w.start(noWatch, `"canary":{"devices":0},"waves":[{"percent":25},{"percent":100}],"targets":{"filter":"type:c8y_lwm2m","dynamic":true}`)
		w.pass(time.Hour)
		newcomers := w.add(24, online)
		w.pass(time.Hour)
		told, next := len(w.told(newcomers...)), r.get().NextWave
		w.expect(told > 0 && told <= 12 && next == 2, "%d of 24 were told, and the next wave is %d", told, next)
	})
}

func TestReplacementOfADeviceThatWasExcludedByIDIsSpared(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(2, with(hourly, "A", fota.Options{}))
		spare := w.add(1, online)
		w.group("V", meters...)
		r := w.start(noWatch, `"canary":{"devices":0},"waves":[{"percent":100}],"targets":{"filter":"group:V","dynamic":true,"every":"1m"}`)
		r.becomes(5*time.Second, "RUNNING open=2")
		r.exclude(rollout.Exclusion{Devices: idsOf(meters[:1])})
		_, err := w.api().fleet.Replace(w.Context(), idsOf(meters)[0], idsOf(spare)[0], time.Time{})
		w.ok(err)
		w.pass(2 * time.Hour)
		r.is("RUNNING succeeded=1 skipped=2")
		w.wereTold(0, spare...)
	})
}
