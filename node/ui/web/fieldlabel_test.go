package web

import (
	"cmp"
	"testing"
)

func TestErrorsNameFieldsByTheirLabels(t *testing.T) {
	for message, want := range map[string]string{
		"userName has 0 bytes, but must have 1 to 254": "“User name” is missing.",
		"c8y_Command.text is missing":                  "“Commands” is missing.",
		`url: "userName" is no address such as https://a.b/name.`: "" +
			`“Address”: "userName" is no address such as https://a.b/name.`,
		"fwUpdateURL must be a URL; lwm2mPskKey is missing.": "“Address of the firmware” " +
			"must be a URL; “Key” is missing.",
		"1m is less than silentAfter, which is 30m":       "1m is less than “Silent after”, which is 30m.",
		"command: no such line.":                          "no such line.",
		"The name is taken, and “userName” is no number.": "",
		"name the group, or open /ui/x?dateFrom=1":        "",
		"management/admin may not do that":                "",
	} {
		if got := ReplaceFieldNames(message, map[string]string{"silentAfter": "Silent after"}); got != cmp.Or(want, message) {
			t.Errorf("%s\nbecomes %s", message, got)
		}
	}
}
