package browser

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

func TestTimelineNamesEachFactOnce(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.store(t, http.MethodPost, platform.RegistrationsPath, fields{
		"endpointId": "meter", "securityMode": "PSK", "lwm2mPskId": "meter", "lwm2mPskKey": strings.Repeat("1a", 16),
	})
	n.store(t, http.MethodPut, platform.RegistrationAddress(id), fields{"lwm2mPskKey": strings.Repeat("2b", 16)})
	n.store(t, http.MethodPut, platform.RegistrationAddress(id), fields{"registrationLifetime": 600})
	n.store(t, http.MethodPut, platform.DeviceAddress(id, "suspension"), fields{"suspended": true})
	n.knock(t, "meter")
	n.store(t, http.MethodPut, platform.DeviceAddress(id, "suspension"), fields{"suspended": false})
	n.store(t, http.MethodPost, platform.AlarmsPath, fields{
		"source": fields{"id": id}, "type": "dormouse_Rule_leak", "severity": "MAJOR", "text": "Leak", "time": time.Now(),
	})
	r := reader(t, n)
	for _, last := range []string{"Rejection", "admin resumed the device"} { // both are written in the background
		r.await(t, "/ui/devices/"+id+"/timeline", last)
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/" + id + "/timeline")
	w.see("Change of the key\tmanagement/admin changed the device's key.")
	w.see("configuration (Lifetime).")
	w.see("alarm of the rule “leak”")
	kinds := ask[string](w, `[...document.querySelectorAll(".timeline .st")].map(e => e.innerText).join()`)
	for _, kind := range []string{"Suspended", "Resumed", "Change of the key"} {
		if strings.Count(kinds, kind) != 1 {
			t.Errorf("%q is not once among %s", kind, kinds)
		}
	}
	w.until("a rejection that stands out", `document.querySelector(".timeline .st.bad").innerText === "Rejection"`)
	w.inspect("timeline-eventful")
}
