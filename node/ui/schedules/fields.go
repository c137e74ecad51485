package schedules

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/schedules"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// definitionForm is the form that adds or changes a schedule. Its lists "what" and "period" end with a choice whose value is
// empty, and which means that the user types the commands or the cron expression.
type definitionForm struct {
	IsNew   bool
	Fields  map[string]web.Input // by name
	More    web.FieldFold
	Preview preview
}

// preview says what the form's schedule would do.
type preview struct {
	Devices     string
	DevicesPage string
	Next        []string
	Fault       string // why there are no next runs
}

// The durations that the lists offer.
var (
	usualDelays   = []string{"5m", "15m", "1h", "4h", "12h", "24h"}
	usualExpiries = []string{"15m", "1h", "4h", "12h", "24h", "72h"}
	usualSpacings = []string{"10ms", "100ms", "500ms", "1s", "10s", "1m"}
)

// newDefinitionForm returns the form for d, or with the user's input if it has just been posted.
func newDefinitionForm(v *web.Visit, d *schedules.Definition, isNew bool) *definitionForm {
	r, isRecurrence := schedules.RecurrenceOf(d.Cron)
	if !isRecurrence {
		r = schedules.Recurrence{Hour: 2, Minute: 30}
	}
	dayOf := func(period string) string {
		if r.Period == period {
			return r.Day
		}
		return "1"
	}
	f := &definitionForm{IsNew: isNew, Fields: map[string]web.Input{}, More: web.FieldFold{Name: "More options"}}
	isPosted := slices.Contains([]string{"save", "preview"}, v.PostForm.Get("do"))
	current := func(name, stored string) string {
		if isPosted {
			return v.PostForm.Get(name)
		}
		return stored
	}
	commands := commandOptions(v)
	what := ""
	if hasOption(commands, d.Command) {
		what = d.Command
	}
	for _, in := range []web.Input{
		{Name: "name", Label: "Name", Placeholder: "Such as nightly-read", Hint: "Letters, digits, dots, hyphens and underscores."},
		{Name: "what", Label: "Command", Value: what, Options: withOption(commands, current("what", "")), Together: "commands"},
		{Name: "text", Field: "command", Label: "Commands", Type: "textarea", Value: d.Command, Together: "commands", Hint: "One on each line, such as read /3/0/9."},
		selectionInput(v, d),
		{Name: "period", Label: "Repeat", Value: r.Period, Together: "times", Options: []web.InputOption{
			{Value: schedules.Daily, Label: "Every day"}, {Value: schedules.Weekly, Label: "Every week"},
			{Value: schedules.Monthly, Label: "Every month"}, {Label: "By a cron expression"},
		}},
		{Name: "weekday", Label: "Day of the week", Value: dayOf(schedules.Weekly), Together: "times", Options: weekdayOptions()},
		{Name: "day", Label: "Day of the month", Value: dayOf(schedules.Monthly), Together: "times", Options: dayOptions()},
		{Name: "clock", Label: "At", Type: "time", Value: r.Clock(), Together: "times"},
		{Name: "cron", Label: "Cron expression", Value: d.Cron, Together: "times",
			Hint: "Minute, hour, day of the month, month and day of the week. 0 */6 * * * means every six hours."},
		{Name: "timeZone", Label: "Time zone", Value: d.TimeZone, Options: web.ZoneOptions(v, current("timeZone", d.TimeZone))},
	} {
		in.Value = current(in.Name, in.Value)
		f.Fields[in.Name] = in
	}
	duration := func(name, label, stored, whenEmpty string, usual []string) web.Input {
		return web.Input{Name: name, Label: label, Value: current(name, stored), Options: durationOptions(whenEmpty, usual, stored, current(name, ""))}
	}
	includesUnknown := isPosted && fleetview.IncludesUnknown(v) || !isPosted && d.IncludeUnknown
	f.More.Fields = []web.Input{
		duration("expiresAfter", "Commands expire after", d.ExpiresAfter, "The time until the next run", usualExpiries),
		duration("maxDelay", "After an outage, a run may start late by", d.MaxDelay, "", usualDelays),
		duration("spacing", "Delay between devices", d.Spacing, "As short as possible", usualSpacings),
		fleetview.IncludeUnknownField(includesUnknown),
	}
	f.More.Open = includesUnknown || cmp.Or(current("expiresAfter", d.ExpiresAfter), current("spacing", d.Spacing)) != "" ||
		current("maxDelay", d.MaxDelay) != defaultDelay
	if isPosted {
		f.Preview = postedPreview(v)
		return f
	}
	f.Preview.addRuns(v, d, nil)
	f.Preview.addDevices(v, f.Fields["filter"].Value, includesUnknown)
	return f
}

func postedPreview(v *web.Visit) (p preview) {
	cron, err := postedCron(v)
	p.addRuns(v, &schedules.Definition{Cron: cron, TimeZone: v.FormText("timeZone")}, err)
	p.addDevices(v, v.FormText("filter"), fleetview.IncludesUnknown(v))
	return p
}

// withLivePreview sends only the preview, instead of the whole page, when a script asks for it while the user types.
func withLivePreview(show func(*web.Visit) (web.View, error)) func(*web.Visit) (web.View, error) {
	return func(v *web.Visit) (web.View, error) {
		if v.PostForm.Get("do") != "preview" || v.Header.Get("HX-Request") == "" {
			return show(v)
		}
		return web.View{Template: "only-schedule-preview", Data: postedPreview(v)}, v.User.Must(schedules.ChangePermissions)
	}
}

const defaultDelay = "1h"

func hasOption(options []web.InputOption, value string) bool {
	return slices.ContainsFunc(options, func(o web.InputOption) bool { return o.Value == value })
}

// withOption makes sure that a list has the chosen value.
func withOption(options []web.InputOption, chosen string) []web.InputOption {
	if hasOption(options, chosen) {
		return options
	}
	return slices.Insert(options, 0, web.InputOption{Value: chosen, Label: chosen})
}

// commandOptions returns the usual reads: those of the objects whose values the tenant records, and those that any device has.
func commandOptions(v *web.Visit) (options []web.InputOption) {
	offer := func(path, what string) {
		if !hasOption(options, "read "+path) {
			options = append(options, web.InputOption{Value: "read " + path, Label: "Read " + what + " (" + path + ")"})
		}
	}
	offer("/3/0/9", "the battery level")
	offer("/3/0", "the device's information")
	offer("/4/0", "the signal and the network")
	query := web.NonEmptyQuery("pageSize", "2000")
	types, _, _ := web.GetListPage[devicetype.SummaryJSON](v, api.ProtocolsPath, "deviceProtocols", query) // a user may not be allowed to see them
	for _, t := range types {
		if t.MappedCount > 0 && !hasOption(options, fmt.Sprintf("read /%d/0", t.Object)) {
			offer(fmt.Sprint("/", t.Object), "the values of "+t.Name)
		}
	}
	return append(options, web.InputOption{Label: "Other commands"})
}

func weekdayOptions() (options []web.InputOption) {
	for i := range 7 {
		day := time.Weekday((i + 1) % 7)
		options = append(options, web.InputOption{Value: strconv.Itoa(int(day)), Label: day.String()})
	}
	return append(options, web.InputOption{Value: schedules.WorkingDays, Label: "Monday to Friday"})
}

func dayOptions() (options []web.InputOption) {
	for day := 1; day <= schedules.LastCommonDay; day++ {
		options = append(options, web.InputOption{Value: strconv.Itoa(day), Label: words.Ordinal(day)})
	}
	return options
}

// durationOptions returns a list of durations. A stored one takes the place of an equal usual one, so that it keeps its spelling.
func durationOptions(whenEmpty string, usual []string, stored ...string) (options []web.InputOption) {
	length := func(text string) time.Duration {
		d, _ := human.ParseDuration(text) // the API reports a text that is no duration
		return d
	}
	all := slices.DeleteFunc(slices.Concat(stored, usual), func(text string) bool { return text == "" })
	slices.SortStableFunc(all, func(a, b string) int { return cmp.Compare(length(a), length(b)) })
	if whenEmpty != "" {
		options = append(options, web.InputOption{Label: whenEmpty})
	}
	for _, text := range slices.CompactFunc(all, func(a, b string) bool { return length(a) == length(b) }) {
		options = append(options, web.InputOption{Value: text, Label: human.ExactDuration(length(text))})
	}
	return options
}

// postedCron returns the cron expression of the posted form. If the chosen times mean the same as the expression that the form
// holds, which is the stored one unless the user has changed it, that expression stays as it is written.
func postedCron(v *web.Visit) (string, error) {
	written := v.FormText("cron")
	chosen := schedules.Recurrence{Period: v.FormText("period")}
	switch chosen.Period {
	case schedules.Daily:
	case schedules.Weekly:
		chosen.Day = v.FormText("weekday")
	case schedules.Monthly:
		chosen.Day = v.FormText("day")
	default:
		return written, nil
	}
	clock, err := time.Parse("15:04", v.FormText("clock"))
	if err != nil {
		return "", web.InvalidField("clock", "Enter a time of day, such as 02:30.")
	}
	chosen.Hour, chosen.Minute = clock.Hour(), clock.Minute()
	meant, _ := schedules.RecurrenceOf(written)
	if meant == chosen {
		return written, nil
	}
	return chosen.Cron(), nil
}

// addRuns adds the next runs of d, unless its times could not be read from the form.
func (p *preview) addRuns(v *web.Visit, d *schedules.Definition, err error) {
	var runs []time.Time
	if err == nil {
		runs, err = d.RunsAfter(v.Clock.Now)
	}
	if err != nil {
		rejected := web.FirstFieldError(web.AsError(err))
		p.Fault = words.Capitalize(strings.TrimSuffix(rejected.Reason, ".")) + "."
	}
	for _, t := range runs {
		p.Next = append(p.Next, t.Format(timeLayout))
	}
}

// describeTimes says when a schedule runs, or returns "" if only its cron expression does.
func describeTimes(d *schedules.Definition) string {
	r, isRecurrence := schedules.RecurrenceOf(d.Cron)
	if !isRecurrence {
		return ""
	}
	return words.Capitalize(r.String())
}
