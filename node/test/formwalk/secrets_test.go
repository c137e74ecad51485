package formwalk

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
)

func TestTwoChangesOfASecretConflict(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newWorld(t, start(t))
	w.call(t, `POST {agent}/decoders {"name":"flow","url":"{receiver}"}`)
	w.call(t, `POST {agent}/subscriptions {"name":"plant","kinds":["alarms"],"target":{"type":"webhook","url":"{receiver}"}}`)
	w.call(t, `valve = POST {agent}/deviceRegistration {"endpointId":"valve","securityMode":"PSK","lwm2mPskId":"valve",`+
		`"lwm2mPskKey":"5f1c9a7e3b0d48c2a6e4917d20b8f3c5"}`)
	const first, second = "8d41f07a2c9e65b3d1a8047fe92c6b35", "c27e90b4f6a1385d0e7b42c9a1f8d603"
	for _, c := range []struct{ page, do, field, prefix, other string }{
		{"/ui/types/decoders/flow", "change", "authorization", "Bearer ", "timeout"},
		{"/ui/out/plant/edit", "save", "secret", "whsec_", "rateLimit"},
		{"/ui/devices/{valve}/settings?edit", "save", "lwm2mPskKey", "", "registrationLifetime"},
	} {
		open := func(field, value string) *form {
			return w.user.open(t, w.expand(c.page)).mustHave(t, c.do).with(url.Values{field: {value}})
		}
		late, unrelated := open(c.field, c.prefix+second), open(c.other, "30")
		w.user.submit(t, open(c.field, c.prefix+first)).expect(t, http.StatusSeeOther)
		w.user.submit(t, unrelated).expect(t, http.StatusSeeOther)
		conflict := w.user.submit(t, late)
		conflict.expect(t, http.StatusConflict, "Someone else may have changed this secret")
		if strings.Contains(conflict.body, first) {
			t.Errorf("%s shows the other user's secret", c.page)
		}
		w.user.submit(t, conflict.mustHave(t, c.do).with(url.Values{c.field: {c.prefix + second}})).expect(t, http.StatusSeeOther)
	}
}
