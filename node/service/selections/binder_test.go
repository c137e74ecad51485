package selections_test

import (
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/service/selections"
	"dormouse/node/service/selections/selectionstest"
)

func TestBoundDevicesAreShownByTheirEndpointNames(t *testing.T) {
	names := selectionstest.WithGroups(nil).Declare(selections.Use{}).In(t.Context(), "")
	for text, want := range map[string]string{
		"pump-1  -state:lost": "endpoint:pump-1  -state:lost",
		"pump-1,valve":        "pump-1,valve",
		"pump-1*":             "pump-1*",
		"valve -pump-1":       "valve -pump-1",
	} {
		got := names.Show(search.Selection{Text: text, Mode: search.Act, Devices: map[string]bool{"pump-1": true, "valve": false}})
		if got != want {
			t.Errorf("%s is shown as %s, want %s", text, got, want)
		}
	}
}
