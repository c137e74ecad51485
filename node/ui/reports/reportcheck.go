package reports

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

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
		field, reason := placeQueryError(rejected.Reason, v.PostForm)
		return "", web.InvalidField(field, "%s", reason)
	}
}

// queryErrors holds the field and the page's words for the API's errors about a query, by their beginning.
var queryErrors = []struct{ beginning, field, reason string }{
	{"The parameter series is required", "series", "Choose a series."},
	{"series=", "series", "Enter the fragment and the series with a dot between them, such as W.use."},
	{"The parameter unit is required", "unit", "Enter the unit of the readings, such as l."},
	{"kind=interval requires", "interval", "Enter the time between two readings, such as 30m."},
	{"interval=", "interval", "Enter a length that divides an hour, such as 15m or 1h, or 1d."},
	{"The parameter interval applies", "interval", "Leave this empty, because each reading is a running total."},
	{"The parameter withReadings applies", "withReadings", "These can be included only for running totals, with rows for each device."},
}

var wordPattern = regexp.MustCompile(`\w+`)

// placeQueryError returns the field of the form that an error about the report's query belongs to, and its reason. The
// API reports all such errors for the one JSON field that these fields fill.
func placeQueryError(message string, posted url.Values) (field, reason string) {
	for _, e := range queryErrors {
		if strings.HasPrefix(message, e.beginning) {
			return e.field, e.reason
		}
	}
	more, err := url.ParseQuery(strings.TrimSpace(posted.Get("more")))
	isAboutFilter := strings.Contains(message, "filter") && posted.Get("q") != ""
	switch {
	case strings.HasPrefix(message, "The name of a series or unit") && len(posted.Get("unit")) > consumption.MaxNameBytes:
		field = "unit"
	case strings.HasPrefix(message, "The name of a series or unit"):
		field = "series"
	case isAboutFilter:
		field = "q"
	case err != nil || slices.ContainsFunc(wordPattern.FindAllString(message, -1), more.Has):
		field = "more"
	case strings.Contains(strings.ToLower(message), "severit"):
		field = "severity"
	case posted.Get("q") != "":
		field = "q"
	}
	return cmp.Or(field, "more"), message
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
