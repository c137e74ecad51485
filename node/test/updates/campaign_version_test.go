package updates

import (
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/codec/coap"
	"dormouse/internal/testkit/suite"
)

const (
	readVersion   = "GET 3/0/3"
	versionUnseen = "failed begun told (unverified)"
	wentBack      = "failed begun told (rollback)"
)

// hideVersion puts a message without payload in the place of so many answers to a Read of the version.
func (w *world) hideVersion(answer coap.Message, times int) {
	var token string
	w.sent, w.meddle = nil, func(d *datagram) {
		if d.is(readVersion) {
			token = string(d.Token)
		} else if !d.down && d.Code.IsResponse() && string(d.Token) == token && times > 0 {
			times--
			if d.Type, d.Code, d.Options, d.Payload = answer.Type, answer.Code, nil, nil; d.Code == coap.Empty {
				d.Token = nil
			}
		}
	}
}

func TestWatchPassesOnlyWithTheVersion(t *testing.T) {
	suite.Integration(t)
	for name, answer := range map[string]coap.Message{
		"busy":      {Type: coap.Acknowledgement, Code: coap.ServiceUnavailable},
		"not found": {Type: coap.Acknowledgement, Code: coap.NotFound},
		"no value":  {Type: coap.Acknowledgement, Code: coap.Content},
		"empty ACK": {Type: coap.Acknowledgement},
		"Reset":     {Type: coap.Reset},
	} {
		watch := func(w *campaignWorld, refusals int) *testCampaign {
			c := w.rollOut(grantAll)
			w.ends(installed)
			w.hideVersion(answer, refusals)
			return c
		}
		for kind, o := range map[string]device.Options{"/online": {}, "/sleeper": sleeper} {
			play(t, name+kind+"/always", o, func(w *campaignWorld) {
				took := watch(w, 100).becomes(versionUnseen)
				w.check(w.count(readVersion) == 4 && took > 6*time.Minute, "it is read four times, with pauses")
			})
			play(t, name+kind+"/three times", o, func(w *campaignWorld) { watch(w, 3).becomes(passed) })
		}
		for refusals, within := range map[int]time.Duration{1: 3 * time.Minute, 5: time.Hour} {
			play(t, name+"/rollback", device.Options{}, func(w *campaignWorld) {
				c := watch(w, refusals)
				w.device.Firmware().Version = "1.0.0"
				w.device.PowerCut(w.now)
				w.check(c.becomes(wentBack) < within, "the next Read finds it")
			})
		}
	}
}

func TestVersionThatTheUpdateCouldNotRead(t *testing.T) {
	fault := coap.Message{Type: coap.Acknowledgement, Code: coap.InternalServerError}
	for refusals, want := range map[int]string{3: passed, 100: versionUnseen} {
		play(t, "after the installation", device.Options{}, func(w *campaignWorld) {
			c := w.rollOut(grantAll)
			c.becomes(unheard)
			w.hideVersion(fault, refusals)
			c.becomes(want)
		})
	}
	play(t, "before it", device.Options{}, func(w *campaignWorld) {
		w.hideVersion(fault, 1)
		c := w.rollOut(grantAll)
		w.ends("SUCCESSFUL")
		w.device.Firmware().Version = "1.0.0"
		c.becomes(wentBack)
	})
}

func TestSleeperThatIgnoresTheReadOfItsVersion(t *testing.T) {
	play(t, "at each check-in", sleeper, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		w.ends(installed)
		w.meddle = func(d *datagram) { d.lost = d.is(readVersion) }
		c.becomes(versionUnseen)
	})
}
