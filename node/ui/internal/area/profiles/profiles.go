package ui

import (
	"net/http"
	"net/url"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/compare"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/words"
)

func init() {
	pages["profiles"] = page{show: showProfiles, actions: map[string]formAction{"forget": deleteProfile}}
	pages["profiles/edit"] = page{show: showProfile, actions: map[string]formAction{"save": changeAction(saveProfile)}}
	mainMenu.add(menuItem{
		order: 24, name: "Profiles", address: "profiles", needs: access.InventoryRead | access.DataRead, icon: "copy", section: "profiles",
		keywords: "keep settings desired state drift configuration",
	})
}

// maxListedSettings is how many settings of each profile the list names.
const maxListedSettings = 3

func profileAddress(name string) string { return Root + "profiles/edit?name=" + url.QueryEscape(name) }

func (v *visit) profile(name string) (*compare.Profile, error) {
	p := new(compare.Profile)
	return p, v.get(backend.ProfilesPath+"/"+url.PathEscape(name), nil, p)
}

// profiles reads all profiles of the tenant, without their values.
func (v *visit) profiles() ([]compare.Profile, error) {
	list, _, err := getListPage[compare.Profile](v, backend.ProfilesPath, "profiles", url.Values{"pageSize": {"100"}})
	return list, err
}

// profileView is a profile as its page and the list show it.
type profileView struct {
	Name, Address, Source string
	Saved                 words.Moment
	Settings              []settingLine
	More                  int    // settings beyond those
	Keep                  string // link to the form that gives it to devices, or ""
}

func newProfileView(v *visit, p *compare.Profile, limit int) profileView {
	all := settingLines(campaign.DescribeSettings(p.Values, v.site.Definitions(v.user.Tenant)))
	return profileView{
		Name: p.Name, Address: profileAddress(p.Name), Source: p.Source, Saved: v.clock.Moment(p.Time),
		Settings: all[:min(len(all), limit)], More: max(len(all)-limit, 0), Keep: v.desiredFormAddress("profile", p.Name),
	}
}

type profilesPage struct {
	Sentence string
	Rows     []profileView
	Keeping  keepingDevices
	Keep     string // link to the form that sets and keeps values, or ""
	CanSave  bool
}

func showProfiles(v *visit) (view, error) {
	v.setRefreshPause(maxRefreshPause) // it has no live part
	list, err := v.profiles()
	if err != nil {
		return view{}, err
	}
	p := profilesPage{Sentence: "No profiles yet", Keeping: v.countKeepingDevices(), Keep: v.desiredFormAddress(), CanSave: v.can(access.InventoryWrite)}
	for _, listed := range list {
		if profile, err := v.profile(listed.Name); err == nil {
			p.Rows = append(p.Rows, newProfileView(v, profile, maxListedSettings))
			p.Sentence = words.Count(int64(len(p.Rows)), "profile")
		} else if !isNotFound(err) {
			return view{}, err
		}
	}
	return view{template: "profiles", title: "Profiles", section: "profiles", data: p}, nil
}

// profilePage shows one profile, and lets a user change it. A new one has no Name.
type profilePage struct {
	profileView
	Editor    *profileEditor // nil if the profile can only be read
	Typed     string         // the name of a new one
	Version   string         // of the profile that the form was filled with
	JustSaved bool
}

func versionOfProfile(p *compare.Profile) string { return p.Time.Format(time.RFC3339Nano) }

// editorForFleet returns an editor that offers the settings of the tenant's first devices.
func (v *visit) editorForFleet() *profileEditor {
	found, _ := v.findDevices("", "", maxNamedDevices) // the form can do without suggestions
	return v.newProfileEditor(idsOfFound(&found))
}

func showProfile(v *visit) (_ view, err error) {
	v.setRefreshPause(maxRefreshPause) // it has no live part
	p, stored, title := &profilePage{Typed: v.formText("name"), JustSaved: v.justSaved()}, &compare.Profile{}, "New profile"
	if name := v.URL.Query().Get("name"); name == "" {
		err = v.user.Must(access.InventoryWrite | access.DataRead)
	} else if stored, err = v.profile(name); err == nil {
		p.profileView, title = newProfileView(v, stored, compare.MaxValues), "Profile "+name
	}
	if err != nil {
		return view{}, err
	}
	if v.can(access.InventoryWrite) && len(stored.Values) <= maxEditedValues {
		p.Editor, p.Version = v.editorForFleet(), versionOfProfile(stored)
		if v.Method == http.MethodPost {
			p.Version = v.formText("version")
			p.Editor.readForm(v.PostForm)
			_, _ = p.Editor.values() // marks the wrong fields
		} else {
			err = p.Editor.setProfile(stored)
		}
	}
	return view{template: "profile", title: title, section: "profiles", data: p}, err
}

// saveProfile builds the request that stores the chosen settings. It refuses to undo a change that
// somebody else has made since the form was filled.
func saveProfile(v *visit) (c apiChange, err error) {
	e := v.editorForFleet()
	e.readForm(v.PostForm)
	values, err := e.values()
	if err != nil {
		return c, err
	}
	name, exists := v.formText("name"), v.URL.Query().Get("name") != ""
	if exists {
		name = v.URL.Query().Get("name")
		stored, err := v.profile(name)
		if err != nil {
			return c, err
		}
		if versionOfProfile(stored) != v.formText("version") && !sameValues(stored.Values, values) {
			return c, &pageError{Status: http.StatusConflict, Message: "Nothing was saved, because someone changed the profile after you opened it. Open the profile again."}
		}
	}
	body := map[string]any{"name": name, "values": values, "replace": exists}
	return apiChange{method: http.MethodPost, path: backend.ProfilesPath, body: body, next: profileAddress(name) + "&saved"}, nil
}

func idsOfFound(found *backend.Found) (list []string) {
	for _, d := range found.Devices {
		list = append(list, d.ID)
	}
	return list
}
