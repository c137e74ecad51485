package fleetview

import (
	"testing"

	"dormouse/node/ui/web"
)

func TestOnlyAmbiguousChoicesShowTheirSeries(t *testing.T) {
	options := []web.Choice{{Value: "c8y_Water.volume"}, {Value: "c8y_Acceleration.x"}, {Value: "c8y_Acceleration.y"}}
	NameSeriesChoices(options)
	for i, want := range []string{"Water volume", "Acceleration (c8y_Acceleration.x)", "Acceleration (c8y_Acceleration.y)"} {
		if options[i].Name != want {
			t.Errorf("%q, want %q", options[i].Name, want)
		}
	}
}
