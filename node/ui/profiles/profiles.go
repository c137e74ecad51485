package profiles

import (
	"net/http"
	"net/url"

	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxListedSettings is how many settings of each profile the list of profiles shows.
const maxListedSettings = 3

func profileAddress(name string) string {
	return web.Root + "profiles/edit?name=" + url.QueryEscape(name)
}

// profileView is a profile as its page and the list show it.
type profileView struct {
	Name, Address, Source string
	Saved                 words.Moment
	Settings              []campaignview.SettingLine
	More                  int    // the number of settings that are left out of Settings
	Keep                  string // link to the form that assigns the profile to devices, or ""
}

func newProfileView(v *web.Visit, p *profile.Profile, limit int) profileView {
	all := campaignview.SettingLines(rollout.DescribeSettings(p.Values, v.Site.Definitions(v.User.Tenant)))
	return profileView{
		Name: p.Name, Address: profileAddress(p.Name), Source: p.Source, Saved: v.Clock.Moment(p.Time),
		Settings: all[:min(len(all), limit)], More: max(len(all)-limit, 0),
		Keep: campaignview.KeepFormAddress(v, "profile", p.Name),
	}
}

type profilesPage struct {
	Sentence string
	Rows     []profileView
	Keeping  campaignview.KeepingDevices
	Keep     string // link to the form that sets a desired state, or ""
	CanSave  bool
}

func showProfiles(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no content that updates live
	list, err := campaignview.LoadProfiles(v)
	if err != nil {
		return web.View{}, err
	}
	p := profilesPage{
		Sentence: "No profiles yet", Keeping: campaignview.CountKeepingDevices(v), Keep: campaignview.KeepFormAddress(v),
		CanSave: v.Can(access.InventoryWrite),
	}
	for _, listed := range list {
		if profile, err := campaignview.LoadProfile(v, listed.Name); err == nil {
			p.Rows = append(p.Rows, newProfileView(v, profile, maxListedSettings))
			p.Sentence = words.Count(int64(len(p.Rows)), "profile")
		} else if !web.IsNotFound(err) {
			return web.View{}, err
		}
	}
	return web.View{Template: "profiles", Title: "Profiles", Section: "profiles", Data: p}, nil
}

// profilePage shows one profile, and lets a user change it. Name is empty for a new profile.
type profilePage struct {
	profileView
	Editor    *profileEditor // nil if the profile can only be read
	Typed     string         // the name that the user typed for a new profile
	JustSaved bool
}

// editorForFleet returns an editor that offers the settings of the tenant's first devices.
func editorForFleet(v *web.Visit) *profileEditor {
	found, _ := fleetview.FindDevices(v, "", "", deviceview.MaxNamed) // the form also works without suggestions
	return newProfileEditor(v, idsOfFound(&found))
}

func showProfile(v *web.Visit) (_ web.View, err error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no content that updates live
	p := &profilePage{Typed: v.FormText("name"), JustSaved: v.JustSaved()}
	stored := &profile.Profile{}
	title := "New profile"
	if name := v.URL.Query().Get("name"); name == "" {
		err = v.User.Must(access.InventoryWrite | access.DataRead)
	} else {
		stored, err = campaignview.LoadProfile(v, name)
		if err == nil {
			p.profileView = newProfileView(v, stored, profile.MaxValues)
			title = "Profile " + name
		}
	}
	if err != nil {
		return web.View{}, err
	}
	if v.Can(access.InventoryWrite) && len(stored.Values) <= maxEditedValues {
		p.Editor = editorForFleet(v)
		if v.Method == http.MethodPost {
			p.Editor.readForm(v.PostForm)
		} else {
			err = p.Editor.setProfile(stored)
		}
	}
	return web.View{Template: "profile", Title: title, Section: "profiles", Data: p}, err
}

// saveProfile builds the request that stores the selected settings.
func saveProfile(v *web.Visit) (c web.APIChange, err error) {
	e := editorForFleet(v)
	e.readForm(v.PostForm)
	values, err := e.values()
	if err != nil {
		return c, err
	}
	name := v.FormText("name")
	exists := v.URL.Query().Get("name") != ""
	if exists {
		name = v.URL.Query().Get("name")
	}
	body := api.NewProfile{Profile: profile.Profile{Name: name, Values: values}, Replace: exists}
	return web.APIChange{
		Method: http.MethodPost, Path: api.ProfilesPath, Body: body, Next: profileAddress(name) + "&saved",
	}, nil
}

// explainTakenName wraps an action that creates a profile. If a profile has the posted name already, it shows the advice
// beside the name.
func explainTakenName(create web.FormAction, advice string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		next, err := create(v)
		name := v.FormText("name")
		if client.StatusCode(err) != http.StatusConflict || name == "" {
			return next, err
		}
		if _, loadErr := campaignview.LoadProfile(v, name); loadErr != nil {
			return next, err
		}
		taken := web.InvalidField("name", "A profile with this name exists already. %s", advice)
		taken.Status = http.StatusConflict
		return "", taken
	}
}

func idsOfFound(found *api.Found) (list []string) {
	for _, d := range found.Devices {
		list = append(list, d.ID)
	}
	return list
}
