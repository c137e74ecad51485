package app_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api/preferences"
	"dormouse/node/app/apptest"
)

func TestViewsOfLimitedUserFollowOnlyHerGroups(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	c := caller{t, d.admin}
	namesake := c.addGroup("Harbour")
	for _, group := range []string{"South", "Harbour"} {
		view := fmt.Sprintf(`{"name":%q,"page":"devices","query":"q=group:%s"}`, group, group)
		caller{t, d.ann}.post(preferences.ViewsPath, "%s", view)
		c.post(preferences.ViewsPath, "%s", view)
	}
	wantFilters := func(user *apptest.API, want string) {
		t.Helper()
		var p struct {
			Views []struct{ Name, Query string }
		}
		check(t, json.Unmarshal([]byte(d.as(user, http.StatusOK, "GET", preferences.Path, "")), &p))
		filters := map[string]string{}
		for _, view := range p.Views {
			filters[view.Name] = must[url.Values](t)(url.ParseQuery(view.Query)).Get("q")
		}
		if got := filters["South"] + " " + filters["Harbour"]; got != want {
			t.Errorf("the views have the filters %q, want %q", got, want)
		}
	}
	c.renameGroup(d.id["South"], "Secret")
	c.renameGroup(namesake, "Docks")
	wantFilters(d.ann, "group:South group:Harbour")
	wantFilters(d.admin, "group:Secret group:Harbour,Docks")

	// Her own group is followed, and the result does not show that a foreign group has the same name.
	c.renameGroup(d.id["Harbour"], "Secret")
	wantFilters(d.ann, "group:South group:Secret")
}

// pageReader signs a user in, and returns a function that loads a page below /ui/.
func (d *scopeWorld) pageReader(name, password string) func(page string) string {
	browser := signInToPages(d.t, d.nodes[0], name, password)
	return func(page string) string {
		d.t.Helper()
		r := must[*http.Response](d.t)(browser.Get(d.admin.Base + "/ui/" + page))
		defer r.Body.Close()
		if r.StatusCode != http.StatusOK {
			d.t.Errorf("%s: %s", page, r.Status)
		}
		return string(must[[]byte](d.t)(io.ReadAll(r.Body)))
	}
}

// finishedOperation sends a command as the administrator, and returns the operation's ID once it has ended.
func (d *scopeWorld) finishedOperation(device, text string) string {
	id := d.create(platform.OperationsPath, fmt.Sprintf(`{"deviceId":%q,"c8y_Command":{"text":%q}}`, d.id[device], text))
	check(d.t, apptest.Eventually(func() error {
		op, err := platform.ParseOperation([]byte(d.do(http.StatusOK, "GET", platform.OperationsPath+"/"+id, "")))
		if err == nil && op.Status != platform.Successful && op.Status != platform.Failed {
			err = fmt.Errorf("the operation is %s", op.Status)
		}
		return err
	}))
	return id
}

func TestLimitedUserCannotReadRawRequestsToAGateway(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	const resource = "3303/0/5700"
	id := d.finishedOperation("g", `coap {"method":"get","uri":"/dev0/`+resource+`"}`)
	one, list := platform.OperationsPath+"/"+id, platform.OperationsPath+"?deviceId="+d.id["g"]
	wantText(t, d.do(http.StatusOK, "GET", one, ""), resource)
	page, details := d.pageReader("ann", annsWord), platform.TextDetailsParameter+"=true"
	for i, shown := range []string{
		d.as(d.ann, http.StatusOK, "GET", one+"?"+details, ""), d.as(d.ann, http.StatusOK, "GET", list+"&"+details, ""),
		page("operations/" + id), page("devices/" + d.id["g"] + "/operations"), page("devices/" + d.id["g"]),
	} {
		if !strings.Contains(shown, "Hidden command") || strings.Contains(shown, resource) ||
			strings.Contains(shown, `"result"`) || strings.Contains(shown, "Run again") {
			t.Errorf("response %d: %s", i, shown)
		}
	}
	if shell := page("devices/" + d.id["g"] + "/shell"); strings.Contains(shell, "dev0/"+resource) {
		t.Errorf("the shell shows the command: %s", shell)
	}
	wantText(t, page("operations/"+id), "The commands are hidden")
	wantText(t, d.as(d.ann, http.StatusForbidden, "PUT", one, `{"status":"FAILED"}`), "commands are hidden")
}

func TestLimitedUserCannotSearchTheFieldsOfAHiddenOperation(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	create := func(text string) string {
		body := fmt.Sprintf(`{"deviceId":%q,"c8y_Command":{"text":%q},"acme_Ticket":{}}`, d.id["g"], text)
		return d.create(platform.OperationsPath, body)
	}
	hidden, visible := create(`coap {"method":"get","uri":"/dev0/3303"}`), create("read /3/0/0")
	list := platform.OperationsPath + "?deviceId=" + d.id["g"] + "&fragmentType="
	wantText(t, d.do(http.StatusOK, "GET", list+"acme_Ticket", ""), hidden)
	found := d.as(d.ann, http.StatusOK, "GET", list+"acme_Ticket", "")
	if strings.Contains(found, hidden) || !strings.Contains(found, visible) {
		t.Errorf("the hidden operation is %s and the visible one %s, but she finds %s", hidden, visible, found)
	}
}

func TestIdempotencyKeysOfLimitedUserDoNotCollideWithForeignOnes(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	submit := func(user *apptest.API, device string) ids.Operation {
		return must[platform.Operation](t)(user.Submit(must[ids.Object](t)(ids.ParseObject(d.id[device])), "read /3/0/0", "key")).ID
	}
	foreign, own := submit(d.nodes[0].api, "s1"), submit(d.ann, "n1")
	if repeated := submit(d.ann, "n1"); own == foreign || repeated != own {
		t.Errorf("the operations are %v for a foreign device, %v for her own, and %v for its repetition", foreign, own, repeated)
	}
}

func TestPagesOfferLimitedUserOnlyWhatWorks(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newScopeWorld(t)
	ann, admin := d.pageReader("ann", annsWord), d.pageReader("admin", apptest.AdminPassword)
	gateway := "devices/" + d.id["g"]
	allowed, denied := d.finishedOperation("g", "read /25/0"), d.finishedOperation("g", "delete /25/99")
	for _, c := range []struct {
		page, text       string
		forAnn, forAdmin bool
	}{
		{gateway + "/o/25/0", `value="read /25/0"`, true, true},
		{gateway + "/o/25/0", `value="discover /25/0"`, true, true},
		{gateway + "/o/25/0", `href="?when=`, false, true},
		{gateway + "/o/25/0", `href="?new"`, false, true},
		{gateway + "/o/25/0", `href="?delete"`, false, true},
		{gateway + "/o/25/0", `id="watch-all"`, false, true},
		{gateway + "/o/25/0?delete", "Delete it", false, true},
		{gateway + "/o/3/0", `id="watch-all"`, true, true},
		{"operations/" + allowed, "Run again", true, true},
		{"operations/" + denied, "Run again", false, true},
		{gateway + "/end-devices", "No end devices in your groups", true, false},
		{"devices", "Pin to the overview", false, true},
		{"keys", " data-limited", true, false},
		{"keys", "the cluster</td>", false, true},
	} {
		forAnn, forAdmin := strings.Contains(ann(c.page), c.text), strings.Contains(admin(c.page), c.text)
		if forAnn != c.forAnn || forAdmin != c.forAdmin {
			t.Errorf("%s contains %s for Ann: %t, and for the administrator: %t", c.page, c.text, forAnn, forAdmin)
		}
	}
}

func TestLivePageReportsThatItsDeviceLeftTheScope(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newScopeWorld(t)
	browser := signInToPages(t, d.nodes[0], "ann", annsWord)
	browser.Timeout = time.Minute
	r := must[*http.Response](t)(browser.Get(d.admin.Base + "/ui/events?for=/ui/devices/" + d.id["n1"]))
	defer r.Body.Close()
	lines := bufio.NewReader(r.Body)
	wantUnavailable := func(want string) {
		t.Helper()
		for line := ""; line != "event: unavailable\n"; {
			line = must[string](t)(lines.ReadString('\n'))
		}
		wantText(t, must[string](t)(lines.ReadString('\n')), want)
	}
	d.do(http.StatusNoContent, "DELETE", objectPath(d.id["North"])+"/childAssets/"+d.id["n1"], "")
	wantUnavailable("true")
	d.assign(d.id["North"], d.id["n1"])
	wantUnavailable("false")
}
