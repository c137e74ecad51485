package fleetview

import "dormouse/node/ui/web"

// NameSeriesChoices gives each option the title of the series in its Value. Options that would have the same title
// also show the name of their series.
func NameSeriesChoices(options []web.Choice) {
	uses := map[string]int{}
	for i, o := range options {
		options[i].Name = SeriesTitle(o.Value)
		uses[options[i].Name]++
	}
	for i, o := range options {
		if uses[o.Name] > 1 {
			options[i].Name += " (" + o.Value + ")"
		}
	}
}
