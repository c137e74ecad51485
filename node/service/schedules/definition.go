package schedules

import (
	"cmp"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
)

const (
	maxSchedules = 50       // of one tenant; this leaves room among its 100 unfinished bulk operations
	maxCommand   = 16 << 10 // bytes
	maxCron      = 500      // bytes
)

// ChangePermissions are those that a user needs to change or run any schedule. They are those of a bulk operation.
const ChangePermissions = access.InventoryRead | access.OperationCreate

// record is the stored definition of a schedule.
type record struct {
	ID int64 `json:"id,string"` // random, so that a new schedule does not inherit the runs of a removed one
	Definition
	Selections  search.Selections `json:"selections,omitempty"`
	Groups      []savedGroup      `json:"groups,omitempty"` // only until the schedule has Selections
	Editor      editor            `json:"editor"`
	PauseReason string            `json:"pauseReason,omitempty"`
	// Since is when the schedule was created, resumed, or given other times. No run that was due earlier starts.
	Since   time.Time   `json:"since"`
	Restore restoreMark `json:"restore,omitzero"`
}

// editor identifies the user with whose rights a schedule runs.
type editor struct {
	Home    string    `json:"home"`
	User    string    `json:"user"`
	Created time.Time `json:"created"` // tells the user from a later one with the same name
}

func (e editor) String() string { return e.Home + "/" + e.User }

// restoreMark describes the latest restore that has paused a schedule.
type restoreMark struct {
	Number int       `json:"number"`
	Since  time.Time `json:"since"` // the record's Since in the backup
}

const pausedByRestore = "The server was restored from a backup."

func (r *record) pauseAfterRestore() bool {
	if r.isPaused() {
		return false
	}
	r.PauseReason = pausedByRestore
	r.Restore = restoreMark{r.Restore.Number + 1, r.Since}
	return true
}

func (r *record) isPaused() bool { return r.PauseReason != "" }

func (r *record) auditView() any {
	return struct {
		Definition
		Editor string `json:"editor"`
		Paused bool   `json:"paused"`
	}{r.Definition, r.Editor.String(), r.isPaused()}
}

// onlyPauses reports whether the request pauses or resumes a schedule, and has no field of its definition.
func (c *Change) onlyPauses() bool {
	return c.Paused != nil && c.IncludeUnknown == nil &&
		cmp.Or(c.Command, c.Group, c.Filter, c.Cron, c.TimeZone, c.MaxDelay, c.ExpiresAfter, c.Spacing) == nil
}

// apply writes the fields of a request to the record, and fills in the defaults.
func (r *record) apply(c *Change, actor string, now time.Time) {
	before := *r
	if c.Group != nil && *c.Group != "" {
		r.Filter = ""
	}
	if c.Filter != nil && *c.Filter != "" {
		r.Group = ""
	}
	for stored, wanted := range map[*string]*string{
		&r.Command: c.Command, &r.Group: c.Group, &r.Filter: c.Filter, &r.Cron: c.Cron, &r.TimeZone: c.TimeZone,
		&r.MaxDelay: c.MaxDelay, &r.ExpiresAfter: c.ExpiresAfter, &r.Spacing: c.Spacing,
	} {
		if wanted != nil {
			*stored = strings.TrimSpace(*wanted)
		}
	}
	if c.IncludeUnknown != nil {
		r.IncludeUnknown = *c.IncludeUnknown
	}
	r.TimeZone = cmp.Or(r.TimeZone, "UTC")
	r.MaxDelay = cmp.Or(r.MaxDelay, "1h")
	switch {
	case c.Paused == nil:
	case !*c.Paused:
		r.PauseReason = ""
	case !r.isPaused():
		r.PauseReason = "The user " + actor + " has paused the schedule."
	}
	if r.Cron != before.Cron || r.TimeZone != before.TimeZone || before.isPaused() && !r.isPaused() {
		r.Since = now
	}
}

// plan is a parsed Definition.
type plan struct {
	calendar
	maxDelay, expiresAfter, spacing time.Duration
	selection                       platform.BulkSelection
	command                         string
}

func invalid(field, format string, args ...any) error {
	return api.RefuseField(api.ErrUnprocessable, field, format, args...)
}

// parse validates what does not depend on the tenant's data.
func (d *Definition) parse() (p plan, err error) {
	p.command = d.Command
	p.selection.Filter = d.Filter
	p.selection.IncludeUnknown = d.IncludeUnknown
	switch {
	case d.Command == "" || len(d.Command) > maxCommand:
		return p, invalid("command", "must be a device command of at most %d bytes, such as \"read /3/0/9\".", maxCommand)
	case (d.Group == "") == (d.Filter == ""):
		return p, invalid("filter", "select the devices with either a group or a filter. The filter * selects all devices.")
	case d.Group != "":
		p.selection.Group, err = ids.ParseObject(d.Group)
		if err != nil {
			return p, invalid("group", "must be the ID of a device group, not %.64q.", d.Group)
		}
	}
	p.calendar, err = d.parseTimes()
	if err != nil {
		return p, err
	}
	const day = 24 * time.Hour
	for _, f := range []struct {
		name, text  string
		parsed      *time.Duration
		least, most time.Duration
	}{
		{"maxDelay", d.MaxDelay, &p.maxDelay, time.Second, 366 * day},
		{"expiresAfter", d.ExpiresAfter, &p.expiresAfter, time.Second, 366 * day},
		{"spacing", d.Spacing, &p.spacing, 0, day},
	} {
		if f.text == "" {
			continue
		}
		*f.parsed, err = human.ParseDuration(f.text)
		if err != nil || *f.parsed < f.least || *f.parsed > f.most {
			return p, invalid(f.name, "must be a duration from %s to %s, such as 10s or 2h, not %.64q.",
				human.ExactDuration(f.least), human.ExactDuration(f.most), f.text)
		}
	}
	return p, nil
}

func (d *Definition) parseTimes() (c calendar, _ error) {
	if d.Cron == "" || len(d.Cron) > maxCron {
		return c, invalid("cron", "must be a cron expression of at most %d bytes, such as \"30 2 * * *\".", maxCron)
	}
	zone, err := api.LoadZone(d.TimeZone)
	if err != nil {
		return c, invalid("timeZone", "must be a name or an offset, such as Europe/Berlin or +05:45, not %.64q.", d.TimeZone)
	}
	c, err = parseCalendar(d.Cron, zone)
	if err != nil {
		return c, invalid("cron", "%.64q is not valid: %v. Give the minute, hour, day of the month, month and day of the week "+
			"(0 to 7, or SUN to SAT), as in \"30 2 * * *\".", d.Cron, err)
	}
	return c, nil
}

// permissions returns what a user needs to run the schedule.
func (d *Definition) permissions() access.Permissions {
	parsed, _ := search.Parse(d.Filter) // an invalid filter is rejected elsewhere
	if parsed.Needs().Has(search.LastValue) {
		return ChangePermissions | access.DataRead
	}
	return ChangePermissions
}

// Prototype returns the operation that each device gets, without its expiry.
func (d *Definition) Prototype() []byte {
	return platform.Encode(platform.NewOperationJSON{Command: platform.Command{Text: d.Command}})
}

// request returns the bulk operation of a run that starts at the given time.
func (p *plan) request(name string, now time.Time) platform.BulkRequest {
	operation := platform.NewOperationJSON{Command: platform.Command{Text: p.command}, ExpiresAt: p.next(now)}
	if p.expiresAfter > 0 {
		operation.ExpiresAt = now.Add(p.expiresAfter)
	}
	return platform.BulkRequest{
		Selection: p.selection, Prototype: platform.Encode(operation), Ramp: new(p.spacing.Seconds()), Note: new(campaigns.RunNotePrefix + name),
	}
}
