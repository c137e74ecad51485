package updates

import (
	"errors"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestCampaignOfACommand(t *testing.T) {
	play(t, "only the first line needs a permit", device.Options{}, func(w *campaignWorld) {
		w.latency = 3 * time.Second
		c := w.start(campaign.Command).join("write /1/0/2 5\nwrite /1/0/3 50\nread /1/0/2")
		c.becomes("running begun told transferring unheard")
		c.answer = paused
		c.becomes(watched)
		r := c.asked[0]
		w.check(len(c.asked) == 1 && r.Start && r.Slot && r.Install && r.Place, "it asks once, for all")
		w.check(c.becomes(passed) < time.Hour+10*time.Second && w.count("GET 3/0/3") > 0, "a Read is its check-in")
	})
	play(t, "refused", device.Options{}, func(w *campaignWorld) {
		w.start(campaign.Command).join("read /3/0/0\nread /3/0/99").becomes("failed begun told (4.04)")
	})
	play(t, "answer unknown", sleeper, func(w *campaignWorld) {
		w.darkUntil = w.now.Add(10 * time.Minute)
		c := w.start(campaign.Command).join("execute /3/0/4")
		c.becomes("silent begun told unheard (silent)")
		c.answer = paused
		c.becomes("failed begun told (unverified)")
	})
	play(t, "no watch", device.Options{}, func(w *campaignWorld) {
		c := w.start(campaign.Command)
		c.terms.Watch = 0
		w.check(c.join("read /3/0/0").becomes(passed) < time.Second, "it passes at once")
	})
	play(t, "deleted operation", device.Options{}, func(w *campaignWorld) {
		c := w.start(campaign.Command).join("read /3/0/0")
		w.post(&endpoint.DropOperation{ID: w.op, Reply: w.must})
		c.is("cancelled (withdrawn)")
	})
	play(t, "restored while it sleeps", sleeper, func(w *campaignWorld) {
		w.run(10 * time.Minute)
		c := w.start(campaign.Command).join("execute /3/0/4")
		op, b := w.operation(w.op), new(wire.Batch)
		op.Status, op.Failure = operations.Failed, "outcome unknown"
		operations.Save(b, op)
		w.disk.Apply(0, b)
		w.kill(0)
		w.check(c.becomes("failed (unverified)") == 0, "any event reports it")
	})
}

func TestCampaignKnowsWhoIsAway(t *testing.T) {
	play(t, "late", sleeper, func(w *campaignWorld) {
		c := w.rollOut(paused)
		w.darkUntil = w.now.Add(3 * time.Hour)
		c.is("asleep")
		w.check(c.becomes("asleep absent") < 64*time.Minute, "it has missed its check-in")
		c.becomes("asleep")
	})
	play(t, "suspended", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(paused)
		w.post(&endpoint.Suspend{Suspended: true, Reply: w.must})
		c.is("asleep absent")
	})
}

func TestJoinCampaign(t *testing.T) {
	play(t, "twice", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(paused).joinUpdate("2.0")
		w.check(len(c.reports()) == 2 && w.disk.Count(wire.ClassOperation) == 1, "it reports again, and has one operation")
	})
	play(t, "refused", device.Options{}, func(w *campaignWorld) {
		c := w.start(campaign.Command)
		for _, text := range []string{"jump", "read /3/0\nfwupdate a;2;" + repository + "2"} {
			w.check(errors.Is(c.tryJoin(text), endpoint.ErrCommand) && c.reports() == nil, "it refuses "+text)
		}
		w.check(!c.dismiss(stopped), "it takes no part")
	})
}

func TestDismissal(t *testing.T) {
	pulls := device.Options{Firmware: fota.Options{Pull: byCoAP}}
	play(t, "during the download", pulls, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes("running begun transferring")
		c.dismiss(campaign.Dismissal{State: campaign.Removed, Cause: campaign.Left, UnlessBegun: true})
		w.untilState("PULL")
		w.run(time.Second)
		c.dismiss(stopped)
		c.is("cancelled begun (stopped)")
		w.run(time.Hour)
		w.check(w.job() == nil && w.count("PUT 5/0/1") == 2 && w.count(execute) == 0, "the package is cleared")
	})
	play(t, "in a permit", pulls, func(w *campaignWorld) {
		unfit := &campaign.Permit{Dismissal: &campaign.Dismissal{State: campaign.Skipped, Cause: campaign.Unfit}}
		w.rollOut(func(campaign.PermitRequest) *campaign.Permit { return unfit }).becomes("skipped (unfit)")
		w.check(w.operation(w.op).Status == operations.Failed, "its operation has ended")
	})
	play(t, "after Execute", pulls, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(unheard)
		c.dismiss(stopped)
		c.becomes(watched)
		c.dismiss(stopped)
		c.becomes(passed)
	})
	for _, state := range []string{"running", unheard, watched} {
		play(t, "forgotten while "+state, pulls, func(w *campaignWorld) {
			c := w.rollOut(grantAll)
			c.becomes(state)
			c.dismiss(campaign.Dismissal{State: campaign.Cancelled, Forget: true})
			w.run(2 * time.Hour)
			c.is(state)
			w.check(!w.takesPart() && (w.count(execute) == 0) == (state == "running"), "nothing more happens")
		})
	}
}

func TestTwoCampaigns(t *testing.T) {
	const taken = "skipped (taken)"
	play(t, "the newer takes the device", device.Options{}, func(w *campaignWorld) {
		oldest := w.start(campaign.Firmware)
		older := w.rollOut(paused)
		newer := w.start(campaign.Firmware).joinUpdate("3.0")
		older.is(taken)
		newer.becomes(passed)
		oldest.joinUpdate("1.5").is(taken)
	})
	play(t, "the newer waits", device.Options{}, func(w *campaignWorld) {
		older := w.rollOut(refuseInstall)
		w.untilState("READY")
		newer := w.start(campaign.Firmware).joinUpdate("3.0")
		w.run(time.Hour)
		w.check(len(newer.asked) == 0, "it does not ask yet")
		older.answer = grantAll
		newer.becomes(unheard)
		older.is("succeeded begun told")
		newer.becomes(passed)
	})
	play(t, "a single update", device.Options{}, func(w *campaignWorld) {
		planned, joined := w.start(campaign.Firmware), w.rollOut(paused)
		w.run(time.Second)
		w.update("3.0", 2000)
		joined.is(taken)
		w.ends("SUCCESSFUL")
		planned.joinUpdate("2.0").is(taken)
		w.start(campaign.Firmware).joinUpdate("4.0").becomes(passed)
	})
	play(t, "profiles", device.Options{}, func(w *campaignWorld) {
		update := w.rollOut(paused)
		older := w.joinProfile(5)
		older.becomes(watched)
		w.start(campaign.Command).join("read /3/0/0").becomes(watched)
		older.is(watched)
		w.joinProfile(6).becomes(watched)
		older.is("succeeded begun told")
		update.is("running")
	})
}

func TestDeviceLeavesItsCampaigns(t *testing.T) {
	for cause, leave := range map[string]func(*campaignWorld){
		"moved":   func(w *campaignWorld) { w.post(&endpoint.Move{Tenant: "other", Reply: w.must}) },
		"deleted": func(w *campaignWorld) { w.post(&endpoint.Remove{Reply: func(_ []string, err error) { w.must(err) }}) },
	} {
		play(t, cause, device.Options{}, func(w *campaignWorld) {
			command := w.start(campaign.Command).join("read /3/0/0")
			command.becomes(watched)
			update := w.rollOut(grantAll)
			update.becomes("running begun transferring")
			leave(w)
			command.is("succeeded begun told")
			update.is("removed begun (" + cause + ")")
			w.check(w.disk.Count(wire.ClassCampaigns, wire.ClassActive) == 0, "nothing of the campaigns stays")
		})
	}
}

// countedReads counts the reads of the records of campaigns.
type countedReads struct {
	wire.Reader
	n int
}

func (s *countedReads) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	if class == wire.ClassCampaigns || class == wire.ClassBulk {
		s.n++
	}
	return s.Reader.Get(shard, class, key, dst)
}

func (s *countedReads) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	if class == wire.ClassCampaigns || class == wire.ClassBulk {
		s.n++
	}
	return s.Reader.Scan(shard, class, from, to, reverse, f)
}

func TestDeviceOutsideCampaignsReadsNothingOfThem(t *testing.T) {
	play(t, "before and after", sleeper, func(w *campaignWorld) {
		reads := &countedReads{Reader: w.disk}
		w.env.State = reads
		live := func(version string) {
			reads.n = 0
			w.submit("read /3/0")
			w.update(version, 2000)
			w.ends("SUCCESSFUL")
			w.run(3 * time.Hour)
			w.check(reads.n == 0, "it reads nothing of campaigns")
		}
		live("1.5")
		w.rollOut(grantAll).becomes(passed)
		w.check(reads.n > 0, "reads are counted")
		live("3.0")
	})
}

// The answer to a command comes before its harm.
func TestCommandKeepsItsPlaceUntilTheDeviceIsHeardAgain(t *testing.T) {
	const command, probed = "write /1/0/2 5", "succeeded begun told unheard watched"
	for name, o := range map[string]device.Options{"online": {}, "sleeper": sleeper} {
		play(t, name+" lives", o, func(w *campaignWorld) {
			c := w.start(campaign.Command).join(command)
			c.becomes(probed)
			w.check(c.becomes(watched).Round(time.Second) == 2*time.Second, "a Read shows that it lives")
		})
		play(t, name+" dies", o, func(w *campaignWorld) {
			c := w.start(campaign.Command).join(command)
			c.becomes(probed)
			w.darkUntil = w.now.Add(5 * time.Hour)
			took := c.becomes("silent begun told unheard (silent)")
			w.check((took > 59*time.Minute) == o.Queue, "a sleeper has time until its check-in")
			c.becomes(passed)
		})
	}
}
