package deviceview

import (
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web/words"
)

func TestRefusedDeviceIsNotShownAsAsleep(t *testing.T) {
	clock := words.Clock{Now: time.Unix(1e9, 0), Zone: time.UTC}
	for _, c := range []struct{ state, cause, want string }{
		{"asleep", "", "Asleep"}, {"asleep", "revoked", "Rejected"}, {"asleep", "wrong_key", "Rejected"},
		{"alwaysOn", "revoked", "Rejected"}, {"alwaysOn", "wrong_key", "Always on"}, {"lost", "revoked", "Lost"},
	} {
		r := &platform.Rhythm{State: c.state}
		page := newDeviceStatus(r, clock)
		session := &sessionCertificate{SessionCertificate: api.SessionCertificate{Fingerprint: "ca", NotAfter: clock.Now}}
		if c.cause == "revoked" {
			session.Fingerprint = ""
		} else if c.cause != "" {
			page.Refused = &fleetview.RejectionRow{}
		}
		page.showRejection(r, session, clock)
		row := fleetview.NewStateCell(&api.FoundDevice{State: c.state, Refused: c.cause}, clock)
		if row.State.Word != c.want || page.State.Word != c.want {
			t.Errorf("%+v: the list says %s, and the page %s", c, row.State.Word, page.State.Word)
		}
	}
}
