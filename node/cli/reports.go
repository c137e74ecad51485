package cli

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/service/dataout/mail"
)

// reportsCommand holds the flags of `dormouse reports`.
type reportsCommand struct {
	*invocation
	definition mail.ReportDefinition
	period     string
	selected   selection
}

func init() { register(declareReports) }

func declareReports(inv *invocation) command {
	r := &reportsCommand{invocation: inv}
	return command{
		Use: "reports", Short: "send consumption and alarms by email on a schedule", Topic: cmdtree.Devices,
		Long: `A report is an email with the consumption or the alarms of one day or month, attached as a CSV or Excel file.
The nodes must have been started with a mail server. See docs/mail.md for details.

  dormouse reports add north --type consumption --query 'q=group:North&series=W.use&unit=l&kind=total' \
    --after 30h --time-zone Europe/Berlin --to ops@example.com
  dormouse reports add severe --type alarms --query severity=CRITICAL,MAJOR --every day --to ops@example.com`,
		Verbs: []command{
			{Use: "list", Short: "list the reports with their last and next periods", Run: r.list},
			{Use: "add NAME", Short: "add a report; the latest period that is due is sent soon afterwards",
				Run: r.add, Flags: r.declareDefinitionFlags},
			{Use: "show NAME", Short: "show a report and the state of its delivery", Run: r.show},
			{Use: "change NAME", Short: "change a report; omitted flags keep their values",
				Run: r.change, Flags: r.declareDefinitionFlags},
			{Use: "send NAME", Short: "send a report now, in addition to its schedule", Run: r.send, Flags: func(f *flagSet) {
				f.StringVar(&r.period, "period", "", "send this `PERIOD`, such as 2026-10 or 2026-10-25, "+
					"instead of the latest period that is due")
			}},
			{Use: "pause NAME", Short: "stop sending a report until it is resumed",
				Run: func() error { return r.update(mail.ReportChange{Paused: new(true)}, "paused") }},
			{Use: "resume NAME", Short: "resume a paused report, beginning with the latest period that is due",
				Run: func() error { return r.update(mail.ReportChange{Paused: new(false)}, "resumed") }},
			{Use: "remove NAME", Short: "remove a report", Run: r.remove},
		},
	}
}

func (r *reportsCommand) declareDefinitionFlags(f *flagSet) {
	d := &r.definition
	r.selected.commandFlags(f)
	f.StringVar(&d.Type, "type", "", "the `TYPE` of the report: consumption or alarms")
	f.StringVar(&d.Query, "query", "", "the parameters of the export as a `QUERY` string, such as "+
		"'q=group:North&series=W.use&unit=l&kind=total' or severity=CRITICAL")
	f.StringVar(&d.Every, "every", "", "the `PERIOD` that one email covers: day or month (the default)")
	f.StringVar(&d.After, "after", "", "send the email this `DURATION` after the end of the period, "+
		"such as 30h or 2d; the default is 1h")
	f.StringVar(&d.TimeZone, "time-zone", "", "the time `ZONE` in which days and months begin, "+
		"such as Europe/Berlin; the default is UTC")
	f.StringVar(&d.Format, "format", "", "the `FORMAT` of the attached file: csv or xlsx (the default)")
	f.BoolVar(&d.IncludeUnknown, "include-unknown", false, includeUnknownHelp)
	f.StringSliceVar(&d.To, "to", nil, "the comma-separated email `ADDRESSES` of the recipients")
}

func (r *reportsCommand) name() string { return r.arguments[0] }

func (r *reportsCommand) path() string { return mail.ReportsPath + "/" + url.PathEscape(r.name()) }

// readChange returns a request with the fields whose flags were given, and reports whether there are any.
func (r *reportsCommand) readChange() (c mail.ReportChange, given bool) {
	ifGiven := func(flag string, value *string) *string {
		if !r.flags.Changed(flag) {
			return nil
		}
		given = true
		return value
	}
	d := &r.definition
	c = mail.ReportChange{
		Type: ifGiven("type", &d.Type), Query: ifGiven("query", &d.Query), Every: ifGiven("every", &d.Every),
		After: ifGiven("after", &d.After), TimeZone: ifGiven("time-zone", &d.TimeZone),
		Format: ifGiven("format", &d.Format), To: d.To,
	}
	if r.flags.Changed("include-unknown") {
		c.IncludeUnknown = &d.IncludeUnknown
	}
	return c, given || len(d.To) > 0 || c.IncludeUnknown != nil
}

// addSelection puts the selected devices into the query of a change, in place of the devices that the query selects.
func (r *reportsCommand) addSelection(c *mail.ReportChange, query string) error {
	found, err := r.selected.lookUp(r.invocation)
	if err != nil || !r.selected.isSet() {
		return err
	}
	pairs := []string{"q=" + mail.EscapeValue(found.text())}
	for pair := range strings.SplitSeq(query, "&") {
		name, _, _ := strings.Cut(pair, "=")
		selects := slices.Contains([]string{"q", "group", "source"}, name)
		if selects && c.Query != nil {
			return wrong("--query must not have the parameter %s if you select the devices with --device, --group or --filter", name)
		}
		if !selects && pair != "" {
			pairs = append(pairs, pair)
		}
	}
	c.Query = new(strings.Join(pairs, "&"))
	return nil
}

func (r *reportsCommand) add() error {
	c, _ := r.readChange()
	switch {
	case c.Type == nil:
		return wrong("--type is required: specify consumption or alarms")
	case len(c.To) == 0:
		return wrong("--to is required, for example --to ops@example.com")
	}
	err := r.addSelection(&c, r.definition.Query)
	if err != nil {
		return err
	}
	c.Name = r.name()
	var made mail.Report
	if err := r.api.client().Do(context.Background(), http.MethodPost, mail.ReportsPath, c, &made); err != nil {
		return r.api.explain(err)
	}
	r.printWarnings(made.Warnings)
	return r.say("The report %s is added. Its first email is sent now, for %s.", shown(r.name()), printable(made.NextPeriod))
}

func (r *reportsCommand) change() error {
	c, given := r.readChange()
	if !given && !r.selected.isSet() {
		return wrong("no change was specified: pass at least one flag")
	}
	before := mail.Report{}
	before.Query = r.definition.Query
	var err error
	if r.selected.isSet() && c.Query == nil {
		err = r.ask(http.MethodGet, r.path(), nil, &before)
	}
	if err == nil {
		err = r.addSelection(&c, before.Query)
	}
	if err != nil {
		return err
	}
	return r.update(c, "changed")
}

// update sends a change, and prints a confirmation that ends with the argument outcome.
func (r *reportsCommand) update(c mail.ReportChange, outcome string) error {
	var changed mail.Report
	if err := r.api.client().Do(context.Background(), http.MethodPut, r.path(), c, &changed); err != nil {
		return r.api.explain(err)
	}
	r.printWarnings(changed.Warnings)
	return r.say("The report %s is %s.", shown(r.name()), outcome)
}

func (r *reportsCommand) remove() error {
	return r.deleteAndSay(r.path(), "The report %s is removed.", shown(r.name()))
}

func (r *reportsCommand) list() error {
	const head = "NAME\tTYPE\tEVERY\tSTATE\tLAST\tNEXT\tTO\tLAST ERROR"
	return printTable(r.invocation, mail.ReportsPath, "reports", head, all, func(one mail.Report) []string {
		return []string{
			shown(one.Name), one.Type, one.Every, one.State, orNone(one.LastPeriod), orNone(one.NextPeriod),
			strings.Join(one.To, ","), orNone(printable(cmp.Or(one.LastError, new(mail.ReportProblem)).Message)),
		}
	})
}

func (r *reportsCommand) show() error {
	if r.json {
		return r.printJSON(r.api.do(http.MethodGet, r.path(), nil))
	}
	var one mail.Report
	if err := r.api.client().Get(context.Background(), r.path(), nil, &one); err != nil {
		return r.api.explain(err)
	}
	withTime := func(period, words string, t time.Time) string {
		if t.IsZero() {
			return period
		}
		return period + words + t.Local().Format(time.DateTime)
	}
	var lastError string
	if e := one.LastError; e != nil {
		lastError = e.Time.Local().Format(time.DateTime) + ": " + e.Message
	}
	return r.printFacts([][]string{
		{"name", one.Name}, {"type", one.Type}, {"query", one.Query}, {"every", one.Every}, {"after", one.After},
		{"time zone", one.TimeZone}, {"format", one.Format}, {"to", strings.Join(one.To, ", ")},
		includeUnknownFact(one.IncludeUnknown), {"state", one.State}, {"paused because", one.PauseReason},
		{"last period", withTime(one.LastPeriod, ", sent at ", one.LastSent)},
		{"next period", withTime(one.NextPeriod, ", due at ", one.NextTime)}, {"last error", lastError},
	})
}

func (r *reportsCommand) send() error {
	var sent mail.ReportSent
	request := mail.SendRequest{Period: r.period}
	err := r.api.withoutTimeout().client().Do(context.Background(), http.MethodPost, r.path()+"/send", request, &sent)
	if err != nil {
		return r.api.explain(err)
	}
	if sent.Warning != "" {
		_ = r.say("Warning: %s.", printable(sent.Warning))
	}
	var link string
	if !sent.Attached {
		link = ", with a link instead of the file"
	}
	return r.say("The report %s for %s was sent%s.", shown(r.name()), printable(sent.Period), link)
}
