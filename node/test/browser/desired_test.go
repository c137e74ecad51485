package browser

import (
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/campaigns/rollout"
)

var utcOffset, timezone = lwm2m.NewPath(3, 0, 14), lwm2m.NewPath(3, 0, 15)

// waitForCount waits until the search finds so many devices.
func (n *node) waitForCount(t *testing.T, filter string, want int64) {
	t.Helper()
	waitFor(t, patience, func() error {
		var found api.Found
		if n.readJSON(t, platform.DevicesPath+"?q="+url.QueryEscape(filter), &found); found.Count.Total != want || found.Counting > 0 {
			return fmt.Errorf("%s finds %d devices, want %d", filter, found.Count.Total, want)
		}
		return nil
	})
}

// profileText returns the values of a stored profile as "path=value type; ".
func (n *node) profileText(t *testing.T, name string) (text string) {
	t.Helper()
	var p profile.Profile
	n.readJSON(t, api.ProfilesPath+"/"+url.PathEscape(name), &p)
	for _, s := range p.Values {
		text += fmt.Sprintf("%s=%s %s; ", s.Path, s.Value, s.Value.Kind())
	}
	return text
}

// A user keeps one setting on a group, sees it before it is written, and finds the device that drifts.
func TestKeepOneSettingOnAGroup(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	group := n.store(t, http.MethodPost, platform.ObjectsPath, fields{"name": "Harbour", "type": "c8y_DeviceGroup", "c8y_IsDeviceGroup": fields{}})
	var meters []*apptest.Device
	for i := range 4 {
		meter := n.device(t, fmt.Sprint("meter-", i))
		meter.Set(utcOffset, lwm2m.String("Z"))
		meter.Set(timezone, lwm2m.String(fmt.Sprint("Zone ", i)))
		if meters = append(meters, meter); i < 3 {
			n.store(t, http.MethodPost, platform.ObjectsPath+"/"+group+"/childAssets", fields{"managedObject": fields{"id": path.Base(n.page(t, meter))}})
		}
	}
	offsets := func() (all string) {
		for _, meter := range meters {
			all += meter.Value(utcOffset).String() + " "
		}
		return all
	}
	n.waitForCount(t, "group:Harbour", 3)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices?q=group:Harbour")
	w.press("Set and keep a value")
	w.see("Nothing is written yet")
	w.inspectInPlace("keep-empty")
	w.fill("Resource", "utc offset")
	w.fill("Value", "+09:00")
	w.press("Preview")
	w.within("preview", "3 devices would keep 1 setting\nUTC Offset /3/0/14\n+09:00")
	w.within("preview", "meter-2")
	w.inspectInPlace("keep-preview")
	var stored struct{ Profiles []profile.Profile }
	if n.readJSON(t, api.ProfilesPath, &stored); offsets() != "Z Z Z Z " || len(stored.Profiles) > 0 {
		t.Fatalf("after the preview the devices have %s, and there are the profiles %v", offsets(), stored.Profiles)
	}

	w.press("Write and keep")
	w.see("The plan")
	n.waitForCount(t, "desired:same", 3)
	if got := offsets(); got != "+09:00 +09:00 +09:00 Z " || meters[1].Value(timezone).String() != "Zone 1" {
		t.Fatalf("the devices have %s and %s", got, meters[1].Value(timezone))
	}

	// The first write was not the repair of the day, so the first drift is repaired at once.
	meters[1].Set(utcOffset, lwm2m.String("-05:00"))
	drifting := n.page(t, meters[1])
	w.visit(drifting + "/desired")
	w.press("Read them now")
	w.within("desired", "The device has reverted or rejected 1 write.")
	w.within("desired", "The device matches the profile")
	w.visit(drifting + "/operations")
	w.see("Repair the drift from the profile UTC Offset +09:00")
	w.picture("repair-labelled")
	n.waitForCount(t, "desired:same", 3)

	meters[1].Set(utcOffset, lwm2m.String("-03:00")) // and it tells nobody
	w.visit("/ui/devices?q=group:Harbour")
	w.within("keeping", "3 without drift when last read")
	w.press("Read them again…")
	w.press("Send to 3 devices")
	w.see("Details")
	w.visit("/ui/devices?q=group:Harbour")
	w.within("keeping", "1 drifted, 2 without drift")
	w.inspectInPlace("keep-list")
	w.press("1 drifted")
	w.until("only that device", `[...document.querySelectorAll("td.named .name")].map(a => a.innerText).join() === "meter-1"`)
	w.press("meter-1")
	w.see("1 value has drifted from the profile “UTC Offset +09:00”")
	w.press("Show the desired state")
	w.within("desired", "-03:00")
	w.inspectInPlace("keep-drifted")

	// Another setting would end the first, unless the user takes that along.
	w.visit("/ui/devices/keep?q=group:Harbour")
	w.fill("Resource", "/3/0/15 Timezone")
	w.fill("Value", "<b>Asia</b>")
	w.press("Preview")
	w.within("preview", "would no longer be kept:\nUTC Offset /3/0/14\n+09:00")
	w.inspectInPlace("keep-dropped")
	w.press("Keep these too")
	w.within("preview", "3 devices would keep 2 settings\nUTC Offset /3/0/14\n+09:00\nTimezone /3/0/15\n<b>Asia</b>")
	w.lacks("no longer")
	w.press("In waves…")
	w.press("Preview")
	w.within("preview", "Timezone /3/0/15\n<b>Asia</b>")
	w.until("a plan that keeps", `document.getElementById("f-profile.keep").value === "true"`)
	w.inspectInPlace("keep-campaign")
}

// The form of a resource leads to the preview. A second value joins the first, and the profile can be edited.
func TestKeepAResourceAndEditItsProfile(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	meter := n.device(t, "meter")
	meter.Set(utcOffset, lwm2m.String("Z"))
	meter.Set(timezone, lwm2m.String("UTC"))
	page := n.page(t, meter)
	n.carryOut(t, page, "read /3/0")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for _, s := range []struct{ name, value, preview string }{{"UTC Offset", "+09:00", "1 setting"}, {"Timezone", "Asia/Tokyo", "2 settings"}} {
		w.visit(page)
		w.press("Write " + s.name)
		w.fill("New value of "+s.name, s.value)
		w.inspectInPlace("keep-resource")
		w.press("Write and keep…")
		w.within("preview", "1 device would keep "+s.preview+"\nUTC Offset /3/0/14\n+09:00")
		w.press("Write and keep")
		w.within("desired", "The device matches the profile")
	}
	if got := meter.Value(utcOffset).String() + " " + meter.Value(timezone).String(); got != "+09:00 Asia/Tokyo" {
		t.Errorf("the device has %s", got)
	}

	const name = "UTC Offset +09:00 and 1 more"
	w.press("Profiles")
	w.see("Timezone: Asia/Tokyo")
	w.inspectInPlace("profiles")
	w.press(name)
	w.press("UTC Offset /3/0/14")
	w.fill("Value of Timezone /3/0/15", "Asia/Seoul")
	w.fill("Resource", "Lifetime")
	w.fill("Value", "a day")
	w.press("Save")
	w.see(`"a day" is not a 64-bit integer`)
	w.expected("422")
	w.inspectInPlace("profile-edit")
	w.fill("Value of Lifetime /1/0/1", "86400")
	w.press("Save")
	w.see("No device was changed.")
	if got := n.profileText(t, name); got != "/1/0/1=86400 Integer; /3/0/15=Asia/Seoul String; " || meter.Value(timezone).String() != "Asia/Tokyo" {
		t.Errorf("the profile has %s, and the device %s", got, meter.Value(timezone))
	}

	w.visit(page + "/desired")
	w.press("Start over…")
	w.within("preview", "Lifetime /1/0/1\n86400 s\nTimezone /3/0/15\nAsia/Seoul")
}

// Without scripts: only what was previewed is written, a double click makes one campaign, and a stored
// profile is never replaced.
func TestKeepFormWithoutScripts(t *testing.T) {
	t.Parallel()
	n := start(t)
	ticked := "device=" + n.absentDevice(t, "pump-1") + "&device=" + n.absentDevice(t, "pump-2")
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "east", "values": []fields{{"path": "/3/0/14", "type": "String", "value": "+09:00"}}})
	f := &plainForm{t, reader(t, n), "/ui/devices/keep?" + ticked, url.Values{}}
	f.read(f.r.text(t, f.address))
	f.press("preview", http.StatusUnprocessableEntity, "Choose at least one setting.")
	for resource, problem := range map[string]string{
		"/3/0/0": "is not writable", "/0/1/5": "is a secret.", "/3/0": "Choose a resource", "/5/0/1": "holds a package or starts a download",
		"/3/0/13": "is a clock", "/2/0/3": "access control",
	} {
		f.values.Set("resource", resource)
		f.press("preview", http.StatusUnprocessableEntity, problem)
	}
	f.values.Set("resource", "/1/0/1")
	f.values.Set("value", "60")
	f.press("keep", http.StatusConflict, "changed since the preview")
	f.values.Set("name", "east")
	f.press("preview", http.StatusConflict, "already exists with different settings")
	f.values.Set("name", "")
	page := f.press("preview", http.StatusOK, "2 devices would keep 1 setting")
	f.read(page[:strings.Index(page, "setting-rows")]) // the hidden fields
	f.values.Set("value", "61")
	f.press("keep", http.StatusConflict, "changed since the preview")
	f.values.Set("value", "60")
	f.press("keep", http.StatusOK, "The plan")
	f.press("keep", http.StatusOK, "The plan")
	var list struct{ Campaigns []rollout.Campaign }
	if n.readJSON(t, rollout.Path, &list); len(list.Campaigns) != 1 || n.profileText(t, list.Campaigns[0].Profile.Name) != "/1/0/1=60 Integer; " {
		t.Errorf("%+v", list.Campaigns)
	}
}

// Saving a profile leaves alone the values that the user did not touch, and the change of somebody else.
func TestEditingAProfileLosesNothing(t *testing.T) {
	t.Parallel()
	n := start(t)
	const name = "a/b <i>"
	values := []fields{
		{"path": "/1/0/6", "type": "Boolean", "value": false}, {"path": "/3/0/14", "type": "String", "value": " a\r\nb"}, {"path": "/3/0/15", "type": "String", "value": ""},
		{"path": "/30000/0/1", "type": "String", "value": "7"}, {"path": "/30000/0/2/3", "type": "Opaque", "value": "00ff"}, {"path": "/30000/0/3", "type": "Time", "value": "1800000000"},
		{"path": "/30000/0/4", "type": "Unsigned Integer", "value": uint64(1<<64 - 1)}, {"path": "/30000/0/5", "type": "Float", "value": 1e-7},
	}
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": name, "values": values})
	before := n.profileText(t, name)
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/profiles")
	w.press(name)
	w.press("Save")
	w.see("No device was changed.")
	if after := n.profileText(t, name); after != before {
		t.Errorf("the profile had\n%q, and has\n%q", before, after)
	}
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": name, "replace": true, "values": values[:1]})
	changed := n.profileText(t, name)
	w.press("Save")
	w.until("the current settings", `document.querySelectorAll("[name=chosen]").length === 1`)
	if after := n.profileText(t, name); after != changed {
		t.Errorf("the stale form turned\n%q into\n%q", changed, after)
	}
}

// No page calls a value equal, or the profile kept, once the device is known to have left it.
func TestCompareShowsDrift(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	meter := n.device(t, "meter")
	meter.Set(utcOffset, lwm2m.String("+09:00"))
	meter.Set(timezone, lwm2m.String("Asia/Tokyo"))
	page := n.page(t, meter)
	saveProfile := func(offset string) {
		n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "east", "replace": true, "values": []fields{
			{"path": "/3/0/14", "type": "String", "value": offset}, {"path": "/3/0/15", "type": "String", "value": "Asia/Tokyo"},
		}})
	}
	saveProfile("+09:00")
	n.store(t, http.MethodPut, platform.DeviceAddress("meter", "desired"), fields{"profile": "east", "keep": "report"})
	n.waitForCount(t, "desired:same", 1)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	// It drifts, and tells nobody: the pages say how old their knowledge is, and can renew it.
	meter.Set(utcOffset, lwm2m.String("Z"))
	w.visit(page + "/compare?with=profile:east")
	w.within("oldest", "may have changed since")
	w.visit(page + "/desired")
	w.within("desired", "when last seen")
	w.press("Read them now")
	w.within("desired", "1 value has drifted")

	// The reference has the drifted value too.
	saveProfile("Z")
	for _, with := range []string{"profile:east", "meter"} {
		w.visit(page + "/compare?with=" + with)
		w.within("sum", "a value differs from the desired state")
		w.within("fate-3-0-14", "Drifted from +09:00")
	}
	w.inspectInPlace("compare-drifted")
	w.press("Choose another")
	w.within("drift", "1 value has drifted")

	// An operation overwrites a kept value.
	n.store(t, http.MethodPut, platform.DeviceAddress("meter", "desired"), fields{"profile": "east", "keep": true})
	w.visit(page + "?write=15")
	w.see("The desired state keeps this resource at Asia/Tokyo. If you write a different value, the resource is no longer kept at that value")
	w.picture("write-kept")
	n.carryOut(t, page, "write /3/0/15 UTC\nread /3/0")
	w.visit(page + "/compare?with=profile:east")
	w.within("drift", "1 value of the profile “east” is overwritten, and no longer enforced")
	w.within("fate-3-0-15", "no longer kept at the desired value Asia/Tokyo")
}

func TestKeepPreviewWarns(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.page(t, n.device(t, "meter"))
	f := &plainForm{t, reader(t, n), "/ui/devices/keep?q=meter", url.Values{}}
	f.read(f.r.text(t, f.address))
	f.values.Set("value", "3")
	for resource, warning := range map[string]string{
		"/3308/7/5900": "do not have instance /3308/7, so the value is not written to them: meter.", "/1/0/1": "can disconnect them", "/3/0/14": "major or critical alarm",
	} {
		f.values.Set("resource", resource)
		f.press("preview", http.StatusOK, warning)
	}
}

func TestTheTabSaysWhatBecameOfTheProfile(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	page, r := n.page(t, n.device(t, "meter"))+"/desired", reader(t, n)
	save := func(offset string, more ...fields) {
		n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "east", "replace": true, "values": append(more,
			fields{"path": "/3/0/14", "type": "String", "value": offset}, fields{"path": "/1/7/1", "type": "Integer", "value": 600},
		)})
	}
	want := func(changed, deleted bool) {
		t.Helper()
		text := r.text(t, page)
		if strings.Contains(text, "profile was changed") != changed || strings.Contains(text, "profile was deleted") != deleted || strings.Contains(text, "Start over") == deleted {
			t.Errorf("want changed %t, deleted %t: %s", changed, deleted, text)
		}
	}
	save("<Z>")
	n.store(t, http.MethodPut, platform.DeviceAddress("meter", "desired"), fields{"profile": "east", "keep": "report"})
	want(false, false)
	save("+09:00")
	want(true, false)
	save("<Z>", fields{"path": "/3/0/15", "type": "String", "value": "UTC"})
	want(true, false)
	save("<Z>")
	want(false, false)
	n.store(t, http.MethodDelete, api.ProfilesPath+"/east", nil)
	want(false, true)
}

func TestKeepPreviewNamesTheDevicesThatLoseASetting(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	for name, kept := range map[string]string{"meter-a": "/3/0/14", "meter-b": "/3/0/15", "meter-c": "/3/0/14"} {
		n.page(t, n.device(t, name))
		n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": name, "values": []fields{{"path": kept, "type": "String", "value": "Z"}}})
		n.store(t, http.MethodPut, platform.DeviceAddress(name, "desired"), fields{"profile": name, "keep": "report"})
	}
	n.waitForCount(t, "desired:*", 3)
	page := reader(t, n).text(t, "/ui/devices/keep?q=meter&value/3/0/15=UTC&preview")
	if !strings.Contains(page, "affects meter-a, meter-c.") && !strings.Contains(page, "affects meter-c, meter-a.") {
		t.Error(page)
	}
}
