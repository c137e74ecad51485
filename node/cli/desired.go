package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"dormouse/actors/desired"
	"dormouse/codec/platform"
	"dormouse/node/service/devicechange"
	"dormouse/node/view"
)

// desiredVerbs returns the subcommands of `dormouse devices` that manage a device's desired state.
func desiredVerbs(inv *invocation) []command {
	var keep platform.Keep
	var asJSON bool
	return []command{
		inv.withSelection(devicechange.Keep, command{Use: "keep [DEVICE] PROFILE", Short: "make the server enforce a profile (a saved set of settings) on devices",
			Run: func() error { return inv.keepProfile(keep) },
			Long: "The server writes the settings that differ from the profile, and writes them again if they change later (drift). " +
				"It gives up after 3 failed repair attempts, and it stops enforcing a setting that you overwrite with another operation. " +
				"Repeat this command to enforce all settings again, with the profile's current values and a reset count of failed attempts.",
			Flags: func(f *flagSet) {
				f.BoolVar(&keep.ReportOnly, "report", false, "only report settings that differ from the profile, and never write to the device")
			}}),
		{Use: "desired DEVICE", Short: "show the profile that is enforced on a device, and the settings that " +
			"differ from it", Run: func() error { return inv.showDesiredState(asJSON) },
			Flags: func(f *flagSet) { f.BoolVar(&asJSON, "json", false, "print the API response as JSON") }},
		inv.withSelection(devicechange.StopKeeping, command{Use: "stop-keeping [DEVICE]",
			Short: "stop enforcing a profile on devices; their current settings are not changed", Run: inv.stopKeeping}),
	}
}

// askDesired sends an API request about a device's desired state, and decodes the response into the argument
// answer. The device is named by the first command-line argument.
func (inv *invocation) askDesired(method string, body, answer any) error {
	address, err := inv.deviceAddress("desired")
	if err != nil {
		return err
	}
	return inv.ask(method, address, body, answer)
}

func (inv *invocation) keepProfile(keep platform.Keep) error {
	var s platform.DesiredState
	if err := inv.askDesired(http.MethodPut, platform.KeepRequest{Profile: inv.arguments[1], Keep: keep}, &s); err != nil {
		return err
	}
	return inv.say("The desired state of %s is now revision %d of the profile %s.", shown(inv.arguments[0]), s.Revision, shown(s.Profile))
}

func (inv *invocation) stopKeeping() error {
	if err := inv.askDesired(http.MethodDelete, nil, nil); err != nil {
		return err
	}
	return inv.say("%s no longer has a desired state.", shown(inv.arguments[0]))
}

func (inv *invocation) showDesiredState(asJSON bool) error {
	var response withJSON[platform.DesiredState]
	err := inv.askDesired(http.MethodGet, nil, &response)
	if err != nil || asJSON {
		return inv.printJSON(response.raw, err)
	}
	s := response.value
	fmt.Fprintf(inv.Out, "Profile %s, revision %d: %s, with %d of %d repair attempts "+
		"(strikes) used.\n", shown(s.Profile), s.Revision, s.State, s.Strikes, desired.MaxStrikes)
	next, due := view.DescribeNextRepair(&s, time.Now())
	if !due.IsZero() {
		next += localTime(due) + "."
	}
	if s.Operation != "" {
		next += " Its operation ID is " + s.Operation + "."
	}
	fmt.Fprintf(inv.Out, "%s\n\n", next)
	rows := [][]string{{"PATH", "WANTED", "SEEN", "STATE", "SINCE"}}
	for _, v := range s.Values {
		rows = append(rows, []string{v.Path, desiredText(v.Wanted), desiredText(v.Seen), v.State, orNone(localTime(v.Since))})
	}
	return inv.printRows(rows)
}

// desiredText formats a JSON resource value for a table cell. A non-empty string is shown without its
// JSON quotes.
func desiredText(value json.RawMessage) string {
	if string(value) == `""` { // distinguish an empty string from a value that was not seen
		return `""`
	}
	var text string
	if json.Unmarshal(value, &text) != nil {
		text = string(value)
	}
	return orNone(abbreviate(shown(text)))
}
