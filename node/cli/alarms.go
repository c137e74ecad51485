package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// alarmsCommand holds the flags of `dormouse alarms`.
type alarmsCommand struct {
	dataFilter
	severity, status string
	output, format   string
	all, attributes  bool
}

// openStatuses lists the statuses of an alarm that has not been cleared.
var openStatuses = []string{series.Active.String(), series.Acknowledged.String()}

func init() { register(declareAlarms) }

func declareAlarms(inv *invocation) command {
	a := &alarmsCommand{dataFilter: dataFilter{invocation: inv}}
	filterFlags := func(f *flagSet, statusHelp string) {
		a.filterFlags(f, typesHelp)
		f.StringVar(&a.severity, "severity", "", "select only alarms with these comma-separated `SEVERITIES`: critical, major, minor, warning")
		f.StringVar(&a.status, "status", "", statusHelp)
	}
	changeFlags := func(statusHelp string) func(*flagSet) {
		return func(f *flagSet) {
			a.selected.unknownFlag(f)
			filterFlags(f, statusHelp)
			f.BoolVar(&a.all, "all", false, "select all alarms of the tenant, instead of selecting them by ID or with a filter")
		}
	}
	return command{
		Use: "alarms", Short: "list, export, acknowledge and clear alarms", Topic: cmdtree.Devices, Once: dataFilterOnce, DashedIDs: true,
		Long: `A new alarm has the status active. It becomes acknowledged when a user confirms having seen it, and cleared when its cause
no longer exists. Active and acknowledged alarms are called open. The time of an alarm is the time at which it last occurred.

` + dataFilterHelp + `

  dormouse alarms list --severity critical,major --since 2h
  dormouse alarms export --group North/Harbour --output alarms.xlsx
  dormouse alarms clear --device meter-1 --type c8y_SmokeAlarm`,
		Verbs: []command{
			{Use: "list [DEVICE]", Short: "list the open alarms, newest first", Run: a.list, Flags: func(f *flagSet) {
				filterFlags(f, "list the alarms with these comma-separated `STATUSES` instead of the open alarms: active, acknowledged, cleared")
				a.listFlags(f)
				f.BoolVar(&a.attributes, "with-attributes", false, "add a column with the attributes of each device, such as its address")
			}},
			{Use: "export", Short: "write the open alarms as a CSV file or an Excel workbook", Run: a.export, Flags: func(f *flagSet) {
				filterFlags(f, "export the alarms with these comma-separated `STATUSES` instead of the open alarms: active, acknowledged, cleared")
				a.exportFlags(f)
			}},
			{Use: "acknowledge [ID...]", Short: "acknowledge active alarms, selected by ID or with filter flags",
				Run:   func() error { return a.change(series.Acknowledged, openStatuses[:1]) },
				Flags: changeFlags("select only alarms with this `STATUS`; the only valid value is active")},
			{Use: "clear [ID...]", Short: "clear open alarms, selected by ID or with filter flags",
				Run:   func() error { return a.change(series.Cleared, openStatuses) },
				Flags: changeFlags("select only alarms with this `STATUS`: active or acknowledged")},
		},
	}
}

// parseChoices splits the comma-separated value of a flag, and returns the items in upper case. It
// returns a usage error for an item that is not in known.
func parseChoices(flag, value string, known []string) (chosen []string, err error) {
	for item := range strings.SplitSeq(value, ",") {
		name := strings.ToUpper(strings.TrimSpace(item))
		if !slices.Contains(known, name) {
			return nil, wrong("--%s cannot be %q for this command: the valid "+
				"values are %s", flag, item, strings.ToLower(strings.Join(known, ", ")))
		}
		chosen = append(chosen, name)
	}
	return chosen, nil
}

// alarmQuery converts the command's flags into the query parameters of the alarm API. The argument allowed
// lists the statuses that --status accepts, and the argument usual lists those that are selected without the
// flag.
func (a *alarmsCommand) alarmQuery(allowed, usual []string) (q url.Values, err error) {
	statuses := usual
	var severities []string
	if a.status != "" {
		statuses, err = parseChoices("status", a.status, allowed)
	}
	if err == nil && a.severity != "" {
		severities, err = parseChoices("severity", a.severity, series.Severities)
	}
	if err != nil {
		return nil, err
	}
	if q, err = a.entryQuery(); err != nil {
		return nil, err
	}
	q["status"] = statuses
	q["severity"] = severities
	found, err := a.selected.lookUp(a.invocation)
	if found.group != 0 { // this parameter also covers the members that are not LwM2M devices
		q.Set("group", found.group.String())
		found.group = 0
	}
	found.addTo(q, "source")
	return q, err
}

func (a *alarmsCommand) list() error {
	if err := a.deviceFromArgument(); err != nil {
		return err
	}
	query, err := a.alarmQuery(series.Statuses, openStatuses)
	if err != nil {
		return err
	}
	empty := "No alarms match the filter."
	if a.status == "" {
		empty = "No open alarms match the filter. To list cleared alarms, use --status cleared."
	}
	table := dataList[listedAlarm]{
		path: platform.AlarmsPath, member: platform.AlarmsList, empty: empty,
		header: []string{"ID", "TIME", "SEVERITY", "STATUS", "COUNT", "DEVICE", "TYPE", "TEXT"},
		rows: func(r *listedAlarm) [][]string {
			return [][]string{{r.ID, a.formatTime(r.Time), strings.ToLower(r.Severity), strings.ToLower(r.Status),
				strconv.FormatInt(r.Count, 10), sourceName(r.Source), shown(r.Type), orNone(r.Text)}}
		},
	}
	if a.attributes {
		return a.printWithAttributes(table, query)
	}
	return table.print(&a.dataFilter, query)
}

// change gives a new status (the argument to) to the alarms that the user has selected by ID, by a filter or
// with --all. A filter matches only alarms whose current status is listed in the argument from, so that it
// never reopens a cleared alarm.
func (a *alarmsCommand) change(to series.Status, from []string) error {
	hasIDs := len(a.arguments) > 0
	hasFilter := a.selected.isSet() || a.dataType+a.severity+a.status+a.since+a.until != ""
	switch {
	case !hasIDs && !hasFilter && !a.all:
		return wrong("no alarms are selected: specify alarm IDs, a filter flag such as --device, or --all")
	case hasIDs && hasFilter, a.all && (hasIDs || hasFilter):
		return wrong("alarm IDs, filter flags and --all cannot be combined: select the alarms in only one of these ways")
	case hasIDs:
		return a.changeByID(to)
	}
	query, err := a.alarmQuery(from, from)
	if err != nil {
		return err
	}
	err = a.selected.confirm(a.invocation, query)
	if err != nil {
		return err
	}
	changed, err := a.changeMatching(to, query)
	if changed > 0 || err == nil {
		a.sayChanged(changed, to)
	}
	return err
}

func (a *alarmsCommand) sayChanged(n int64, to series.Status) {
	_ = a.say("%s %s.", human.Count(n, "alarm"), strings.ToLower(to.String()))
}

// changeByID sets the status of the alarms whose IDs are the command's arguments. It changes nothing if
// any argument is not an alarm ID. If the node rejects one change, it continues with the next alarm and
// returns the errors joined.
func (a *alarmsCommand) changeByID(to series.Status) (failed error) {
	for _, id := range a.arguments {
		if _, isID := series.ParseID(id); !isID {
			return wrong("%q is not a valid alarm ID, so no alarm was changed; to select the alarms of a device, use --device", id)
		}
	}
	changed, failed := a.changeEach(to)
	if changed > 0 {
		a.sayChanged(changed, to)
	}
	return failed
}

// alarmsAtOnce is the number of alarms that are changed concurrently, so that they share the server's commits.
const alarmsAtOnce = 32

// changeEach changes the alarms in batches, and returns how many it has changed. The first batch has one alarm, so that
// a wrong password or a missing permission causes only one rejected request.
func (a *alarmsCommand) changeEach(to series.Status) (changed int64, failed error) {
	seen := map[string]bool{}
	rest := slices.DeleteFunc(slices.Clone(a.arguments), func(id string) bool {
		isRepeated := seen[id]
		seen[id] = true
		return isRepeated
	})
	for size := 1; len(rest) > 0; size = min(alarmsAtOnce, len(rest)) {
		isChanged := make([]bool, size)
		errs := make([]error, size)
		var requests sync.WaitGroup
		for i, id := range rest[:size] {
			requests.Go(func() { isChanged[i], errs[i] = a.changeOne(id, to) })
		}
		requests.Wait()
		for i, id := range rest[:size] {
			if isChanged[i] {
				changed++
			} else if errs[i] == nil {
				_ = a.say("Alarm %s is already %s.", id, strings.ToLower(to.String()))
			}
			failed = errors.Join(failed, errs[i])
		}
		if slices.ContainsFunc(errs, isDenial) {
			break // the remaining requests would be rejected too
		}
		rest = rest[size:]
	}
	return changed, failed
}

func isDenial(err error) bool {
	status := statusOf(err)
	return status == http.StatusUnauthorized || status == http.StatusForbidden
}

// changeOne sets the status of an alarm. It returns false and no error if the alarm already has that status.
func (a *alarmsCommand) changeOne(id string, to series.Status) (isChanged bool, err error) {
	path := platform.AlarmsPath + "/" + url.PathEscape(id)
	var alarm platform.AlarmJSON
	err = a.ask(http.MethodGet, path, nil, &alarm)
	if err != nil || alarm.Status == to.String() {
		return false, err
	}
	if alarm.Status == series.Cleared.String() {
		return false, fmt.Errorf("alarm %s is already cleared, so its status was not changed", id)
	}
	err = a.ask(http.MethodPut, path, platform.AlarmChangeJSON{Status: to.String()}, nil)
	return err == nil, err
}

// changeMatching sets the status of all alarms that match the query, and returns their number. A
// request that covers very many alarms can time out, so it is repeated as long as it makes progress.
func (a *alarmsCommand) changeMatching(to series.Status, query url.Values) (changed int64, err error) {
	count := func() (n int64, err error) {
		err = a.ask(http.MethodGet, platform.AlarmsPath+"/count?"+query.Encode(), nil, &n)
		return n, err
	}
	left, err := count()
	if err != nil {
		return changed, err
	}
	for left > 0 {
		n, failed := a.putStatus(to, query)
		if failed == nil {
			return changed + n, nil
		}
		before := left
		left, err = count()
		if err != nil || left >= before {
			return changed, failed
		}
		changed += before - left
	}
	return changed, nil
}

// putStatus sends one bulk update, and returns the number of alarms that it changed.
func (a *alarmsCommand) putStatus(to series.Status, query url.Values) (changed int64, err error) {
	body := strings.NewReader(`{"status":"` + to.String() + `"}`)
	response, err := a.api.client().Send(context.Background(), http.MethodPut, platform.AlarmsPath+"?"+query.Encode(), nil, body)
	if err != nil {
		return 0, a.api.explain(err)
	}
	defer response.Body.Close()
	return strconv.ParseInt(response.Header.Get(api.ChangedAlarmsHeader), 10, 64)
}
