package cli

import (
	"flag"
	"net/http"
	"net/url"
	"time"

	"dormouse/codec/compare"
	"dormouse/node/backend"
)

const profilesUsage = `Usage:
  dormouse profiles list
  dormouse profiles save NAME DEVICE [--replace]
  dormouse profiles show NAME
  dormouse profiles remove NAME

A profile keeps the known settings of a device under a name, without its secrets.
dormouse compare DEVICE profile:NAME holds any device against it.

  --replace  overwrite the profile that has the name
` + apiUsage

// Profiles runs `dormouse profiles` with the arguments behind it.
func Profiles(args []string, system System) int {
	var replace bool
	err := system.run("profiles", args, map[string]verb{
		"list":   {0, 0, "no arguments", (*people).listProfiles},
		"save":   {2, 2, "a name and a device", func(p *people) error { return p.saveProfile(replace) }},
		"show":   {1, 1, "the name of a profile", (*people).showProfile},
		"remove": {1, 1, "the name of a profile", (*people).removeProfile},
	}, func(_ *people, flags *flag.FlagSet) { flags.BoolVar(&replace, "replace", false, "") })
	return system.status("profiles", profilesUsage, err)
}

func (p *people) listProfiles() error {
	return table(p, backend.ProfilesPath, "profiles", "NAME\tFROM\tSAVED", all, func(f compare.Profile) []string {
		return []string{shown(f.Name), orNone(shown(f.Source)), f.Time.Format(time.RFC3339)}
	})
}

func (p *people) saveProfile(replace bool) error {
	var saved compare.Profile
	body := map[string]any{"name": p.arguments[0], "device": p.arguments[1], "replace": replace}
	if err := p.ask(http.MethodPost, backend.ProfilesPath, body, &saved); err != nil {
		return err
	}
	return p.say("The profile %s is saved. Values in it: %d.", shown(saved.Name), len(saved.Values))
}

func (p *people) showProfile() error {
	var f compare.Profile
	if err := p.ask(http.MethodGet, backend.ProfilesPath+"/"+url.PathEscape(p.arguments[0]), nil, &f); err != nil {
		return err
	}
	out := columns{out: p.Out}
	_ = out.row("PATH", "TYPE", "VALUE") // kept until end
	for _, v := range f.Values {
		if err := out.row(v.Path.String(), v.Value.Kind().String(), shown(v.Value.String())); err != nil {
			return err
		}
	}
	return out.end(nil)
}

func (p *people) removeProfile() error {
	if err := p.ask(http.MethodDelete, backend.ProfilesPath+"/"+url.PathEscape(p.arguments[0]), nil, nil); err != nil {
		return err
	}
	return p.say("The profile %s is removed.", shown(p.arguments[0]))
}
