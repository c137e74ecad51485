package admin_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api/preferences"
	"dormouse/node/core/system"
	"dormouse/node/service/selections/selectionstest"
	"dormouse/node/service/settings"
)

func init() {
	features["PreferenceRoutes"] = feature{
		declared: admin.PreferenceRoutes(nil),
		serve: func(_ *testing.T, group *system.Group) admin.RouteSet {
			return admin.PreferenceRoutes(settings.NewPreferences(group, selectionstest.WithGroups(nil)))
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, preferences.Path) {
				w.want(200, "POST", preferences.ViewsPath, `{"name":"Late","page":"map","query":"q=state:late"}`)
			}
			return map[string]string{"view": "1"}
		},
	}
	for _, route := range []string{"PUT " + preferences.Path, "POST " + preferences.ViewsPath, "PUT " + preferences.ViewsPath + "/{view}", "DELETE " + preferences.ViewsPath + "/{view}"} {
		signed[route] = "preferences concern only their user"
	}
}

const noPreferences = `{"timeZone":"","theme":"","noShortcuts":false,"deviceColumns":[],"views":[]}`

func basicLogin(credentials string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))
}

func TestPreferencesBelongToOneUser(t *testing.T) {
	w, _ := inhabited(t, "")
	reader := *w
	reader.login = basicLogin("ann:a word that nobody guesses")
	reader.want(200, "PUT", preferences.Path, `{"timeZone":"Asia/Tokyo","deviceColumns":["battery"]}`)
	reader.want(200, "PUT", preferences.Path, `{"theme":"dark"}`)
	reader.want(200, "POST", preferences.ViewsPath, `{"name":"A","page":"map","query":"q=old","pinned":true}`)
	reader.want(200, "POST", preferences.ViewsPath, `{"name":"A","page":"data"}`)
	reader.want(200, "POST", preferences.ViewsPath, `{"name":" A ","page":"map","query":"?q=a b#c"}`)
	want := `{"timeZone":"Asia/Tokyo","theme":"dark","noShortcuts":false,"deviceColumns":["battery"],"views":[` +
		`{"id":"3","name":"A","page":"map","query":"q=a+b%23c","pinned":true},{"id":"4","name":"A","page":"data","query":"","pinned":false}]}`
	if got := reader.want(200, "GET", preferences.Path, "").body; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got := w.want(200, "GET", preferences.Path, "").body; got != noPreferences {
		t.Errorf("another user has %s", got)
	}
	w.want(404, "DELETE", preferences.ViewsPath+"/3", "")

	w.want(204, "DELETE", "/user/management/users/ann", "")
	w.want(201, "POST", "/user/management/users", `{"userName":"ann","password":"a word that nobody guesses","accessRoles":["reader"]}`)
	if got := reader.want(200, "GET", preferences.Path, "").body; got != noPreferences {
		t.Errorf("a new user of the same name has %s", got)
	}
}

func TestPreferencesRefuseWithTheCause(t *testing.T) {
	w, _ := inhabited(t, preferences.Path)
	const one, views = preferences.Path, preferences.ViewsPath
	for _, c := range []struct {
		status                    int
		method, path, body, cause string
	}{
		{422, "PUT", one, `{"timeZone":"Mars/Base"}`, `time zone \"Mars/Base\" is unknown`},
		{422, "PUT", one, `{"theme":"pink"}`, "light, dark"},
		{422, "PUT", one, `{"zone":"UTC"}`, "zone"},
		{422, "PUT", one, `{"theme":"dark","views":[]}`, "differs from your saved views"},
		{422, "PUT", one, `{"theme":1}`, "expected a string, found a number"},
		{422, "PUT", one, `{"deviceColumns":["a","a"]}`, "twice"},
		{422, "PUT", one, `{"deviceColumns":[""]}`, "column name"},
		{422, "POST", views, `{"name":" ","page":"map"}`, "name of a view"},
		{422, "POST", views, `{"name":"a","page":"../people"}`, "devices, data or map"},
		{422, "POST", views, `{"name":"a","page":"map","query":"q=%zz"}`, "cannot be read"},
		{422, "POST", views, `{"name":"a","page":"map","query":"q=` + strings.Repeat("x", preferences.MaxQueryBytes) + `"}`, "at most 4096"},
		{422, "PUT", views + "/1", `{}`, "must have the field pinned"},
		{404, "PUT", views + "/x", `{"pinned":true}`, "no saved view"},
	} {
		if r := w.do(c.method, c.path, c.body); r.status != c.status || !strings.Contains(r.body, c.cause) {
			t.Errorf("%s %s %.80s: %d %s", c.method, c.path, c.body, r.status, r.body)
		}
	}
	save := func(n, bytes int) reply {
		return w.do("POST", views, fmt.Sprintf(`{"name":"%d","page":"map","query":"q=%s"}`, n, strings.Repeat("x", bytes)))
	}
	for n := 1; n < preferences.MaxViews; n++ {
		save(n, 550)
	}
	if r := save(preferences.MaxViews, 1); r.status != 429 || !strings.Contains(r.body, "50 saved views") {
		t.Errorf("one view too many: %d %s", r.status, r.body)
	}
	if r := save(1, 4000); r.status != 429 || !strings.Contains(r.body, "32768 bytes") {
		t.Errorf("too many bytes: %d %s", r.status, r.body)
	}
}
