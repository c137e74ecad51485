package updates

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/codec/coap"
)

const twoWrites = "write /1/0/2 5\nwrite /1/0/3 50"

// diesAt lets the device send one more message when a request comes. It gets nothing from then on.
func (w *world) diesAt(request string, lastWords func(*datagram) [][]byte) {
	dead := false
	w.meddle = func(d *datagram) {
		if d.lost = dead; !dead && d.is(request) {
			w.fromDevice(lastWords(d))
			d.lost, dead = true, true
		}
	}
}

// keptItsPlace checks that each report since the device was told says that it is unheard.
func (c *testCampaign) keptItsPlace(w *campaignWorld) {
	w.check(!slices.ContainsFunc(c.reports(), func(p campaign.Progress) bool {
		return p.Has(campaign.Told) && !p.Has(campaign.Unheard)
	}), "it keeps its place:\n"+c.story())
}

func TestDeregisterPassesNoWatch(t *testing.T) {
	play(t, "of a command", sleeper, func(w *campaignWorld) {
		c := w.start(campaign.Command)
		c.terms.Watch = 3 * time.Minute
		c.join(twoWrites).becomes(watched)
		w.run(5 * time.Minute)
		c.is(watched)
		w.fromDevice(w.device.Stop(w.now))
		w.run(time.Minute)
		c.is(watched)
	})
}

func TestLastWordsAreNoSignOfLife(t *testing.T) {
	for name, lastWords := range map[string]func(*campaignWorld, *datagram) [][]byte{
		"an empty ACK": func(w *campaignWorld, d *datagram) [][]byte {
			return [][]byte{w.encode(&coap.Message{Type: coap.Acknowledgement, MessageID: d.MessageID})}
		},
		"a Deregister": func(w *campaignWorld, _ *datagram) [][]byte { return w.device.Stop(w.now) },
	} {
		for _, request := range []string{"PUT 1/0/2", "PUT 1/0/3"} {
			for kind, o := range map[string]device.Options{"listener": {}, "sleeper": sleeper} {
				play(t, name+" of a "+kind+" to "+request, o, func(w *campaignWorld) {
					w.diesAt(request, func(d *datagram) [][]byte { return lastWords(w, d) })
					c := w.start(campaign.Command).join(twoWrites)
					w.run(time.Second)
					c.dismiss(stopped)
					w.run(90 * time.Minute)
					c.keptItsPlace(w)
					w.check(c.progress().Cause == campaign.Silence, "it is silent:\n"+c.story())
				})
			}
		}
	}
}

func TestDeregisterAfterACommandIsNoReturn(t *testing.T) {
	play(t, "listener", device.Options{}, func(w *campaignWorld) {
		c := w.start(campaign.Command).join(twoWrites)
		c.becomes("succeeded begun told unheard watched")
		w.diesAt("GET 3/0/3", func(*datagram) [][]byte { return w.device.Stop(w.now) })
		w.check(c.becomes("silent begun told unheard (silent)").Round(time.Minute) == 30*time.Minute, "it has until silentAfter")
		c.keptItsPlace(w)
	})
}

func TestDeletedOperationHidesNoSilence(t *testing.T) {
	play(t, "listener", device.Options{}, func(w *campaignWorld) {
		w.diesAt("PUT 1/0/3", func(*datagram) [][]byte { return nil })
		c := w.start(campaign.Command).join(twoWrites)
		w.run(time.Minute)
		w.post(&endpoint.DropOperation{ID: w.op, Reply: w.must})
		c.is("cancelled begun told unheard (withdrawn)")
		c.becomes("failed begun told unheard (silent)")
		c.keptItsPlace(w)
		w.meddle = nil
		w.device.PowerCut(w.now)
		c.becomes("cancelled begun told (withdrawn)")
	})
}

func TestDeviceThatIgnoresALineFails(t *testing.T) {
	for kind, o := range map[string]device.Options{"listener": {Lifetime: 60}, "sleeper": sleeper} {
		play(t, kind, o, func(w *campaignWorld) {
			w.meddle = func(d *datagram) { d.lost = d.is("PUT 1/0/3") }
			c := w.start(campaign.Command).join(twoWrites)
			took := c.becomes("failed begun told (unverified)")
			w.check(took >= 30*time.Minute && took < 4*time.Hour, "it has silentAfter, and three check-ins: "+took.String())
			w.check(!strings.Contains(c.story(), "silent"), "it is never silent:\n"+c.story())
			w.check(c.progress().Reason == "The device checks in, but does not respond to line 2 of the operation.", c.progress().Reason)
			w.check(w.operation(w.op).Status == operations.Failed, "the line does not go out again")
		})
	}
}

func TestLineThatRestartsTheDeviceGoesOutThreeTimes(t *testing.T) {
	for _, request := range []string{"PUT 1/0/2", "PUT 1/0/3"} {
		play(t, request, device.Options{}, func(w *campaignWorld) {
			attempts := map[uint16]bool{}
			w.meddle = func(d *datagram) {
				if d.lost = d.is(request); d.lost && !attempts[d.MessageID] {
					attempts[d.MessageID] = true
					w.after(time.Second, func() { w.device.PowerCut(w.now) })
				}
			}
			w.start(campaign.Command).join(twoWrites).becomes("failed begun told (unverified)")
			w.check(len(attempts) == 3, "it is not restarted for ever")
		})
	}
}

func TestSilenceCountsFromTheRequestAfterAPause(t *testing.T) {
	play(t, "listener", device.Options{}, func(w *campaignWorld) {
		w.meddle = func(d *datagram) { d.lost = d.is("PUT 1/0/2") }
		c := w.start(campaign.Command).join(twoWrites)
		w.run(time.Second)
		c.answer = paused
		w.run(5 * time.Minute)
		w.meddle = nil
		w.device.PowerCut(w.now)
		w.run(2 * time.Hour)
		c.answer = grantAll
		c.becomes(watched)
		w.check(!strings.Contains(c.story(), "silent"), "it is never silent:\n"+c.story())
	})
}

func TestExcludedDeviceThatMayHaveTheLineIsNotSkipped(t *testing.T) {
	play(t, "listener", device.Options{}, func(w *campaignWorld) {
		w.diesAt("PUT 1/0/2", func(*datagram) [][]byte { return nil })
		c := w.start(campaign.Command).join(twoWrites)
		w.run(5 * time.Minute)
		c.dismiss(campaign.Dismissal{State: campaign.Skipped, Cause: campaign.Excluded})
		w.meddle = nil
		w.device.PowerCut(w.now)
		c.becomes("failed begun told (unverified)")
	})
}

func TestUpdateAfterAStopGivesTheVerdict(t *testing.T) {
	play(t, "listener", device.Options{Lifetime: 30}, func(w *campaignWorld) {
		w.meddle = func(d *datagram) { d.lost = d.is("PUT 1/0/2") }
		c := w.start(campaign.Command).join(twoWrites)
		w.run(time.Second)
		c.dismiss(stopped)
		w.check(c.becomes("failed begun told (unverified)") < 35*time.Second, "it does not wait for the end of the exchange")
	})
}
