package admin_test

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/outbound"
	"dormouse/node/core/system"
	"dormouse/node/service/wakeup"
	"dormouse/persistence/seal"
)

const wakingWebhook = `{"url":"https://sms.example.com/{{digits}}?key={{secret.key}}","secrets":{"key":"never-shown"}}`

// withoutNames resolves only literal addresses, so that no call leaves the test.
func withoutNames(_ context.Context, host string) ([]netip.Addr, error) {
	address, err := netip.ParseAddr(host)
	return []netip.Addr{address}, err
}

// numberedFleet has a number for waking for every device.
type numberedFleet struct{ wakeup.Fleet }

func (numberedFleet) Registration(context.Context, ids.Object) (r api.Registration, err error) {
	r.Device.WakeNumber = "+15550100"
	return r, nil
}

func init() {
	features["WakingRoutes"] = feature{
		declared: admin.WakingRoutes(nil),
		serve: func(t *testing.T, group *system.Group) admin.RouteSet {
			ring, err := seal.New(make([]byte, seal.KeySize))
			if err != nil {
				t.Fatal(err)
			}
			door, _ := group.Door()
			door.Env.Seal = ring
			return admin.WakingRoutes(wakeup.New(wakeup.Options{
				Group: group, Guard: &outbound.Guard{Lookup: withoutNames}, Fleet: func(string) wakeup.Fleet { return numberedFleet{} },
			}))
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, wakeup.Path) {
				w.want(200, "PUT", wakeup.Path, wakingWebhook)
			}
			return nil
		},
	}
	openWhenFull = append(openWhenFull, "PUT /waking")
}

func TestWakingRequests(t *testing.T) {
	w, _ := inhabited(t, wakeup.Path)
	read := w.want(200, "GET", wakeup.Path, "").body
	if !strings.Contains(read, `"method":"POST","perDevice":3,"perDay":100,"paused":false,"state":"on","secretNames":["key"]`) || strings.Contains(read, "never-shown") {
		t.Errorf("the webhook is shown as %s", read)
	}
	w.want(200, "PUT", wakeup.Path, read)
	for body, cause := range map[string]string{
		`{"url":"https://other.example.com/?key={{secret.key}}"}`:     "must be entered again",
		`{"url":"http://sms.example.com/?key={{secret.key}}"}`:        "allowUnencrypted",
		`{"url":"https://127.0.0.1/"}`:                                "--outbound-targets",
		`{"url":"https://user:pass@sms.example.com/"}`:                "user name or password",
		`{"headers":{"Host":"other.example.com"}}`:                    "cannot be specified",
		`{"headers":{"Authorization":"Bearer {{secret.a_missing}}"}}`: "must be entered",
		`{"secrets":{"unused":"a"}}`:                                  "not named in the template",
		`{"secrets":{"key":"a\nb"}}`:                                  "control characters",
		`{"body":"{\"text\":\"{{secret.key}}\"}"}`:                    "could then reveal it",
		`{"perDay":0}`:                                                          "from 1 to",
		`{"contentType":"image/png"}`:                                           "must be application/json",
		`{"success":"("}`:                                                       "regular expression",
		`{"sender":"dormouse"}`:                                                 "3 to 15 digits",
		`{"body":"\"{{sender}}\""}`:                                             "3 to 15 digits",
		`{"clientId":"c"}`:                                                      "tokenUrl: is required",
		`{"tokenUrl":"https://id.example.com/"}`:                                "clientId: is required",
		`{"tokenUrl":"https://id.example.com/","clientId":"c"}`:                 "client_secret, which must be entered",
		`{"tokenUrl":"http://id.example.com/","clientId":"c"}`:                  "tokenUrl: must begin with https://",
		`{"tokenUrl":"https://127.0.0.1/","clientId":"c"}`:                      "--outbound-targets",
		`{"tokenUrl":"https://u:p@id.example.com/","clientId":"c"}`:             "user name or password",
		`{"tokenUrl":"https://id.example.com/?client_secret=a","clientId":"c"}`: "must not contain a secret",
		`{"tokenUrl":"https://id.example.com/","clientId":"c","headers":{"authorization":"{{secret.key}}"}}`: "carries the access token",
	} {
		if got := w.want(422, "PUT", wakeup.Path, body).body; !strings.Contains(got, cause) {
			t.Errorf("%s: %s", body, got)
		}
	}
}

func TestTheClientSecretGoesToNoOtherServer(t *testing.T) {
	w, _ := inhabited(t, wakeup.Path)
	saved := w.want(200, "PUT", wakeup.Path, `{"tokenUrl":"https://id.example.com/","clientId":"c","secrets":{"client_secret":"never-shown"}}`).body
	if !strings.Contains(saved, `"secretNames":["client_secret","key"]`) || strings.Contains(saved, "never-shown") {
		t.Errorf("the webhook is shown as %s", saved)
	}
	w.want(200, "PUT", wakeup.Path, `{"scope":"sms"}`)
	for _, body := range []string{
		`{"tokenUrl":"https://other.example.com/"}`,
		`{"url":"https://other.example.com/"}`, // it would get the access token
		`{"headers":{"X-Text":"{{secret.client_secret}}"}}`,
	} {
		if got := w.want(422, "PUT", wakeup.Path, body).body; !strings.Contains(got, "client_secret must be entered again") {
			t.Errorf("%s: %s", body, got)
		}
	}
}
