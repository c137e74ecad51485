package reports

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/web"
)

// saveAction returns the action of a form with the fields of definitionInputs.
func saveAction(build func(*web.Visit) (web.APIChange, error)) web.FormAction {
	save := web.ChangeAction(build)
	return func(v *web.Visit) (string, error) {
		next, err := save(v)
		if err == nil {
			warnAboutUnit(v)
			return next, nil
		}
		rejected := web.FirstFieldError(web.AsError(err))
		if rejected.Field != "query" {
			return "", err
		}
		field, reason := placeQueryError(web.AsError(err).Wording().Part(rejected.Reason), v.PostForm)
		return "", web.InvalidField(field, "%v", reason)
	}
}

// adviceFor returns the page's words for an error about one parameter of the query, or "" if it has none.
func adviceFor(parameter string, posted url.Values) string {
	isEmpty := strings.TrimSpace(posted.Get(parameter)) == ""
	switch {
	case parameter == "series" && isEmpty:
		return "Choose a series."
	case parameter == "series":
		return "Enter the fragment and the series with a dot between them, such as W.use."
	case parameter == "unit":
		return "Enter the unit of the readings, such as l."
	case parameter == "interval" && isEmpty:
		return "Enter the time between two readings, such as 30m."
	case parameter == "interval" && posted.Get("kind") == "total":
		return "Leave this empty, because each reading is a running total."
	case parameter == "interval":
		return "Enter a length that divides an hour, such as 15m or 1h, or 1d."
	case parameter == "withReadings":
		return "These can be included only for running totals, with rows for each device."
	}
	return ""
}

var wordPattern = regexp.MustCompile(`\w+`)

// placeQueryError returns the field of the form that an error about the report's query belongs to, and its reason. The
// API reports all such errors for the one JSON field that these fields fill.
func placeQueryError(m *platform.Message, posted url.Values) (field string, reason error) {
	for _, mention := range m.Mentions {
		if advice := adviceFor(mention.Field, posted); advice != "" {
			return mention.Field, errors.New(advice)
		}
	}
	more, err := url.ParseQuery(strings.TrimSpace(posted.Get("more")))
	isAboutFilter := strings.Contains(m.Text, "filter") && posted.Get("q") != ""
	switch {
	case len(posted.Get("unit")) > consumption.MaxNameBytes:
		field = "unit"
	case len(posted.Get("series")) > consumption.MaxNameBytes:
		field = "series"
	case isAboutFilter:
		field = "q"
	case err != nil || slices.ContainsFunc(wordPattern.FindAllString(m.Text, -1), more.Has):
		field = "more"
	case strings.Contains(strings.ToLower(m.Text), "severit"):
		field = "severity"
	case posted.Get("q") != "":
		field = "q"
	}
	return cmp.Or(field, "more"), m
}

// warnAboutUnit adds a warning if the devices report the posted series, but only in other units.
func warnAboutUnit(v *web.Visit) {
	series, unit := v.FormText("series"), v.FormText("unit")
	if series == "" || !slices.ContainsFunc([]string{"series", "unit", "q"}, func(name string) bool { return web.IsEdited(v, name) }) {
		return
	}
	var reported consumption.Proposals
	_ = v.Get(consumption.SeriesPath, web.NonEmptyQuery("q", v.FormText("q")), &reported) // after an error, no unit is known
	if warning := unitWarning(&reported, series, unit); warning != "" {
		v.Warnings = append(v.Warnings, warning)
	}
}

func unitWarning(reported *consumption.Proposals, series, unit string) string {
	usual, hasSeries := reported.Find(series, "")
	_, hasUnit := reported.Find(series, unit)
	if !hasSeries || hasUnit {
		return ""
	}
	return fmt.Sprintf("None of the examined devices reports %s in the unit “%s”. The report skips their readings, which have the unit “%s”.",
		series, unit, usual.Unit)
}
