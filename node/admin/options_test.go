package admin_test

import (
	"strings"
	"testing"
)

func TestTenantOptions(t *testing.T) {
	w, _ := inhabited(t, "")
	const all, one = "/tenant/options", "/tenant/options/ui/theme"
	w.want(404, "GET", one, "")
	w.want(200, "POST", all, `{"category":"ui","key":"theme","value":"light"}`)
	w.want(200, "PUT", one, `{"value":"dark"}`)
	if got := member(t, w.want(200, "GET", one, "").body, "value"); got != "dark" {
		t.Errorf("the value is %q", got)
	}
	if got := w.listed(all, "options", "key"); got != "theme" {
		t.Errorf("the keys are %q", got)
	}
	w.want(404, "GET", one, "", "X-Dormouse-Tenant: acme")
	for _, body := range []string{`{}`, `{"value":1}`, `{"key":"other","value":"x"}`, `{"value":"` + strings.Repeat("x", 20000) + `"}`} {
		w.want(422, "PUT", one, body)
	}
	w.want(422, "PUT", one, `{"value":null}`)
	w.want(200, "PUT", one, `{"value": ""}`)
	w.want(422, "POST", all, `{"key":"theme","value":"x"}`)
	w.want(422, "PUT", all+"/mail/credentials.password", `{"value":"x"}`)
	w.want(204, "DELETE", one, "")
	w.want(404, "DELETE", one, "")
}
