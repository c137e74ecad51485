package schedules

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"math"
	mathrand "math/rand/v2"

	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/definitions"
	"dormouse/node/service/groups"
)

// edit applies a request to a schedule. The caller becomes its editor, unless the request only pauses or resumes it.
func (s *Service) edit(ctx context.Context, by *access.Principal, d *definition, c *Change) (review definitions.Review, err error) {
	if d.IsNew() {
		d.Record.ID = 1 + mathrand.Int64N(math.MaxInt64)
		return s.redefine(ctx, by, d, c)
	}
	resumes := c.Paused != nil && !*c.Paused && (d.Record.isPaused() || c.onlyPauses())
	if c.onlyPauses() {
		d.Record.apply(c, by.Actor(), s.now())
	} else {
		review, err = s.redefine(ctx, by, d, c)
	}
	if err != nil || !resumes || review.Operation != nil {
		return review, err
	}
	shown := d.Record.shown(s.Binder(ctx, d.Tenant))
	review = shown.review()
	review.IsResumed = true
	return review, by.Must(d.Record.permissions()) // resuming starts runs, so it needs the same permissions as RunNow
}

// redefine applies a request to d, validates the result, and makes the caller the editor. It checks the command against the
// devices only if one of the two changes. The times of a schedule can be changed although its group is gone.
func (s *Service) redefine(ctx context.Context, by *access.Principal, d *definition, c *Change) (none definitions.Review, err error) {
	r := &d.Record
	before := *r
	r.apply(c, by.Actor(), s.now())
	p, err := s.validate(by, &r.Definition, &before.Definition)
	if err != nil {
		return none, err
	}
	user, err := s.o.Users.Self(inspectorOf(by.Home, by.User))
	if err != nil {
		return none, err
	}
	r.Editor = editor{by.Home, by.User, user.Created}
	names := s.Binder(ctx, d.Tenant)
	omitsFilter := c.Filter == nil && r.Filter != ""
	if omitsFilter { // another group may have taken a name that the stored text has
		r.Filter = before.shown(names).Filter
	}
	isSame, err := r.bind(names, &before)
	if omitsFilter && isSame {
		r.Filter = before.Filter
		r.Selections = before.Selections
		r.Groups = before.Groups
	}
	obstacle, err := asObstacle(err)
	switch {
	case err != nil:
		return none, err
	case obstacle != "" && r.Group != "":
		return none, invalid("group", "The group %s does not exist.", r.Group)
	case obstacle != "":
		return none, invalid("filter", "%s", obstacle)
	}
	obstacle, err = groupObstacle(names, r)
	if err == nil && obstacle == "" && r.Groups == nil && !s.o.Selections.StoresBindings() {
		err = r.saveGroups(ctx, names, s.bulk(d.Tenant).Store())
	}
	switch {
	case err != nil, obstacle != "" && r.Command == before.Command:
		return none, err
	case obstacle != "":
		return none, invalid("command", "cannot be changed while the schedule is blocked. %s", obstacle)
	}
	shown := r.shown(names)
	p.selection.Filter = shown.Filter
	err = s.checkSpacing(ctx, d.Tenant, &p)
	if err != nil || isSame && r.Command == before.Command && r.IncludeUnknown == before.IncludeUnknown {
		return none, err
	}
	prototype := p.request(d.Name, s.now()).Prototype
	_, err = s.bulk(d.Tenant).Store().CheckOperation(ctx, prototype, func(sample campaigns.Selector) error { return sample.Run(ctx, &p.selection) })
	if err != nil {
		return none, err
	}
	return shown.review(), nil
}

// validate checks everything about a definition that does not depend on the tenant's devices and groups. The
// argument stored is the definition that it replaces, and is zero for a new schedule.
func (s *Service) validate(by *access.Principal, d, stored *Definition) (p plan, err error) {
	err = by.Must(d.permissions())
	if err == nil {
		p, err = d.parse()
	}
	if err == nil {
		err = s.checkTimes(d, stored)
	}
	if err == nil && d.Filter != "" {
		err = checkFilter(d.Filter)
	}
	if err == nil && d.Filter != stored.Filter {
		err = search.CheckLevel(d.Filter, s.o.Group.FormatLevel())
	}
	if err == nil {
		err = api.CheckIncludeUnknown(d.IncludeUnknown, s.o.Group.FormatLevel())
	}
	if err == nil {
		err = s.checkCommand(by.Tenant, d.Command)
	}
	return p, err
}

func checkFilter(text string) error {
	_, err := groups.ParseSelection(groups.InFilterField, text)
	if err == nil {
		_, err = rollout.ParseFilter(text)
	}
	return err
}

func (s *Service) checkCommand(tenant, text string) error {
	registry := s.door.Env.ModelOf(access.Stored(tenant))
	lines, err := command.Parse(text)
	if err == nil {
		err = command.CheckNotBlanked(text, registry)
	}
	switch {
	case err != nil:
		return invalid("command", "%v", err)
	case len(lines) == 0:
		return invalid("command", "must contain a device command, such as \"read /3/0/9\".")
	case command.Blank(text, registry) != text || changelog.BlankURLs(text) != text:
		return invalid("command", "must not contain a key, a password or another secret, because schedules are exported as they are.")
	}
	for _, l := range lines {
		if l.Firmware != nil || l.Software != nil {
			return invalid("command", "a firmware or software update cannot recur, because it cannot expire. Use a campaign instead.")
		}
	}
	return nil
}

// check implements definitions.Rules.Check.
func (s *Service) check(_ context.Context, by *access.Principal, name string, c *Change) (Schedule, error) {
	stored, _, err := Kind.Stored.Get(s.o.Group, by.Tenant, name)
	if err != nil {
		return Schedule{}, err
	}
	var r record
	r.apply(c, by.Actor(), s.now())
	_, err = s.validate(by, &r.Definition, &stored.Record.Definition)
	return Schedule{Name: name, Definition: r.Definition, Paused: r.isPaused()}, err
}

// review returns what the runs send, and to which devices.
func (d *Definition) review() definitions.Review {
	return definitions.Review{Operation: d.Prototype(), Filter: d.Filter, Group: d.Group, IncludeUnknown: d.IncludeUnknown}
}

// PlannedRun is a run that a user is about to start.
type PlannedRun struct {
	definitions.Review
	Name    string
	Version string // changes whenever the schedule gets another command, other devices or other times
}

// version returns the value of PlannedRun.Version. Pausing and resuming do not change it.
func (r *record) version() string {
	return fmt.Sprintf("%x", sha256.Sum256(platform.Encode([]any{r.ID, r.Definition, r.Selections})))
}

// PlanRun returns what a run of the named schedule would send now.
func (s *Service) PlanRun(ctx context.Context, by *access.Principal, name string) (PlannedRun, error) {
	c, err := s.readCurrent(ctx, by.Tenant, name)
	if err == nil {
		err = by.Must(c.Record.permissions())
	}
	if err != nil {
		return PlannedRun{}, err
	}
	shown := c.Record.shown(s.Binder(ctx, by.Tenant))
	return PlannedRun{shown.review(), name, c.Record.version()}, nil
}

// RunNow starts a run in addition to those of the calendar, even if the schedule is paused. It fails if the schedule has
// changed since the run was planned. A second call with the same idempotency key returns the run of the first.
func (s *Service) RunNow(ctx context.Context, by *access.Principal, p *PlannedRun, key api.IdempotencyKey) (Run, error) {
	if key.IsZero() { // the call between nodes may be repeated
		key = api.NewIdempotencyKey(Path, rand.Text(), nil)
	}
	run, err := startRun.Call(ctx, s, startArgs{s.addressOf(by.Tenant, p.Name), by.Actor(), key, p.Version})
	if err != nil {
		return Run{}, err
	}
	jobs := s.bulk(by.Tenant).Store()
	j, err := jobs.ReadJob(jobs.State, run.BulkOperation)
	if err == nil { // the run has started in any case
		j = jobs.Await(ctx, j, func(j *campaigns.Job) bool { return j.Step() == campaigns.Selecting })
		run.setResults(new(j.Show()))
	}
	return run, nil
}
