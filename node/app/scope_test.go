package app_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// pagesOfOne reads a list with one item per page, by following its links, and returns the number of pages.
// Each page must be full.
func (d *scopeWorld) pagesOfOne(path, list string) (pages int) {
	d.t.Helper()
	for next := path + "&pageSize=1"; next != ""; pages++ {
		body := d.as(d.ann, http.StatusOK, "GET", next, "")
		d.wantNothingForeign(next, body)
		var page map[string]json.RawMessage
		var items []json.RawMessage
		check(d.t, json.Unmarshal([]byte(body), &page))
		if check(d.t, json.Unmarshal(page[list], &items)); len(items) != 1 {
			d.t.Errorf("%s has %d items", next, len(items))
		}
		var cursor string
		next = ""
		if _ = json.Unmarshal(page["next"], &next); json.Unmarshal(page["cursor"], &cursor) == nil {
			next = path + "&pageSize=1&cursor=" + url.QueryEscape(cursor)
		}
	}
	return pages
}

func TestLimitedUserSeesOnlyHerGroups(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	if n, alarms := d.countDevices(d.ann), d.as(d.ann, http.StatusOK, "GET", platform.AlarmsPath+"/count", ""); n != 3 || alarms != "3" {
		t.Errorf("Ann counts %d devices and %s alarms, want 3 of each", n, alarms)
	}
	for _, c := range []struct {
		path, list string
		want       int
	}{
		{platform.DevicesPath + "?q=sort:name", "devices", 3},
		{platform.AlarmsPath + "?resolved=false", "alarms", 3},
		{platform.ObjectsPath + "?withParents=true", "managedObjects", 5},
		{platform.ObjectsPath + "?fragmentType=c8y_IsDevice", "managedObjects", 3},
		{platform.ObjectsPath + "?query=" + url.QueryEscape("$filter=(name eq '*') $orderby=name"), "managedObjects", 5},
		{platform.ObjectsPath + "?query=" + url.QueryEscape("type eq 'c8y_DeviceGroup'"), "managedObjects", 2},
		{platform.ObjectsPath + "?onlyRoots=true", "managedObjects", 1},
		{objectPath(d.id["n2"]) + "/assetParents?withChildren=true", "references", 1},
		{objectPath(d.id["North"]) + "/childAssets?withChildrenCount=true", "references", 3},
	} {
		if got := d.pagesOfOne(c.path, c.list); got != c.want {
			t.Errorf("%s has %d pages, want %d", c.path, got, c.want)
		}
	}
	for _, foreign := range []string{"s1", "e", "South", "Southland"} {
		d.as(d.ann, http.StatusNotFound, "GET", objectPath(d.id[foreign]), "")
	}

	// An end device needs a membership of its own.
	endDevices := objectPath(d.id["g"]) + "/childDevices?withTotalElements=true"
	for _, want := range []string{`"totalElements":0`, `"totalElements":1`} {
		if body := d.as(d.ann, http.StatusOK, "GET", endDevices, ""); !strings.Contains(body, want) {
			t.Errorf("the end devices of the gateway lack %s: %s", want, body)
		}
		d.assign(d.id["Harbour"], d.id["e"])
	}

	nobody := d.addUser("nobody", `[]`)
	if n, alarms := d.countDevices(nobody), d.as(nobody, http.StatusOK, "GET", platform.AlarmsPath+"/count", ""); n != 0 || alarms != "0" {
		t.Errorf("a user without groups counts %d devices and %s alarms", n, alarms)
	}
	if objects := d.as(nobody, http.StatusOK, "GET", platform.ObjectsPath+"/count", ""); objects != "0" {
		t.Errorf("a user without groups counts %s objects", objects)
	}
}

func TestLimitedUserChangesLittle(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	command := func(device, text string) string {
		return fmt.Sprintf(`{"deviceId":%q,"c8y_Command":{"text":%q}}`, d.id[device], text)
	}
	for _, c := range [][3]string{
		{"POST", objectPath(d.id["North"]) + "/childAssets", `{"managedObject":{"id":"` + d.id["s1"] + `"}}`},
		{"POST", platform.OperationsPath, command("n1", "writeb /5/0/0 binary:1")},
		{"POST", platform.OperationsPath, command("g", `coap {"method":"get","uri":"/dev0/3303"}`)},
		{"POST", platform.OperationsPath, command("g", "read /dev0/3303/0")},
		{"GET", agentRoot + "/stream?kinds=alarms"},
		{"GET", platform.MeasurementsPath},
		{"GET", platform.EventsPath},
		{"GET", platform.OperationsPath},
		{"GET", platform.OperationsPath + "?agentId=" + d.id["g"]},
		{"PUT", objectPath(d.id["n1"]), `{"name":"mine"}`},
		{"PUT", objectPath(d.id["Harbour"]), `{"c8y_Position":{"lat":1,"lng":2}}`},
		{"PUT", platform.CurrentUserPath, `{"deviceGroups":null}`},
		{"PUT", platform.CurrentUserPath, `{"deviceGroups":["` + d.id["South"] + `"]}`},
	} {
		d.as(d.ann, http.StatusForbidden, c[0], c[1], c[2])
	}
	d.as(d.ann, http.StatusOK, "PUT", platform.CurrentUserPath, d.as(d.ann, http.StatusOK, "GET", platform.CurrentUserPath, ""))
	own := d.as(d.ann, http.StatusOK, "GET", platform.AlarmsPath+"/count?status=ACTIVE", "")
	reply := must[apptest.Reply](t)(d.ann.Expect(http.StatusOK, "PUT", platform.AlarmsPath+"?status=ACTIVE", `{"status":"ACKNOWLEDGED"}`))
	if changed := reply.Header.Get("Dormouse-Changed-Alarms"); changed != own || own == "0" {
		t.Errorf("the response counts %q changed alarms, want %s", changed, own)
	}
	if active := d.do(http.StatusOK, "GET", platform.AlarmsPath+"/count?status=ACTIVE", ""); active != "2" {
		t.Errorf("%s alarms are still active, want the 2 foreign ones", active)
	}

	reader := d.admin.As("", textOf(t, d.as(d.ann, http.StatusCreated, "POST", agentRoot+"/tokens", `{"permissions":["data:read"]}`), "token"))
	d.as(reader, http.StatusOK, "GET", platform.AlarmsPath, "")
	d.as(reader, http.StatusForbidden, "PUT", platform.AlarmsPath+"/"+d.alarm["n1"], `{"status":"CLEARED"}`)
}

func TestScopeFollowsChanges(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	token := d.admin.As("", textOf(t, d.as(d.ann, http.StatusCreated, "POST", agentRoot+"/tokens", `{}`), "token"))
	d.as(token, http.StatusOK, "GET", objectPath(d.id["n1"]), "")
	d.do(http.StatusNoContent, "DELETE", objectPath(d.id["North"])+"/childAssets/"+d.id["n1"], "")
	d.as(token, http.StatusNotFound, "GET", objectPath(d.id["n1"]), "")

	// A device that moves to another tenant leaves its groups, even if it comes back.
	d.do(http.StatusCreated, "POST", platform.TenantsPath, `{"id":"other"}`)
	for _, tenant := range []string{"other", "management"} {
		d.do(http.StatusOK, "POST", platform.DeviceAddress(d.id["n2"], "move"), `{"tenant":"`+tenant+`"}`)
		d.as(token, http.StatusNotFound, "GET", objectPath(d.id["n2"]), "")
		d.as(token, http.StatusNotFound, "GET", platform.AlarmsPath+"/"+d.alarm["n2"], "")
	}

	// A group that is created by its path gets the same ID again, but does not revive the access.
	groupOf := func(device string) string {
		var parents struct {
			References []struct{ ManagedObject struct{ ID string } }
		}
		check(t, json.Unmarshal([]byte(d.do(http.StatusOK, "GET", objectPath(device)+"/assetParents", "")), &parents))
		return parents.References[0].ManagedObject.ID
	}
	east := groupOf(d.register("e1", "East"))
	limitToEast := `{"deviceGroups":["` + east + `"]}`
	d.do(http.StatusOK, "PUT", annsPath, limitToEast)
	if n := d.countDevices(token); n != 1 {
		t.Errorf("limited to East, the token counts %d devices", n)
	}
	d.do(http.StatusNoContent, "DELETE", objectPath(east), "")
	if again := groupOf(d.register("e2", "East")); again != east {
		t.Fatalf("the new group has the ID %s instead of %s, so this test shows nothing", again, east)
	}
	shown := d.do(http.StatusOK, "GET", annsPath, "")
	d.do(http.StatusOK, "PUT", annsPath, shown)
	if n := d.countDevices(token); n != 0 || !strings.Contains(shown, `"deviceGroups":[]`) {
		t.Errorf("after the group was recreated, the token counts %d devices, and the user is %s", n, shown)
	}
	for _, c := range []struct {
		change string
		want   int
	}{{limitToEast, 1}, {`{"firstName":"Ann"}`, 1}, {`{"deviceGroups":null}`, 7}} {
		if d.do(http.StatusOK, "PUT", annsPath, c.change); d.countDevices(token) != c.want {
			t.Errorf("after %s, the token counts %d devices, want %d", c.change, d.countDevices(token), c.want)
		}
	}
}

func TestScopeOfAUserIsChecked(t *testing.T) {
	t.Parallel()
	d := newScopeWorld(t)
	tooMany := `"1"`
	for id := range 32 {
		tooMany += fmt.Sprintf(`,"%d"`, id+2)
	}
	for change, want := range map[string]string{
		`{"accessRoles":["device-admin"]}`:         "can be a reader or an operator",
		`{"deviceGroups":["` + d.id["n1"] + `"]}`:  "is not the ID of a device group",
		`{"deviceGroups":["North"]}`:               "is not the ID of a device group",
		`{"deviceGroups":"` + d.id["South"] + `"}`: "must be a list of group IDs",
		`{"deviceGroups":[` + tooMany + `]}`:       "at most 32 groups",
	} {
		if got := d.do(http.StatusUnprocessableEntity, "PUT", annsPath, change); !strings.Contains(got, want) {
			t.Errorf("%s: %s", change, got)
		}
	}
	d.do(http.StatusUnprocessableEntity, "POST", "/user/management/groups/4/users", `{"user":{"self":"`+annsPath+`"}}`)
	d.do(http.StatusUnprocessableEntity, "PUT", usersPath+"/admin", `{"deviceGroups":[]}`)
	if audit := d.do(http.StatusOK, "GET", platform.AuditPath+"?pageSize=100", ""); !strings.Contains(audit, "deviceGroups") {
		t.Errorf("the audit log does not show Ann's groups: %s", audit)
	}
}

func TestLimitingAUserEndsHerStream(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := &scopeWorld{t: t, nodes: []node{start(t, settings(t.TempDir()), app.Options{})}}
	d.admin = d.nodes[0].api
	ann := d.addUser("ann", "null")
	request := must[*http.Request](t)(http.NewRequestWithContext(t.Context(), "GET", ann.Base+agentRoot+"/stream?kinds=alarms", nil))
	request.SetBasicAuth(ann.User, ann.Password)
	stream := must[*http.Response](t)(ann.Client.Do(request))
	defer stream.Body.Close()
	if stream.StatusCode != http.StatusOK {
		t.Fatalf("the stream of an unlimited user: %s", stream.Status)
	}
	ended := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, stream.Body)
		close(ended)
	}()
	d.do(http.StatusOK, "PUT", annsPath, `{"deviceGroups":[]}`)
	check(t, apptest.Eventually(func() error {
		select {
		case <-ended:
			return nil
		default:
			return fmt.Errorf("the stream is still open")
		}
	}))
}

func TestLimitSurvivesARestore(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	n := start(t, c, app.Options{})
	d := &scopeWorld{t: t, nodes: []node{n}, admin: n.api}
	north := d.create(platform.ObjectsPath, `{"name":"North","type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{}}`)
	d.assign(north, d.register("n1", ""))
	d.register("s1", "South")
	d.addUser("ann", `["`+north+`"]`)

	run, file := typed(t, n), filepath.Join(t.TempDir(), "backup.tar")
	run(cli.Done, "", "backup", file, "--seal-key-file", copySealKey(t, c.Data))
	n.api.Close()
	check(t, n.Stop())
	c.SealKeyFile, c.Data = filepath.Join(c.Data, "seal.key"), t.TempDir()
	run(cli.Done, "", "restore", file, "--data", c.Data, "--seal-key-file", c.SealKeyFile)
	restored := start(t, c, app.Options{}).api
	if all, limited := d.countDevices(restored), d.countDevices(restored.As("management/ann", annsWord)); all != 2 || limited != 1 {
		t.Errorf("after the restore, Ann counts %d of %d devices, want 1 of 2", limited, all)
	}
}
