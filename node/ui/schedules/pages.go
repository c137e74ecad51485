package schedules

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/schedules"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	section     = "operations"
	runsPerPage = 30
	timeLayout  = "Mon 2 Jan 2006, 15:04 -07:00"
)

var stateLooks = map[string]web.Look{
	schedules.Active:  {Icon: "s-on", Kind: "ok", Word: "Active"},
	schedules.Paused:  {Icon: "s-held", Kind: "idle", Word: "Paused"},
	schedules.Blocked: {Icon: "s-failed", Kind: "bad", Word: "Blocked"},
}

// scheduleView holds what the pages show of one schedule.
type scheduleView struct {
	schedules.Schedule
	Address string
	Look    web.Look
	Times   string   // empty if only the cron expression says when the schedule runs
	Next    []string // in the schedule's time zone
	Last    string   // the result of the last run
}

func newScheduleView(s *schedules.Schedule) scheduleView {
	shown := scheduleView{
		Schedule: *s, Address: pageOf(s.Name), Times: describeTimes(&s.Definition),
		Look: cmp.Or(stateLooks[s.State], web.Look{Icon: "s-unknown", Kind: "late", Word: s.State}),
	}
	for _, t := range s.NextRuns {
		shown.Next = append(shown.Next, t.Format(timeLayout))
	}
	if s.LastRun != nil {
		shown.Last = shown.resultOf(*s.LastRun)
	}
	return shown
}

// describeDevices says which devices a schedule selects, in the words of the chips in its form.
func describeDevices(v *web.Visit, s *schedules.Schedule) string {
	if s.Group != "" {
		return "Group: " + cmp.Or(s.GroupPath, s.Group)
	}
	return web.DescribeSelection(v, s.Filter)
}

// resultOf summarizes a run. It omits the reason if the page already shows it as the reason for the schedule's state.
func (s *scheduleView) resultOf(run schedules.Run) string {
	if run.Reason == s.Reason {
		run.Reason = ""
	}
	return run.Summary()
}

func pageOf(name string) string { return web.Root + "schedules/" + url.PathEscape(name) }

type listPage struct {
	Sentence string
	Rows     []scheduleView
	CanAdd   bool
}

func showList(v *web.Visit) (web.View, error) {
	list, err := web.GetShortList[schedules.Schedule](v, schedules.Path)
	p := listPage{Sentence: "No commands recur", CanAdd: v.Can(schedules.ChangePermissions)}
	for i := range list {
		p.Rows = append(p.Rows, newScheduleView(&list[i]))
		p.Sentence = words.Count(int64(len(p.Rows)), "schedule")
	}
	return web.View{Template: "schedules", Title: "Schedules", Section: section, Data: p}, err
}

// runView is one row in the table of runs.
type runView struct {
	Number, BulkOperation   int64
	Time, StartedBy, Result string
}

type schedulePage struct {
	scheduleView
	Devices     string
	Reach       preview // counts the devices; empty for an event stream, which must not search the fleet at every change
	Runs        []runView
	IsEditing   bool            // the form has been posted
	Earlier     string          // the address of the page with earlier runs, if there are any
	Save        *definitionForm // this and the next two are nil if the user may not change schedules
	Run, Remove *web.ChangeForm

	RunPlan     *web.ShownPlan
	ResumeToken string // binds the button Resume to the schedule as it is shown; empty if resuming must ask
}

func showSchedule(v *web.Visit) (web.View, error) {
	var s schedules.Schedule
	if err := v.Get(schedules.Address(v.PathValue("schedule")), nil, &s); err != nil {
		return web.View{}, err
	}
	p := schedulePage{scheduleView: newScheduleView(&s), Devices: describeDevices(v, &s), IsEditing: v.PostForm.Has("timeZone")}
	err := p.readRuns(v)
	if err == nil && v.Can(schedules.ChangePermissions) && web.StreamOf(v.Request) == nil { // the forms have no live parts
		p.Save = newDefinitionForm(v, &s.Definition, false)
		p.offerRuns(v)
		p.Remove = web.NewChangeForm(v, "remove", "Remove the schedule", "red")
	}
	if p.Save != nil && v.Method != http.MethodPost {
		p.Reach = p.Save.Preview // the form shows the stored selection
	} else if web.StreamOf(v.Request) == nil && v.Can(access.InventoryRead) {
		p.Reach.addDevices(v, selectionInput(v, &s.Definition).Value, s.IncludeUnknown)
	}
	return web.View{Template: "schedule", Title: "Schedule " + s.Name, Section: section, Data: p}, err
}

// offerRuns prepares the forms that start runs. Their tokens accept only the schedule as it is now, so the API asks again if
// somebody changes it before the user presses a button.
func (p *schedulePage) offerRuns(v *web.Visit) {
	p.RunPlan = web.PreviewPlan(v, http.MethodPost, schedules.RunsAddress(p.Name))
	if p.RunPlan != nil {
		p.Run = web.NewChangeForm(v, "run", "Start a run", "main", p.RunPlan.Input())
	}
	p.ResumeToken = resumeToken(v, &p.Schedule)
}

// readRuns reads the runs before the one that the URL's parameter "before" names, or else the newest ones.
func (p *schedulePage) readRuns(v *web.Visit) error {
	query := url.Values{"pageSize": {strconv.Itoa(runsPerPage)}}
	if before := v.URL.Query().Get("before"); before != "" {
		query.Set("cursor", before)
	}
	var page platform.Page[schedules.Run]
	err := v.Get(schedules.RunsAddress(p.Name), query, &page)
	zone := web.LoadZone(p.TimeZone)
	for _, run := range page.Items {
		p.Runs = append(p.Runs, runView{run.Number, run.BulkOperation, run.Time().In(zone).Format(timeLayout), run.StartedBy, p.resultOf(run)})
	}
	if len(p.Runs) == runsPerPage && p.Runs[runsPerPage-1].Number > 1 {
		p.Earlier = p.Address + "?before=" + strconv.FormatInt(p.Runs[runsPerPage-1].Number, 10)
	}
	return err
}
