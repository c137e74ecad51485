package fleetview

import (
	"net/url"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// LinkedNote is a sentence with optional links to related pages.
type LinkedNote struct {
	Text  string
	Links []web.Choice // Value is the address
}

// GapNotes returns a note for each part of the fleet that a response of the API leaves out.
func GapNotes(g api.Gaps) (notes []LinkedNote) {
	for _, text := range DescribeGaps(g) {
		notes = append(notes, LinkedNote{Text: text})
	}
	return notes
}

// ChartNotes says what a chart leaves out: shards that do not respond, and other units.
func ChartNotes(c *fleetseries.Chart, q url.Values) []LinkedNote {
	notes := GapNotes(c.Gaps)
	for _, other := range c.OtherUnits {
		n := int64(other.Sensors)
		unit := "in " + words.Unit(other.Unit)
		if other.Unit == fleetseries.NoUnit {
			unit = "without a unit"
		}
		notes = append(notes, LinkedNote{
			Text: words.Count(n, "sensor") + human.OneOrMany(n, " measures ", " measure ") + unit +
				human.OneOrMany(n, " and is", " and are") + " not shown, because a chart never mixes units.",
			Links: []web.Choice{{Name: "Show values " + unit, Value: web.DataURL(q, "unit", other.Unit)}},
		})
	}
	return notes
}
