package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/service/schedules"
)

// schedulesCommand holds the flags of `dormouse schedules`.
type schedulesCommand struct {
	*invocation
	change schedules.Change // the request body, which the flags fill in
	paused bool
	limit  int

	selected selection
}

// shownRuns is the number of runs that `dormouse schedules show` lists.
const shownRuns = 5

func init() { register(declareSchedules) }

func declareSchedules(inv *invocation) command {
	s := &schedulesCommand{invocation: inv}
	return command{
		Use: "schedules", Short: "send a command to many devices at recurring times", Topic: cmdtree.Operations, DashedWords: true,
		Long: `A schedule starts a bulk operation at the times of a cron expression. Each run selects its devices afresh, and first
cancels the waiting commands of the previous run. See docs/schedules.md for details.

  dormouse schedules add battery --group North --cron '30 2 * * *' --time-zone Europe/Berlin 'read /3/0/9'`,
		Verbs: []command{
			{Use: "list", Short: "list the schedules with their next and last runs", Run: s.list},
			{Use: "add NAME COMMAND...", Short: "add a schedule, which runs with your rights", Run: s.add, Flags: func(f *flagSet) {
				s.declareDefinitionFlags(f)
				f.BoolVar(&s.paused, "paused", false, "start no run until the schedule is resumed")
			}},
			{Use: "show NAME", Short: "show a schedule with its next runs and the results of its last ones", Run: s.show},
			{Use: "runs NAME", Short: "list the runs of a schedule, newest first", Run: func() error { return s.listRuns(s.limit) },
				Flags: func(f *flagSet) {
					f.IntVar(&s.limit, "limit", 30, "list at most this `NUMBER` of runs")
					s.jsonFlag(f)
				}},
			{Use: "change NAME [COMMAND...]", Short: "change a schedule, which then runs with your rights; omitted flags keep their values",
				Run: s.save, Flags: s.declareDefinitionFlags},
			{Use: "run NAME", Short: "start a run now, and print the ID of its bulk operation", Run: s.runNow, Flags: s.yesFlag},
			{Use: "pause NAME", Short: "start no further runs until the schedule is resumed",
				Run: func() error { return s.send(http.MethodPut, s.path(), schedules.Change{Paused: new(true)}, "paused") }},
			{Use: "resume NAME", Short: "resume a paused schedule; no run that was due earlier starts", Flags: s.yesFlag,
				Run: func() error { return s.send(http.MethodPut, s.path(), schedules.Change{Paused: new(false)}, "resumed") }},
			{Use: "remove NAME", Short: "remove a schedule, and cancel its waiting commands",
				Run: func() error { return s.deleteAndSay(s.path(), "The schedule %s is removed.", shown(s.name())) }},
		},
	}
}

func (s *schedulesCommand) declareDefinitionFlags(f *flagSet) {
	text := func(field **string, name, usage string) {
		f.Func(name, usage, setOnce(func(value string) error {
			*field = &value
			return nil
		}))
	}
	c := &s.change
	s.selected.commandFlags(f)
	f.BoolFunc("include-unknown", includeUnknownHelp, setOnce(func(value string) error {
		isSet, err := strconv.ParseBool(value)
		c.IncludeUnknown = &isSet
		return err
	}))
	text(&c.Cron, "cron", "run at the times of this cron `EXPRESSION`, such as '30 2 * * *' for 02:30 on every day")
	text(&c.TimeZone, "time-zone", "the time `ZONE` of the cron expression, such as Europe/Berlin; the default is UTC")
	text(&c.MaxDelay, "max-delay", "let a run start at most this `DURATION` late; the default is 1h")
	text(&c.ExpiresAfter, "expires-after", "let the commands expire this `DURATION` after the start of their run; "+
		"by default, and with '', they expire when the next run is due")
	text(&c.Spacing, "spacing", "wait for this `DURATION` between one device and the next, such as 500ms; the default is 1ms")
	s.yesFlag(f)
}

func (s *schedulesCommand) name() string { return s.arguments[0] }

func (s *schedulesCommand) path() string { return schedules.Address(s.name()) }

// completeChange adds the selection and the command to the request.
func (s *schedulesCommand) completeChange() error {
	c := &s.change
	found, err := s.selected.lookUp(s.invocation)
	switch {
	case err != nil:
		return err
	case s.selected.isOnlyGroup():
		c.Group = new(found.group.String())
	case s.selected.isSet():
		c.Filter = new(found.text())
	}
	if len(s.arguments) > 1 {
		text, err := s.operationText(s.arguments[1:])
		if err != nil {
			return err
		}
		c.Command = &text
	}
	return nil
}

func (s *schedulesCommand) add() error {
	switch {
	case s.change.Cron == nil:
		return wrong("--cron is required, for example --cron '30 2 * * *'")
	case !s.selected.isSet():
		return errNoSelection
	}
	if err := s.completeChange(); err != nil {
		return err
	}
	s.change.Name = s.name()
	s.change.Paused = &s.paused
	return s.send(http.MethodPost, schedules.Path, s.change, "added")
}

func (s *schedulesCommand) save() error {
	if err := s.completeChange(); err != nil {
		return err
	}
	return s.send(http.MethodPut, s.path(), s.change, "saved")
}

// send makes a change, and prints a confirmation with the argument outcome.
func (s *schedulesCommand) send(method, path string, c schedules.Change, outcome string) error {
	commands, err := s.commandsToAnnounce(&c)
	if err == nil {
		err = s.announce(commands, "The schedule will be "+outcome, method, path, c)
	}
	if err != nil {
		return err
	}
	var saved schedules.Schedule
	if err := s.ask(method, path, c, &saved); err != nil {
		return err
	}
	s.printWarnings(saved.Warnings)
	switch {
	case saved.State == schedules.Blocked:
		return s.say("The schedule %s is %s, but it starts no runs. %s", shown(s.name()), outcome, printable(saved.Reason))
	case len(saved.NextRuns) > 0:
		return s.say("The schedule %s is %s. Its next run is due at %s.", shown(s.name()), outcome, runTime(saved.NextRuns[0]))
	}
	return s.say("The schedule %s is %s.", shown(s.name()), outcome)
}

func (s *schedulesCommand) runNow() error {
	commands, err := s.storedCommands()
	if err == nil {
		err = s.announce(commands, pendingForSelection, http.MethodPost, schedules.RunsAddress(s.name()), nil)
	}
	if err != nil {
		return err
	}
	var run schedules.Run
	if err := s.ask(http.MethodPost, schedules.RunsAddress(s.name()), nil, &run); err != nil {
		return err
	}
	_, err = fmt.Fprintln(s.Out, run.BulkOperation)
	return cmp.Or(err, s.say("Run %d has started. To see its progress, run: %s", run.Number, s.hint("bulk show", run.BulkOperation)))
}

// commandsToAnnounce returns the commands that a change sets, resumes or sends to other devices. Otherwise it returns "".
func (s *schedulesCommand) commandsToAnnounce(c *schedules.Change) (string, error) {
	resumes := c.Paused != nil && !*c.Paused
	switch {
	case c.Command != nil:
		return *c.Command, nil
	case resumes || c.Filter != nil || c.Group != nil || c.IncludeUnknown != nil:
		return s.storedCommands()
	}
	return "", nil
}

func (s *schedulesCommand) storedCommands() (string, error) {
	var current schedules.Schedule
	err := s.ask(http.MethodGet, s.path(), nil, &current)
	if statusOf(err) == http.StatusForbidden { // changing or running a schedule does not need the permission to read it
		return "", nil
	}
	return current.Command, err
}

// runTime formats a time with its offset, because the zone of a schedule need not be the user's.
func runTime(t time.Time) string { return t.Format("2006-01-02 15:04 -07:00") }

func (s *schedulesCommand) list() error {
	const head = "NAME\tCRON\tTIME ZONE\tSTATE\tNEXT RUN\tLAST RUN"
	return printTable(s.invocation, schedules.Path, "schedules", head, all, func(one schedules.Schedule) []string {
		var next, last string
		if len(one.NextRuns) > 0 {
			next = runTime(one.NextRuns[0])
		}
		if one.LastRun != nil {
			last = printable(one.LastRun.Summary())
		}
		return []string{shown(one.Name), printable(one.Cron), printable(one.TimeZone), one.State, orNone(next), orNone(last)}
	})
}

func (s *schedulesCommand) show() error {
	if s.json {
		return s.printJSON(s.api.do(http.MethodGet, s.path(), nil))
	}
	var one schedules.Schedule
	if err := s.ask(http.MethodGet, s.path(), nil, &one); err != nil {
		return err
	}
	s.printWarnings(one.Warnings)
	var next []string
	for _, t := range one.NextRuns {
		next = append(next, runTime(t))
	}
	err := s.printFacts([][]string{
		{"name", one.Name}, {"command", strings.ReplaceAll(one.Command, "\n", "; ")}, {"group", cmp.Or(one.GroupPath, one.Group)}, {"filter", one.Filter},
		includeUnknownFact(one.IncludeUnknown), {"cron", one.Cron}, {"time zone", one.TimeZone}, {"max delay", one.MaxDelay},
		{"expires after", cmp.Or(one.ExpiresAfter, "the time until the next run")}, {"spacing", one.Spacing},
		{"editor", one.Editor}, {"state", one.State}, {"reason", one.Reason}, {"next runs", strings.Join(next, ", ")},
	})
	if err != nil || one.LastRun == nil {
		return err
	}
	_, err = fmt.Fprintln(s.Out)
	return cmp.Or(err, s.listRuns(shownRuns))
}

func (s *schedulesCommand) listRuns(limit int) error {
	if limit < 1 {
		return wrong("--limit must be at least 1")
	}
	const head = "RUN\tTIME\tSTARTED BY\tBULK OPERATION\tRESULT"
	return printTable(s.invocation, schedules.RunsAddress(s.name()), "runs", head, limit, func(run schedules.Run) []string {
		var bulk string
		if run.BulkOperation != 0 {
			bulk = strconv.FormatInt(run.BulkOperation, 10)
		}
		return []string{
			strconv.FormatInt(run.Number, 10), runTime(run.Time().Local()), orNone(printable(run.StartedBy)), orNone(bulk), printable(run.Summary()),
		}
	})
}
