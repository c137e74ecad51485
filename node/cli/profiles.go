package cli

import (
	"net/http"
	"net/url"
	"time"

	"dormouse/internal/domain/profile"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
)

func init() { register(declareProfiles) }

func declareProfiles(inv *invocation) command {
	var replace bool
	return command{
		Use: "profiles", Short: "save the settings of a device under a name", Topic: cmdtree.Devices,
		Long: "Such a named set of settings is called a profile. A profile never contains secrets. To compare any device with a " +
			"profile, run dormouse compare DEVICE profile:NAME.",
		Verbs: []command{
			{Use: "list", Short: "list the profiles", Run: inv.listProfiles},
			{Use: "save NAME DEVICE", Short: "save the last known settings of a device as a profile", Run: func() error { return inv.saveProfile(replace) }, Flags: func(f *flagSet) {
				f.BoolVar(&replace, "replace", false, "overwrite an existing profile with the same name")
			}},
			{Use: "show NAME", Short: "print the values of a profile", Run: inv.showProfile},
			{Use: "remove NAME", Short: "remove a profile", Run: inv.removeProfile},
		},
	}
}

func (inv *invocation) listProfiles() error {
	return printTable(inv, api.ProfilesPath, "profiles", "NAME\tFROM\tSAVED", all, func(f profile.Profile) []string {
		return []string{shown(f.Name), orNone(shown(f.Source)), f.Time.Format(time.RFC3339)}
	})
}

func (inv *invocation) saveProfile(replace bool) error {
	device, err := inv.resolveEndDeviceName(inv.arguments[1])
	if err != nil {
		return err
	}
	var saved profile.Profile
	body := api.NewProfile{Profile: profile.Profile{Name: inv.arguments[0]}, Device: device, Replace: replace}
	if err := inv.ask(http.MethodPost, api.ProfilesPath, body, &saved); err != nil {
		return err
	}
	return inv.say("The profile %s was saved. Number of values: %d.", shown(saved.Name), len(saved.Values))
}

func (inv *invocation) showProfile() error {
	var f profile.Profile
	if err := inv.ask(http.MethodGet, api.ProfilesPath+"/"+url.PathEscape(inv.arguments[0]), nil, &f); err != nil {
		return err
	}
	rows := [][]string{{"PATH", "TYPE", "VALUE"}}
	for _, v := range f.Values {
		rows = append(rows, []string{v.Path.String(), v.Value.Kind().String(), shown(v.Value.String())})
	}
	return inv.printResult(f, func() error { return inv.printRows(rows) })
}

func (inv *invocation) removeProfile() error {
	return inv.deleteAndSay(api.ProfilesPath+"/"+url.PathEscape(inv.arguments[0]), "The profile %s was removed.", shown(inv.arguments[0]))
}
