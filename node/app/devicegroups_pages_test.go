package app_test

import (
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/groups"
)

// formFiller opens pages and posts their forms without a browser.
type formFiller struct {
	t      *testing.T
	client http.Client
	base   string
}

func newFormFiller(t *testing.T, n node, user, password string) *formFiller {
	f := &formFiller{t, http.Client{Jar: must[*cookiejar.Jar](t)(cookiejar.New(nil))}, n.api.Base}
	t.Cleanup(f.client.CloseIdleConnections)
	f.read(f.client.PostForm(f.base+"/ui/signin", url.Values{"name": {user}, "password": {password}}))
	return f
}

// read returns the body of a response, with HTML entities decoded.
func (f *formFiller) read(response *http.Response, err error) string {
	f.t.Helper()
	check(f.t, err)
	defer response.Body.Close()
	return html.UnescapeString(string(must[[]byte](f.t)(io.ReadAll(response.Body))))
}

func (f *formFiller) expect(what, page string, wanted []string) string {
	f.t.Helper()
	for _, want := range wanted {
		if !strings.Contains(page, want) {
			_, content, _ := strings.Cut(page, "<main")
			f.t.Errorf("%s lacks %s:\n%s", what, want, content)
		}
	}
	return page
}

// open reads a page, and checks that it contains the wanted texts.
func (f *formFiller) open(path string, wanted ...string) string {
	f.t.Helper()
	return f.expect(path, f.read(f.client.Get(f.base+path)), wanted)
}

var hiddenField = regexp.MustCompile(`<input type="hidden" name="([^"]+)" value="([^"]*)">`)

// post sends a page's hidden fields together with the given URL-encoded fields, and checks the resulting page.
func (f *formFiller) post(path, fields string, wanted ...string) {
	f.t.Helper()
	form := must[url.Values](f.t)(url.ParseQuery(fields))
	for _, field := range hiddenField.FindAllStringSubmatch(f.open(path), -1) {
		if !form.Has(field[1]) {
			form.Set(field[1], field[2])
		}
	}
	f.expect(path+" after "+fields, f.read(f.client.PostForm(f.base+path, form)), wanted)
}

func TestGroupPages(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	f := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	north, harbour := "/ui/groups/"+d.north, "/ui/groups/"+d.harbour
	d.awaitTable("", "North 3 1 3", "South 3 0 3")
	f.open("/ui/groups", `href="`+harbour+`">Harbour`)
	f.open(north, "3 devices. 3 open alarms.", "/ui/consumption?q=groupid%3A"+d.north, "/ui/alarms?group="+d.north)
	f.open("/ui/groups/"+d.awaitDevice("n1"), "There is no device group")
	f.open("/ui/alarms?group="+d.harbour, "1 open alarm", `selected>North/Harbour`, "/ui/alarms.csv?group="+d.harbour)
	if file := f.open("/ui/alarms.csv?group=" + d.south); strings.Count(file, "\r\n") != 4 {
		t.Errorf("the alarms of South are %q", file)
	}
	f.post("/ui/alarms?group="+d.north, "do=ackall", "3 open alarms")
	d.command(cli.Done, "alarms list --status active", `^ID[^\n]*\n[^\n]*\n[^\n]*\n$`)

	// The forms of a rule and of a campaign show a group by its name, and lead to it from that name alone.
	const rule = "do=save&measure=value&name=low&path=/3/0/9&observed=true&levels[0].severity=MINOR&filter="
	f.post("/ui/alarms/rules/_new", rule+"North&levels[0].below=x", "Do you mean the group “North”?", `value="group:North"`)
	f.post("/ui/alarms/rules/_new", rule+"groupid:"+d.north+" hw:A&levels[0].below=20", "matches no device")
	f.open("/ui/alarms/rules/low", "groupid:"+d.north+" hw:A")
	f.open("/ui/alarms/rules/low/edit", `value="group:North hw:A"`)
	f.open("/ui/firmware/campaigns/new?kind=command&q=groupid:"+d.harbour, `value="group:Harbour"`)
	f.post("/ui/firmware/campaigns/new?kind=command", "do=save&operationPrototype=read /3&targets.filter=group:North", "group:North")
	f.open("/ui/alarms/clear?group="+d.harbour, "all open alarms in the group “North/Harbour”")

	// The device list tells two groups with the same name apart.
	f.post("/ui/groups/"+d.south, "do=add&name=Harbour", "This group has no devices.")
	f.open("/ui/devices?q=groupid:"+d.north, "3 devices in North", `groupid%3A`+d.harbour+`">Harbour</a> 1</span>`)
	f.open("/ui/devices?q=groupid:"+d.south, `">Harbour</a></span>`)
	change := "/ui/bulk/change?kind=assign&q=s1"
	f.post(change, "do=change&group=Harbour", "2 groups match")
	f.acceptPlan(change, "group=North/Harbour", "Added 1 device to the group North/Harbour.")
	change = "/ui/bulk/change?kind=unassign&q=s1+groupid:" + d.harbour
	f.open(change, "Remove from group: 1 selected device", `value="North/Harbour"`)
	f.acceptPlan(change, "group=North/Harbour", "Removed 1 device from the group North/Harbour.")

	f.post(north, "do=assign&devices=s1%0D%0Anobody", "no device has the endpoint name or ID “nobody”")
	f.post(north, "do=unassign&devices=n2", "n2 is assigned to the subgroup North/Harbour")
	f.post(north, "do=assign&devices=+s1+%0D%0A%0D%0A"+d.awaitDevice("g/e0"), "have been added to the group", "5 devices")
	f.post(north, "do=unassign&devices=g%0An1", "have been taken out of the group", "3 devices")
	f.post(north+"/move", "do=move&parent="+d.harbour, "cannot be moved into itself")
	f.post(harbour, "do=rename&name=Docks", "has been renamed", ">Docks</h1>")
	f.post(harbour+"/move", "do=move&parent="+d.south, "<title>South/Docks")
	d.post("/user/management/users", `{"userName":"op","password":%q,"accessRoles":["operator"]}`, tenantPassword)
	operator := newFormFiller(t, d.node, "op", tenantPassword)
	if strings.Contains(operator.open(north, north+"/move"), north+"/remove") {
		t.Error("the page offers an operator to remove the group")
	}
	f.open(north, north+"/remove")
	f.post(north+"/remove", "do=confirm", "<h1>Groups</h1>")
	f.post("/ui/groups", "do=add&path=West+/+Mill", "<title>West/Mill")
	d.awaitTable("?depth=all", "South 3 2 3", "South/Docks 1 0 1", "South/Harbour 0 0 0", "West 0 1 0", "West/Mill 0 0 0")
}

// addTechnician creates the operator ann, who is limited to one group.
func (d *districts) addTechnician(group string) caller {
	d.post("/user/management/users", `{"userName":"ann","password":%q,"accessRoles":["operator"],"deviceGroups":[%q]}`,
		tenantPassword, group)
	return caller{d.t, d.api.As("management/ann", tenantPassword)}
}

func TestLimitedUserSeesOnlyOwnGroups(t *testing.T) {
	t.Parallel()
	d := newDistricts(t)
	ann := &districts{caller: d.addTechnician(d.harbour)}
	ann.awaitTable("?depth=all", "Harbour 1 0 1")
	if file := ann.do(http.MethodGet, platform.AlarmsPath+"?format=csv", ""); strings.Count(string(file), "\n") != 2 {
		t.Errorf("the export is %q", file)
	}
	for _, path := range []string{
		groups.TablePath + "?parent=", platform.AlarmsPath + "?format=csv&group=", platform.AlarmsPath + "/count?group=",
		api.AlarmGroupsPath + "?group=",
	} {
		if own := string(ann.do(http.MethodGet, path+d.harbour, "")); strings.Contains(own, d.north) {
			t.Errorf("%s names the group above: %s", path, own)
		}
		missing := must[apptest.Reply](t)(ann.api.Expect(http.StatusNotFound, http.MethodGet, path+"4711", ""))
		for _, foreign := range []string{d.north, d.south} {
			r := must[apptest.Reply](t)(ann.api.Expect(http.StatusNotFound, http.MethodGet, path+foreign, ""))
			if strings.ReplaceAll(string(r.Body), foreign, "4711") != string(missing.Body) {
				t.Errorf("%s: a foreign group gives %s, and a missing one %s", path, r.Body, missing.Body)
			}
		}
	}
	must[apptest.Reply](t)(ann.api.Expect(http.StatusForbidden, http.MethodPost, groups.TablePath, `{"path":"West"}`))

	f := newFormFiller(t, d.node, "ann", tenantPassword)
	pages := f.open("/ui/", "<h1>Groups</h1>") + f.open("/ui/groups/"+d.harbour, "1 device. 1 open alarm.")
	for _, hidden := range []string{"North", "South", d.north, `<form method="post"`, "/remove"} {
		if strings.Contains(pages, hidden) {
			t.Errorf("the pages show %s", hidden)
		}
	}
}
