package browser

import (
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

var fieldIn = regexp.MustCompile(`<input [^>]*?value="([^"]*)"[^>]*? name="([^"]+)"|<input type="hidden" name="([^"]+)" value="([^"]*)"`)

// plainForm is a form of a browser without scripts. It reads only its input elements.
type plainForm struct {
	t       *testing.T
	r       *plainReader
	address string
	values  url.Values
}

func (f *plainForm) read(page string) {
	for _, found := range fieldIn.FindAllStringSubmatch(page, -1) {
		if !strings.Contains(found[0], `type="checkbox"`) {
			f.values.Set(found[2]+found[3], html.UnescapeString(found[1]+found[4]))
		}
	}
}

// press posts the form. The answer must have the status and the text.
func (f *plainForm) press(do string, status int, text string) (page string) {
	f.t.Helper()
	f.values.Set("do", do)
	a, err := f.r.PostForm(f.r.base+f.address, f.values)
	if err != nil {
		f.t.Fatal(err)
	}
	defer a.Body.Close()
	body, err := io.ReadAll(a.Body)
	if page = string(body); err != nil || a.StatusCode != status || !strings.Contains(html.UnescapeString(page), text) {
		f.t.Fatalf("%s: %s, %v; want %d with %q:\n%s", do, a.Status, err, status, text, page)
	}
	return page
}

// Without scripts, the form marks a wrong field, starts only what was previewed and confirmed, and
// makes one campaign of a double click.
func TestCampaignFormWithoutScripts(t *testing.T) {
	t.Parallel()
	n := start(t)
	ticked := "&device=" + n.absentDevice(t, "pump-1") + "&device=" + n.absentDevice(t, "pump-2")
	f := &plainForm{t, reader(t, n), "/ui/firmware/campaigns/new?kind=command" + ticked, url.Values{}}
	f.read(f.r.text(t, f.address))
	f.press("preview", http.StatusUnprocessableEntity, "“Commands, one per line”: ")

	f.values.Set("operationPrototype", "execute /3/0/4")
	f.values.Set("requires", "batery:>30")
	page := f.press("preview", http.StatusUnprocessableEntity, "“Requirements”: ")
	if !strings.Contains(page, `aria-invalid="true" aria-describedby="wrong-requires say-requires"`) || !strings.Contains(page, "execute /3/0/4</textarea>") {
		t.Errorf("the field is not marked, or the command is lost:\n%s", page)
	}

	f.values.Set("requires", "")
	f.read(f.press("preview", http.StatusOK, "2 of 2 devices would get the change"))
	f.press("start", http.StatusUnprocessableEntity, "To confirm, type the number of devices (2).")
	f.values.Set("confirm", "2")
	f.values.Set("operationPrototype", "execute /3/0/5")
	f.read(f.press("start", http.StatusConflict, "you changed the plan after the preview"))
	f.values.Set("confirm", "2")
	f.press("start", http.StatusOK, "The plan")
	f.press("start", http.StatusOK, "The plan")

	var list struct{ Campaigns []rollout.Campaign }
	if n.readJSON(t, rollout.Path, &list); len(list.Campaigns) != 1 || list.Campaigns[0].State == rollout.Draft || !strings.Contains(string(list.Campaigns[0].Prototype), "/3/0/5") {
		t.Errorf("%+v", list.Campaigns)
	}
}

// A profile leads to the form, which saves a draft that keeps it.
func TestCampaignFormForProfile(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	page := n.meter(t, 1, "Town hall")
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "Meter, B", "device": townEndpoint(1)})
	f := &plainForm{t, reader(t, n), "/ui/firmware/campaigns/new?kind=profile&profile=Meter%2C+B", url.Values{"profile.name": {"Meter, B"}, "profile.keep": {"true"}}}
	if !strings.Contains(html.UnescapeString(f.r.text(t, page+"/compare")), f.address) {
		t.Errorf("the profile has no link to %s", f.address)
	}
	f.read(f.r.text(t, f.address))
	f.read(f.press("preview", http.StatusOK, "of 1 device would get the change"))
	f.press("save", http.StatusOK, "The campaign will send profile “Meter, B”, to be kept.")
}

// Start shows the preview again if the profile, the package or the draft was replaced since.
func TestCampaignStartsOnlyWhatWasPreviewed(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	ticked := "&device=" + n.absentDevice(t, "pump-1")
	saveProfile := func(zone string) {
		n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "east", "replace": true, "values": []fields{{"path": "/3/0/14", "type": "String", "value": zone}}})
	}
	saveProfile("+08:00")
	file, err := n.UploadFile([]byte("the first image"))
	if err != nil {
		t.Fatal(err)
	}
	pump := n.store(t, http.MethodPost, platform.ObjectsPath, fields{"type": platform.PackageType, "name": "Pump"})
	n.store(t, http.MethodPost, platform.ObjectsPath+"/"+pump+"/childAdditions", fields{"type": platform.VersionType, platform.FirmwareFragment: fields{"version": "2", "url": file}})
	r := reader(t, n)
	for _, c := range []struct {
		kind, field, value, told string
		replace                  func()
	}{
		{"profile", "profile.name", "east", "the profile was replaced", func() { saveProfile("+09:00") }},
		{"firmware", "firmware", url.Values{"name": {"Pump"}, "version": {"2"}, "url": {file}}.Encode(), "the firmware package was replaced", func() {
			id, _ := platform.BinaryOfURL(file)
			if _, err := n.Expect(http.StatusCreated, http.MethodPut, platform.BinaryAddress(id), "the second image", "Content-Type", "application/octet-stream"); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		f := &plainForm{t, r, "/ui/firmware/campaigns/new?kind=" + c.kind + ticked, url.Values{}}
		f.read(r.text(t, f.address))
		f.values.Set(c.field, c.value)
		f.read(f.press("preview", http.StatusOK, "would get the change"))
		c.replace()
		f.press("save", http.StatusConflict, c.told)
		f.read(f.press("start", http.StatusConflict, c.told))
		f.press("start", http.StatusOK, "The plan")
	}
	var list struct{ Campaigns []rollout.Campaign }
	if n.readJSON(t, rollout.Path, &list); len(list.Campaigns) != 2 {
		t.Fatalf("%+v", list.Campaigns)
	}

	if _, err := n.Expect(http.StatusCreated, http.MethodPost, rollout.Path, `{"profile":{"name":"east"},"targets":{"filter":"*"}}`); err != nil {
		t.Fatal(err)
	}
	f := &plainForm{t, r, "/ui/firmware/campaigns/3/start", url.Values{}}
	f.read(r.text(t, f.address))
	if _, err := n.Expect(http.StatusOK, http.MethodPut, rollout.Path+"/3", `{"profile":{"name":"east","keep":true}}`); err != nil {
		t.Fatal(err)
	}
	f.read(f.press("start", http.StatusConflict, "the draft has changed since you previewed it"))
	f.press("start", http.StatusOK, "The plan")
}

// The start of a draft warns of its command in any spelling, and also works if that has a secret.
func TestStartOfDraftWithCommand(t *testing.T) {
	t.Parallel()
	n := start(t)
	device, r := n.absentDevice(t, "pump-1"), reader(t, n)
	for _, prototype := range []string{`{"c8y_Restart":{}}`, `{"c8y_Command":{"text":"write /0/1/5 00112233445566778899aabbccddeeff\nexecute /3/0/4"}}`} {
		page := n.campaignAt(t, rollout.Draft, `{"operationPrototype":`+prototype+`,"targets":{"deviceIds":["`+device+`"]}}`)
		f := &plainForm{t, r, page + "/start", url.Values{}}
		f.read(r.text(t, f.address))
		if refusal := f.press("start", http.StatusUnprocessableEntity, "To confirm, type the number of devices (1)"); !strings.Contains(refusal, "is Reboot") || strings.Contains(refusal, "aabbcc") {
			t.Errorf("%s: the page lacks the warning, or shows the secret:\n%s", prototype, refusal)
		}
		f.values.Set("confirm", "1")
		f.press("start", http.StatusOK, "The plan")
	}
}

// A form that was opened before the start does not drop in silence what it can no longer change.
func TestDraftStartedWhileEdited(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.absentDevice(t, "pump-1")
	n.searchable(t, "pump")
	page := n.campaignAt(t, rollout.Draft, `{"operationPrototype":{"c8y_Command":{"text":"read /3"}},"targets":{"filter":"pump"}}`)
	f := &plainForm{t, reader(t, n), page + "/edit", url.Values{}}
	f.read(f.r.text(t, f.address))
	n.expect(t, http.StatusOK, http.MethodPost, rollout.Path+"/1/start", "")
	f.values.Set("targets.filter", "meter")
	f.press("save", http.StatusConflict, "the campaign has started since you opened this form")
}

// A reader sees campaigns and desired state, and nothing that would be refused.
func TestReaderOfCampaignsHasNoButtons(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	device := n.page(t, n.device(t, "meter"))
	n.searchable(t, "meter")
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "east", "values": []fields{{"path": "/3/0/14", "type": "String", "value": "+09:00"}}})
	const plan = `{"profile":{"name":"east"},"targets":{"filter":"meter"}}`
	pages := []string{"/ui/firmware/campaigns", n.campaignAt(t, rollout.Draft, plan), n.campaignAt(t, rollout.Running, plan), device + "/desired", device + "/compare", device + "/compare?with=profile:east"}
	pages = append(pages, "/ui/profiles", "/ui/profiles/edit?name=east")
	n.store(t, http.MethodPut, platform.DeviceAddress("meter", "desired"), fields{"profile": "east", "keep": "report"})
	n.expect(t, http.StatusCreated, http.MethodPost, "/user/management/users", `{"userName":"bob","password":"`+bobPassword+`","accessRoles":["reader"]}`)
	changes := regexp.MustCompile(`devices/keep|name="chosen"|campaigns/new|campaigns/\d+/(edit|start|stop|remove|exclude|next)|value="(pause|resume)"|Keep these values|Stop keeping|Start over`)
	admin, bob := reader(t, n), readerAs(t, n, "bob", bobPassword)
	for _, page := range pages {
		if !changes.MatchString(admin.text(t, page)) {
			t.Errorf("%s offers the admin no change", page)
		}
		if found := changes.FindString(bob.text(t, page)); found != "" {
			t.Errorf("%s offers a reader %q", page, found)
		}
	}
}
