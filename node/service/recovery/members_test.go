package recovery_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/recovery"
)

// dissolve deletes a group, and keeps its members.
func (w *world) dissolve(group ids.Object) {
	w.t.Helper()
	w.step(w.Fleet.DeleteObject(w.t.Context(), group, api.Cascade{}))
}

// failing is a cluster that stops responding after a number of requests for devices and groups.
type failing struct {
	recovery.Cluster
	left *atomic.Int64
}

func (c failing) Recover(ctx context.Context, r *recovery.Request) (recovery.Result, error) {
	if !r.DryRun && c.left.Add(-1) < 0 {
		return recovery.Result{}, io.ErrUnexpectedEOF
	}
	return c.Cluster.Recover(ctx, r)
}

// interrupt runs a job that fails after a number of requests.
func (w *world) interrupt(selection recovery.Selection, requests int64) {
	w.t.Helper()
	j := w.job()
	cluster := failing{j.Cluster, new(atomic.Int64)}
	cluster.left.Store(requests)
	j.Cluster = cluster
	must(j.Preview(w.t.Context(), selection))
	_, err := j.Run(w.confirming())
	w.equal("the interruption", err, io.ErrUnexpectedEOF)
	w.Restart()
}

func TestExistingMembersRejoinARecoveredGroup(t *testing.T) {
	for _, selection := range []recovery.Selection{all, {Groups: []string{"D"}}, {Devices: []string{"g1"}}} {
		for requests, members := range []int{3, 2, 0} { // the first request completes Top, and the second D
			t.Run(fmt.Sprint(selection, requests), func(t *testing.T) {
				inWorld(t, func(w *world) {
					g1 := w.add(meter("g1"), "Top/D")
					g2 := w.add(meter("g2"), "Top/D", "Kept")
					below := w.add(meter("below"), "Top/D/Sub")
					above := w.add(meter("above"), "Top")
					moved := w.add(meter("moved"), "Top/D")
					top, d := w.group("Top"), w.group("Top/D")
					w.backUp()
					w.remove(g1)
					w.step(w.Fleet.RemoveChild(w.t.Context(), w.group("Kept"), platform.ChildAssets, g2))
					w.step(w.Fleet.MoveDevice(w.t.Context(), moved, "other"))
					w.dissolve(d)
					w.dissolve(top)

					w.interrupt(selection, int64(requests))
					w.equal("the members that rejoin", w.run(w.job(), selection).Members, members)
					w.equal("the paths", fmt.Sprint(w.paths(g1), w.paths(g2), w.paths(below), w.paths(above)), "[Top/D] [Top/D] [Top/D/Sub] [Top]")
					w.equal("the members of D", len(must(w.Fleet.Object(w.t.Context(), d)).References[platform.ChildAssets]), 3)

					w.step(w.Fleet.RemoveChild(w.t.Context(), d, platform.ChildAssets, g2))
					j := w.job()
					w.equal("a further run has work", j.HasWork(w.run(j, selection)), false)
					w.equal("the groups of a device that was taken out", w.paths(g2), "[]")
				})
			})
		}
	}
}

func TestALargeGroupIsCompletedAfterAnInterruption(t *testing.T) {
	inWorld(t, func(w *world) {
		var devices []ids.Object
		for i := range 503 {
			devices = append(devices, w.add(withoutSecurity(fmt.Sprint("m", i)), "D"))
		}
		w.backUp()
		w.dissolve(w.group("D"))
		selection := recovery.Selection{Groups: []string{"D"}}
		w.interrupt(selection, 1)
		w.equal("the members that rejoin", w.run(w.job(), selection).Members, 3)
		for _, id := range devices {
			w.equal("the paths", w.paths(id), "[D]")
		}
	})
}

func TestAMemberRejoinsOnlyIfItStillBelongs(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, name := range []string{"a", "c"} {
			w.add(meter(name), "D")
		}
		undone, successor := w.add(meter("b")), w.add(meter("d"))
		d, sub := w.group("D"), w.group("D/Sub")
		w.play("replace a b, replace c d, backup, undo a")
		w.remove(sub)
		must(w.Fleet.UpdateObject(w.t.Context(), w.group("D/Sub"), change(`{"name":"Unrelated"}`)))
		w.dissolve(d)
		w.play("delete a")

		w.equal("the members that rejoin", w.run(w.job(), recovery.Selection{Devices: []string{"a"}}).Members, 2)
		w.equal("the paths", fmt.Sprint(w.paths(undone), w.paths(successor), w.paths(sub)), "[] [D] []")
	})
}

func TestAMemberThatCannotRejoinIsReported(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.add(meter("m"), "Top/D")
		top, d, sub := w.group("Top"), w.group("Top/D"), w.group("Top/D/Sub")
		w.backUp()
		w.dissolve(d)
		w.step(w.Fleet.AddChild(w.t.Context(), sub, platform.ChildAssets, top))
		j := w.job()
		must(j.Preview(w.t.Context(), recovery.Selection{Groups: []string{"D"}}))
		report := must(j.Run(w.confirming()))
		w.equal("the members and the notes", fmt.Sprint(report.Members, len(report.Notes)), "1 1")
		w.equal("the note has names", strings.HasPrefix(report.Notes[0], `The member "Sub" did not rejoin the group "D". `), true)
		w.equal("the paths", w.paths(id), "[Sub/Top/D]")
	})
}

// shortRetention finds a loss of data whenever a device joins a group.
type shortRetention struct{ device ids.Object }

func (r shortRetention) Review(_ context.Context, _ string, plan api.ConfigPlan) ([]api.ConfigEffect, error) {
	if !slices.ContainsFunc(plan.Links, func(l api.ConfigLink) bool { return l.Member == r.device }) {
		return nil, nil
	}
	return []api.ConfigEffect{{DataLoss: "readings expire"}}, nil
}

func (shortRetention) BeginRegrouping(string) (func(), bool, error) { return func() {}, true, nil }

func TestRejoiningNeedsAConfirmationIfDataWouldExpire(t *testing.T) {
	inWorld(t, func(w *world) {
		id := w.add(meter("m"), "D")
		w.backUp()
		w.dissolve(w.group("D"))
		w.Fleet.ProtectData(shortRetention{id})
		selection := recovery.Selection{Groups: []string{"D"}}
		j := w.job()
		effects := must(j.Preview(w.t.Context(), selection)).Effects(false, false)
		w.equal("the last effect in the preview", effects[len(effects)-1].Code, api.ExpireData)
		for _, ctx := range []context.Context{w.t.Context(), w.confirming(api.ExpireData)} {
			remarks := fmt.Sprint(must(j.Preview(ctx, selection)).Remarks(true))
			w.equal("a dry run names the loss", strings.Contains(remarks, "expire-data. Data would be lost, because readings expire."), true)
		}
		_, err := j.Run(w.confirming())
		w.equal("the missing confirmation", platform.ConfirmationOf(api.UnconfirmedEffects(err)), api.ExpireData)
		w.equal("the groups", len(must(w.Fleet.GroupTree(w.t.Context()))), 0)
		must(j.Run(w.confirming(api.ExpireData)))
		w.equal("the paths", w.paths(id), "[D]")
	})
}

// eraseUntil records an erasure of a device's data.
func (w *world) eraseUntil(id ids.Object, until time.Time) {
	w.t.Helper()
	w.step(w.Do(w.Env.Shards.OfObject(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		fx.Fail(s.Data().PutCutoff("", id, &history.Cutoff{Until: until, Erased: now}, &fx.Batch))
	}, nil))
}

func TestAMemberThatMayHaveBeenHandedOverStaysOut(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx := w.t.Context()
		deleted := w.add(meter("deleted"), "Alder/Site")
		passedOn := w.add(meter("passed-on"), "Alder/Site")
		erased := w.add(meter("erased"), "Alder/Site")
		reused := w.add(meter("reused"), "Alder/Site", "Old")
		stays := w.add(meter("stays"), "Alder/Site", "Billing", "Zone")
		site, sub, billing := w.group("Alder/Site"), w.group("Alder/Site/Sub"), w.group("Billing")
		w.eraseUntil(stays, time.Now())
		w.backUp()
		w.remove(deleted)
		w.dissolve(site)
		w.dissolve(w.group("Zone"))
		w.dissolve(w.group("Old"))
		unrelated := w.group("Old")
		must(w.Fleet.UpdateObject(ctx, unrelated, change(`{"name":"Cedar"}`)))
		must(w.Fleet.UpdateObject(ctx, billing, change(`{"name":"Invoices"}`)))
		w.step(w.Fleet.AddChild(ctx, unrelated, platform.ChildAssets, reused))
		w.step(w.Fleet.AddChild(ctx, w.group("Birch/Site"), platform.ChildAssets, passedOn))
		w.step(w.Fleet.AddChild(ctx, w.group("Birch"), platform.ChildAssets, sub))
		w.eraseUntil(erased, time.Now())
		w.run(w.job(), recovery.Selection{Groups: []string{"Zone"}})

		selection := recovery.Selection{Devices: []string{"deleted"}}
		remarks := must(w.job().Preview(ctx, selection)).Remarks(false)
		report := w.run(w.job(), selection)
		w.equal("the paths", fmt.Sprint(w.paths(deleted), w.paths(passedOn), w.paths(erased), w.paths(reused), w.paths(sub), w.paths(stays)),
			"[Alder/Site] [Birch/Site] [] [Cedar] [Birch] [Alder/Site Invoices Zone]")
		w.equal("the members that rejoin", report.Members, 1)
		w.equal("the remarks of the preview", remarks, report.Notes)
		note := func(member, reason string) string {
			return fmt.Sprintf(`The member %q does not rejoin the group "Site", because %s since the backup. `+
				"If it still belongs there, add it yourself.", member, reason)
		}
		w.equal("the notes", slices.Sorted(slices.Values(report.Notes)), []string{
			note("Sub", `it has joined the group "Birch"`), note("erased", "its data has been erased"),
			note("passed-on", `it has joined the group "Site"`), note("reused", `it has joined the group "Cedar"`),
		})
	})
}

func TestAGroupReturnsWithItsExternalIDs(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx := w.t.Context()
		w.add(meter("m"), "Top/D")
		names := []platform.ExternalID{
			{Type: "sap", ID: "T", Object: w.group("Top")}, {Type: "sap", ID: "D", Object: w.group("Top/D")}, {Type: "gis", ID: "taken", Object: w.group("Top")},
		}
		for _, name := range names {
			w.step(w.Fleet.AddExternalID(ctx, name))
		}
		w.backUp()
		w.remove(w.group("Top"))
		names[2].Object = w.group("Other")
		w.step(w.Fleet.AddExternalID(ctx, names[2]))

		notes := w.run(w.job(), all).Notes
		for _, name := range names {
			w.equal("the external ID", must(w.Fleet.ExternalID(ctx, name.Type, name.ID)), name)
		}
		w.equal("the taken ID is reported", len(notes) == 1 && strings.HasPrefix(notes[0], `The external ID "taken" of the group "Top" did not return.`), true)
	})
}
