package app_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/devicechange"
)

// wantFound waits until a filter finds exactly the given devices.
func (c caller) wantFound(filter string, want ...string) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		var found api.Found
		check(c.t, json.Unmarshal(c.do("GET", platform.DevicesPath+"?strict=true&q="+url.QueryEscape(filter), ""), &found))
		var got []string
		for _, d := range found.Devices {
			got = append(got, d.Endpoint)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			return fmt.Errorf("%s finds %q, want %q", filter, got, want)
		}
		return nil
	}))
}

// addNeighbour creates the tenant acme with the device n-acme, and returns its administrator.
func (d *districts) addNeighbour() caller {
	d.post("/tenant/tenants", `{"id":"acme","adminName":"boss","adminPass":%q}`, tenantPassword)
	acme := caller{d.t, d.api.As("acme/boss", tenantPassword)}
	acme.post(registrations, `{"endpointId":"n-acme","securityMode":"NO_SEC"}`)
	return acme
}

func TestChangesOfASelectionNeedAClearSelection(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	for _, line := range []string{
		"devices remove", "devices move acme", "devices erase --until now", "devices suspend", "devices resume", "devices keep meter",
		"devices stop-keeping", "groups assign South", "groups unassign South",
	} {
		d.command(cli.Usage, line, "select the devices")
		d.command(cli.Usage, line+" --filter=", "must not be empty")
		d.command(cli.Failed, line+" --filter batery:<10", "Correct the filter")
	}
	for _, c := range devicechange.All {
		d.wantAnswer(http.StatusUnprocessableEntity, "POST", c.Path(), "", "The filter * selects all devices")
		for _, query := range []string{"filter=", "filter=*&dryRun=true", "filter=*&grup=North"} {
			d.wantAnswer(http.StatusBadRequest, "POST", c.Path()+"?"+query, "", "parameter")
		}
	}
	d.wantAnswer(http.StatusBadRequest, "POST", devicechange.Suspend.Path()+"?filter=*", `{"filter":"n1"}`, "must not have a body")
	d.command(cli.Usage, "devices suspend n1 --group South", "but not both")
	d.command(cli.Usage, "devices erase gone --until now --deleted --dry-run", "--deleted cannot be combined")
	d.command(cli.Failed, "devices suspend n --dry-run", "no device has the endpoint name")
	d.command(cli.Failed, "devices suspend --include-unknown --filter=-hw:M20O", "--confirm unmatched-exclusion")
	d.command(cli.Done, "devices suspend --filter=-hw:M200", "No device matches the selection")
	d.command(cli.Done, "devices remove --filter nobody", "^No device matches the selection.\n$")
	d.command(cli.Done, "devices suspend --filter * --dry-run", "Suspend 4 devices: g, n1, n2 and s1.*dry run")
	d.command(cli.Done, "devices remove n1 --dry-run --confirm delete-devices", "Delete 1 device: n1.")
	d.wantFound("-state:suspended", "g", "g/e0", "g/e1", "n1", "n2", "s1")
}

func TestCommandsChangeASelection(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	acme := d.addNeighbour()

	d.command(cli.Done, "devices suspend --group North --filter group:South", "Suspend 1 device: n2.\nSuspended 1 device.")
	d.command(cli.Done, "devices suspend --group South", "s1.* skips 1 device, because an end device.*already in force: n2.\nSuspended 1 device")
	d.command(cli.Done, "devices resume --device n2 --device n1 --group South", "Resumed 1 device")
	d.wantFound("state:suspended", "s1")

	d.command(cli.Failed, "groups assign East --filter n*", "no group")
	d.command(cli.Done, "groups assign South/East --create --filter n* --dry-run", "will be created")
	d.awaitTable("?parent=" + d.south)
	d.command(cli.Done, "groups assign South/East --create --filter n*", "Added 2 devices to the group South/East")
	d.command(cli.Done, "groups unassign North --filter n*", "to a subgroup: n2.\nRemoved 1 device from the group North")
	d.wantFound("group:East", "n1", "n2")
	d.wantFound("group:North", "g", "n2")

	d.post(api.ProfilesPath, meterProfile)
	d.command(cli.Done, "devices keep meter --report --group East", "now kept on 2 devices")
	d.wantAnswer(http.StatusOK, "GET", platform.DeviceAddress("n2", "desired"), "", `"profile":"meter","revision":1,"keep":"report"`)
	d.command(cli.Done, "devices stop-keeping --filter *", "Stopped keeping a profile on 2 devices")
	d.wantAnswer(http.StatusNotFound, "GET", platform.DeviceAddress("n2", "desired"), "", "No profile")

	for _, name := range []string{"n1", "s1"} {
		d.post(platform.EventsPath, `{%s,"type":"old","text":"of %s"}`, sourceAndTime(d.awaitDevice(name), time.Hour), name)
	}
	erase := "devices erase --group East --until " + time.Now().Add(-time.Minute).Format(time.RFC3339)
	d.command(cli.Failed, erase, "history of 2 devices.* 1 event.*--confirm erase-data")
	d.command(cli.Done, erase+" --confirm erase-data", "Erased the history of 2 devices")
	d.command(cli.Done, erase, "nothing to do")
	events := d.list(platform.EventsPath, "&type=old")
	if len(events) != 1 || !strings.Contains(string(events[0]), "of s1") {
		t.Errorf("the remaining events are %s", events)
	}

	d.command(cli.Failed, "devices move nowhere --group North", `no tenant "nowhere"`)
	d.command(cli.Failed, "devices move acme --group North", "Move 4 devices.*2 other end devices .*: g/e0 and g/e1.*--confirm move-devices")
	d.command(cli.Done, "devices move acme --group North --confirm move-devices", "Moved 4 devices to the tenant acme")
	acme.wantFound("*", "g", "g/e0", "g/e1", "n-acme", "n2")

	d.command(cli.Failed, "devices remove --filter *", "--confirm delete-devices")
	d.command(cli.Done, "devices remove --filter * --confirm delete-devices", "Deleted 2 devices")
	d.wantFound("*")
	acme.wantFound("-state:suspended", "g", "g/e0", "g/e1", "n-acme", "n2")
	acme.do("POST", devicechange.Remove.Path()+"?filter=g*", "", platform.ConfirmHeader, api.DeleteDevices)
	acme.wantFound("*", "n-acme", "n2")
}

func TestAChangeOfASelectionIsAuditedLikeThatOfOneDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addNeighbour()
	d.post(api.ProfilesPath, meterProfile)
	for _, name := range []string{"alone", "selected", "alone-2", "selected-2"} {
		d.command(cli.Done, "devices add "+name, "")
	}
	for _, c := range []struct{ line, suffix, activity string }{
		{"devices suspend %s", "", "device.suspension"},
		{"groups assign South %s", "", "child.added"},
		{"groups unassign South %s", "", "child.removed"},
		{"devices keep %s meter", "", "desiredState.set"},
		{"devices stop-keeping %s", "", "desiredState.ended"},
		{"devices erase %s --until 2020-01-01T00:00:00Z --confirm erase-data", "", "device.erased"},
		{"devices move %s acme --confirm move-devices", "-2", "device.moved"},
		{"devices remove %s --confirm delete-devices", "", "device.removed"},
	} {
		alone := d.awaitDevice("alone" + c.suffix)
		selected := d.awaitDevice("selected" + c.suffix)
		d.command(cli.Done, fmt.Sprintf(c.line, alone), "")
		d.command(cli.Done, fmt.Sprintf(c.line, "--device "+selected), "")
		check(t, apptest.Eventually(func() error {
			var fields [2][]string
			for _, entry := range d.list(platform.AuditPath, "&activity="+c.activity) {
				for i, id := range []string{alone, selected} {
					if strings.Contains(string(entry), id) {
						fields[i] = append(fields[i], jsonField.FindAllString(string(entry), -1)...)
					}
				}
			}
			if fields[0] == nil || !slices.Equal(fields[0], fields[1]) {
				return fmt.Errorf("the entries of %s have the fields %s and %s", c.activity, fields[0], fields[1])
			}
			return nil
		}))
	}
}

func TestTheAuditEntriesOfAChangeAreStoredBeforeItsReport(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.do("POST", devicechange.Remove.Path()+"?filter=*", "", platform.ConfirmHeader, api.DeleteDevices)
	for activity, want := range map[string]int{"object.removed": 4, "devices.deletedByCascade": 1} {
		entries := d.list(platform.AuditPath, "&activity="+activity)
		if len(entries) != want {
			t.Errorf("the entries of %s are %s, want %d", activity, entries, want)
		}
	}
}

// A full disk rejects the large commits with the entries of single devices, just as a crash loses them.
func TestDeletingManyDevicesOnAFullDiskRecordsTheRequest(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n, disk := onDisk(t)
	c := caller{t, n.api}
	const devices = 600
	var file strings.Builder
	file.WriteString("endpoint id;securityMode\n")
	for i := range devices {
		fmt.Fprintf(&file, "meter-%03d;NO_SEC\n", i)
	}
	typed(t, n)(cli.Done, file.String(), "devices", "import", "-")
	n.leave(t, disk, fullMark-1, http.StatusServiceUnavailable, "The disk is full")

	reply := must[apptest.Reply](t)(n.api.Do("POST", devicechange.Remove.Path()+"?filter=*", "", platform.ConfirmHeader, api.DeleteDevices))
	wantText(t, string(reply.Body), "Deleted 600 devices")
	log := fmt.Sprintf("%s", c.list(platform.AuditPath, "&activity="+devicechange.Requested))
	wantText(t, log, "admin", devicechange.Remove.Path())
	for i := range devices {
		if !strings.Contains(log, fmt.Sprintf("meter-%03d", i)) {
			t.Fatalf("no entry names device %d: %.500s", i, log)
		}
	}
}

var jsonField = regexp.MustCompile(`"\w+\\?":`)

func TestAChangeTouchesOnlyThePlanThatWasShown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	path := devicechange.Remove.Path() + "?filter=n*"
	var plan platform.Plan
	check(t, json.Unmarshal(d.do("POST", path, "", platform.PreviewHeader, "true"), &plan))
	if plan.TargetCount != 2 || len(plan.Targets) != 2 {
		t.Errorf("the plan is %+v", plan)
	}
	d.command(cli.Done, "devices add n3", "")
	rejected := must[apptest.Reply](t)(d.api.Expect(http.StatusConflict, "POST", path, "", platform.ConfirmHeader, plan.Token))
	d.wantFound("n*", "n1", "n2", "n3")
	d.do("POST", path, "", platform.ConfirmHeader, platform.ParsePlan(rejected.Body).Token)
	d.wantFound("*", "g", "g/e0", "g/e1", "s1")

	d.post("/retention/retentions", `{"dataType":"EVENT","maximumAge":10}`)
	d.post("/retention/retentions", `{"dataType":"EVENT","source":%q,"maximumAge":100}`, d.south)
	d.post(platform.EventsPath, `{%s,"type":"old","text":"x"}`, sourceAndTime(d.awaitDevice("s1"), 20*24*time.Hour))
	d.command(cli.Failed, "groups unassign South --group South", `This concerns s1\..*--confirm expire-data`)
	d.command(cli.Done, "groups unassign South --filter s1 --confirm expire-data", "Removed 1 device")
}

func TestChangesOfASelectionNeedThePermissionsForOneDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.post("/user/management/users", `{"userName":"op","password":%q,"accessRoles":["operator"]}`, tenantPassword)
	operator := &districts{caller: caller{t, d.api.As("management/op", tenantPassword)}}
	limited := &districts{caller: d.addTechnician(d.north)}
	acme := &districts{caller: d.addNeighbour()}
	for _, c := range devicechange.All {
		limited.wantAnswer(http.StatusForbidden, "POST", c.Path()+"?filter=*", "", "")
	}
	for _, c := range []*devicechange.Change{devicechange.Suspend, devicechange.Resume, devicechange.Erase, devicechange.Move, devicechange.Remove} {
		operator.wantAnswer(http.StatusForbidden, "POST", c.Path()+"?filter=*", "", "")
	}
	operator.wantAnswer(http.StatusOK, "POST", devicechange.Assign.Path()+"?device=n1", `{"group":"South"}`, `"changed":1`)
	acme.wantAnswer(http.StatusForbidden, "POST", devicechange.Move.Path()+"?filter=*", `{"tenant":"management"}`, "")
	acme.wantAnswer(http.StatusNotFound, "POST", devicechange.Suspend.Path()+"?device="+d.awaitDevice("n1"), "", "No device")
	acme.wantAnswer(http.StatusNotFound, "POST", devicechange.Suspend.Path()+"?group="+d.north, "", "")
	acme.wantAnswer(http.StatusNotFound, "POST", devicechange.Assign.Path()+"?filter=*", `{"group":"`+d.north+`"}`, "")
	acme.wantAnswer(http.StatusOK, "POST", devicechange.Suspend.Path()+"?filter=*", "", `"changed":1`)
	d.wantFound("state:suspended")
}

// submit sends the hidden fields of a page that has been read, together with the given fields, and returns the next page.
func (f *formFiller) submit(path, page, fields string) string {
	f.t.Helper()
	form := must[url.Values](f.t)(url.ParseQuery("do=change&" + fields))
	for _, field := range hiddenField.FindAllStringSubmatch(page, -1) {
		if !form.Has(field[1]) {
			form.Set(field[1], field[2])
		}
	}
	return f.read(f.client.PostForm(f.base+path, form))
}

// acceptPlan fills in the form for a change of a selection, accepts its plan, and checks the resulting page.
func (f *formFiller) acceptPlan(path, fields string, wanted ...string) {
	f.t.Helper()
	planned := f.submit(path, f.open(path), fields)
	f.expect(path+" with "+fields, f.submit(path, planned, fields), wanted)
}

func TestThePageChangesASelection(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addNeighbour()
	d.post(api.ProfilesPath, meterProfile)
	f := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	const page = "/ui/bulk/change?q=n*&kind="

	planned := f.submit(page+"assign", f.open(page+"assign", "Show the plan"), "group=South")
	f.expect("another group than was planned", f.submit(page+"assign", planned, "group=West"), []string{"Add 2 devices to the group West", "will be created"})
	d.wantFound("n* group:South", "n2")
	f.acceptPlan(page+"assign", "group=West", "Added 2 devices to the group West.")
	f.post(page+"suspend", "do=change", "Suspended 2 devices.")
	f.post("/ui/bulk/change?kind=resume&device="+d.awaitDevice("n1"), "do=change", "Resumed 1 device.")
	d.wantFound("state:suspended", "n2")
	f.acceptPlan(page+"keep", "profile=meter", "now kept on 2 devices")
	f.post(page+"stop-keeping", "do=change", "Stopped keeping a profile on 2 devices.")
	f.acceptPlan(page+"erase", "until=2020-01-01T10:00", "Erased the history of 2 devices")
	f.post(page+"move", "do=change&tenant=nowhere", "no tenant")
	f.acceptPlan("/ui/bulk/change?q=s1&kind=move", "tenant=acme", "Moved 1 device to the tenant acme.")

	planned = f.open(page+"remove", "Delete 2 devices: n1 and n2.")
	d.command(cli.Done, "devices add n3", "")
	f.expect("an outdated plan", f.submit(page+"remove", planned, ""), []string{"has changed since it was shown", "n1, n2 and n3"})
	d.wantFound("n*", "n1", "n2", "n3")
	f.post(page+"remove", "do=change", "Deleted 3 devices.")
	f.open(page+"remove", "No device is selected.")
}

// changingAll returns the request that applies a change to all devices. By default, a further device outdates its plan.
func (w *planWorld) changingAll(c *devicechange.Change, body string) plannedRequest {
	return plannedRequest{method: "POST", path: c.Path() + "?filter=*", body: body, outdate: w.addB}
}

// changingPrepared is changingAll for a change that applies only to the devices for which a command has been run.
func (w *planWorld) changingPrepared(c *devicechange.Change, command string) plannedRequest {
	w.cli(fmt.Sprintf(command, "a"))
	r := w.changingAll(c, "")
	r.outdate = func() { w.cli(fmt.Sprintf(command, w.meter("b"))) }
	return r
}

const meterProfile = `{"name":"meter","values":[{"path":"/3/0/14","type":"String","value":"Z"}]}`

func init() {
	maps.Copy(planCases, map[string]func(*planWorld) plannedRequest{
		"changeDevicesAssign": func(w *planWorld) plannedRequest {
			town := w.group("Town")
			return w.changingAll(devicechange.Assign, `{"group":"Town"}`).showing(w.a, objectPath(town)+"/childAssets")
		},
		"changeDevicesUnassign": func(w *planWorld) plannedRequest {
			return w.changingAll(devicechange.Unassign, `{"group":"Street"}`).showing(w.a, objectPath(w.street)+"/childAssets")
		},
		"changeDevicesSuspend": func(w *planWorld) plannedRequest {
			return w.changingAll(devicechange.Suspend, "").showing(`"suspended":true`, platform.RegistrationAddress(w.a))
		},
		"changeDevicesResume": func(w *planWorld) plannedRequest {
			return w.changingPrepared(devicechange.Resume, "devices suspend %s").showing(`"suspended":true`, platform.RegistrationAddress(w.a))
		},
		"changeDevicesKeep": func(w *planWorld) plannedRequest {
			w.post(api.ProfilesPath, meterProfile)
			return w.changingAll(devicechange.Keep, `{"profile":"meter"}`).showing(`"revision"`, platform.DeviceAddress(w.a, "desired"))
		},
		"changeDevicesStopKeeping": func(w *planWorld) plannedRequest {
			w.post(api.ProfilesPath, meterProfile)
			return w.changingPrepared(devicechange.StopKeeping, "devices keep %s meter").showing(`"revision"`, platform.DeviceAddress(w.a, "desired"))
		},
		"changeDevicesErase": func(w *planWorld) plannedRequest {
			return w.changingAll(devicechange.Erase, `{"until":"2020-01-01T00:00:00Z"}`).showing(`"until"`, platform.DeviceAddress(w.a, api.ErasureResource))
		},
		"changeDevicesMove": func(w *planWorld) plannedRequest {
			w.addNeighbour()
			return w.changingAll(devicechange.Move, `{"tenant":"acme"}`).showing("lwm2mEndpoint", objectPath(w.a))
		},
		"changeDevicesRemove": func(w *planWorld) plannedRequest {
			return w.changingAll(devicechange.Remove, "").showing("lwm2mEndpoint", objectPath(w.a))
		},
	})
}
