package campaigns

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"time"
	"unicode/utf8"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// This file contains the changes that clients make to a campaign. They are applied in the tenant's home
// shard.

var changeCampaign = owner.New("changeCampaign", owner.Keyed, (*driver).changeCourse)

// action identifies the change that a client requests for a campaign.
type action string

const (
	setPlan        action = "plan"
	startCampaign  action = "start"
	pauseCampaign  action = "pause"
	resumeCampaign action = "resume"
	stopCampaign   action = "stop"
	openWave       action = "next"
	excludeFilter  action = "exclude"
	removeCampaign action = "remove"
)

type courseChange struct {
	Address
	Action action `json:"action"`
	By     string `json:"by,omitempty"`
	Text   string `json:"text,omitempty"` // the reason for a pause, or the filter to exclude
	Wave   int    `json:"wave,omitempty"`
	// CheckDevices makes a firmware campaign that resumes after a restore skip the devices that it may have
	// updated since the backup.
	CheckDevices bool `json:"checkDevices,omitempty"`

	// Plan is the new plan, and Prototype is the operation with its package pinned. Revision is the
	// campaign revision from which they were derived.
	Plan      *rollout.Plan   `json:"plan,omitempty"`
	Prototype json.RawMessage `json:"prototype,omitempty"`
	Revision  int64           `json:"revision,omitempty"`
}

// HasKey implements owner.Key. It reports whether the requested campaign action is safe to retry when its
// outcome is unknown. That is true for pausing, stopping and excluding devices.
func (a courseChange) HasKey() bool {
	return a.Action == pauseCampaign || a.Action == stopCampaign || a.Action == excludeFilter
}

// errChanged reports a concurrent change of a campaign. It needs a unique text, because only the kind
// and the text of an error are transmitted to another node.
var errChanged = api.Refuse(api.ErrConflict, "The campaign was changed at the same time: try again.")

// apply performs the requested action, such as start or pause, on the campaign in j. Replacing the plan and
// starting a draft are prepared from an earlier read of the campaign. For these actions, apply returns
// errChanged if the campaign has changed since that read.
func (a *courseChange) apply(now time.Time, j *Job) error {
	c := j.Campaign
	if (a.Action == setPlan || a.Action == startCampaign && c.State == rollout.Draft) && a.Revision != c.Revision {
		return errChanged
	}
	if c.State == rollout.Draft && (a.Action == setPlan || a.Action == startCampaign) {
		j.Prototype = a.Prototype
		j.Creator = a.By
	}
	switch a.Action {
	case setPlan:
		c.SetPlan(*a.Plan)
	case startCampaign:
		return c.Start(now)
	case pauseCampaign:
		return c.SetPaused(rollout.Pause{
			Kind: rollout.ByPerson, By: a.By, Time: now, Wave: max(len(c.Opened)-1, 0), Reason: a.Text, Code: string(msgcode.PausedByUser),
		})
	case resumeCampaign:
		if c.NeedsDeviceChecks() {
			c.ChecksDevices = a.CheckDevices
		}
		return c.Resume(now)
	case stopCampaign:
		return c.Stop(rollout.Stopped)
	case openWave:
		return c.Next(now, a.Wave)
	case excludeFilter:
		return c.Exclude(a.Text)
	case removeCampaign:
		if err := c.Remove(); err != nil {
			return err
		}
		// The record may be kept to reserve its ID, so the command and any secrets in it must be
		// erased.
		c.Plan = rollout.DefaultPlan()
		j.Prototype = nil
		j.Key = api.IdempotencyKey{}
	default:
		return owner.RequestError("the request specifies an unknown campaign action")
	}
	return nil
}

// changeCourse applies a client's action, such as start or pause, to a campaign, commits it, and wakes the
// campaign's worker. It runs at the leader of the shard that stores the campaign.
func (s *driver) changeCourse(ctx context.Context, at owner.Here, a *courseChange) (j *Job, err error) {
	defer s.Wake(a.Job)
	for range 3 {
		j, err = s.tryChange(ctx, at, a)
		if !errors.Is(err, errChanged) {
			break
		}
	}
	return j, err
}

// tryChange returns errChanged if the campaign is changed while its names are being bound, which the shard's loop cannot do.
func (s *driver) tryChange(ctx context.Context, at owner.Here, a *courseChange) (j *Job, err error) {
	before, err := s.Campaigns().read(s.State, a.Job)
	if err != nil {
		return nil, err
	}
	names := s.binder(ctx)
	bound, err := names.afterChange(before.Campaign, a)
	if err != nil {
		return nil, err
	}
	err = s.WriteJobs(ctx, at, func(now time.Time) (_ []*Job, err error) {
		j, err = s.Campaigns().read(s.Env.State, a.Job)
		if err != nil {
			return nil, err
		}
		if bound != nil && !hasSelections(j.Campaign, before.Campaign.SelectionsWith(nil)) {
			return nil, errChanged
		}
		if bound != nil && (a.Action == startCampaign || a.Action == resumeCampaign) {
			j.Campaign = j.Campaign.WithCurrentNames(names.Show) // names has already read the groups
		}
		if bound != nil {
			j.Campaign.Bindings = bound.Bindings
		}
		parentErr := s.followParents(j, a.Action)
		err = cmp.Or(parentErr, a.apply(now, j))
		if err == nil && a.Action == setPlan {
			s.RememberSecrets(j)
		}
		return []*Job{j}, err
	})
	return j, err
}

// followParents handles the link between a campaign (the parent) and the campaigns that retry its failed
// devices.
//
// When a retry of the same change starts, it inherits the parent's rank, which decides precedence among
// campaigns. With a newer rank, the retry would undo what a campaign started after the parent has installed.
//
// Removing a parent is rejected until its retries have selected their devices.
func (s *driver) followParents(j *Job, a action) error {
	if a != startCampaign && a != removeCampaign {
		return nil
	}
	all, err := s.ReadJobs(s.Env.State)
	for _, other := range all {
		c := other.Campaign
		switch {
		case a == removeCampaign && other.Selection.FailedParent == j.ID && other.Step() == Selecting:
			return api.Refuse(api.ErrConflict, "Cannot remove this campaign because campaign %d retries its failed devices and has not selected them yet. "+
				"Start or remove that campaign first.", other.ID)
		case a != startCampaign || other.ID != j.Selection.FailedParent:
		case sameChange(other, j):
			j.Campaign.Rank = cmp.Or(c.Rank, c.Started)
			j.Campaign.Origin = cmp.Or(c.Origin, other.ID)
		default:
			j.Campaign.Origin = other.ID
		}
	}
	return err
}

// sameChange reports whether other is also a campaign and has the same operation prototype and profile
// as the campaign j.
func sameChange(other, j *Job) bool {
	return other.Campaign != nil && bytes.Equal(other.Prototype, j.Prototype) && reflect.DeepEqual(other.Campaign.Plan.Profile, j.Campaign.Plan.Profile)
}

// change sends an action, such as start or pause, to the leader of the shard that stores the campaign, and
// returns the updated campaign. It waits briefly for the campaign's worker, so that the result for a small
// campaign already shows the action's effects.
func (c Campaigns) change(ctx context.Context, id int64, a courseChange) (rollout.Campaign, error) {
	a.Address = AddressTo(c.s.Home(), id)
	j, err := changeCampaign.Call(ctx, c.s, a)
	if err != nil {
		return rollout.Campaign{}, err
	}
	j = c.s.Await(ctx, j, func(j *Job) bool {
		c := j.Campaign
		return a.Action != pauseCampaign && (!c.Started.IsZero() && !c.Counted || len(c.Sweeps) > 0)
	})
	return c.showNamed(c.s.binder(ctx), c.countedSince(ctx, j, 0)), nil
}

// prepare validates the campaign plan p against the tenant's devices, and fixes the exact firmware package or
// profile revision that the campaign will use. It returns the template for the devices' operations, or nil if
// the plan applies a profile. The argument draft is the campaign whose plan p would replace. If the principal
// (by) is nil, prepare is a dry run and stores nothing.
func (c Campaigns) prepare(ctx context.Context, by *access.Principal, p *rollout.Plan, draft *rollout.Course) (prototype json.RawMessage, err error) {
	err = c.s.checkFilters(append(p.Filters(nil), p.Targets.Filter)...)
	if err == nil {
		err = api.CheckIncludeUnknown(p.IncludeUnknown, c.s.Env.FormatLevel())
	}
	if err != nil {
		return nil, err
	}
	what := p.Selection()
	if what.FailedParent != 0 {
		_, err = c.s.ReadJob(c.s.State, what.FailedParent)
		if errors.Is(err, api.ErrNotFound) {
			err = api.Refuse(api.ErrUnprocessable, "targets.failedParentId %d is not the ID of an existing campaign or bulk operation.", what.FailedParent)
		}
	}
	if err == nil && what.Group != 0 {
		_, err = c.s.ReadGroup(ctx, what.Group)
	}
	if err == nil {
		err = c.s.CheckIDs(ctx, what.Devices)
	}
	if err != nil {
		return nil, err
	}
	names := c.s.binder(ctx)
	draft, err = names.withPlan(*draft, p)
	if err != nil {
		return nil, err
	}
	shown := &draft.WithCurrentNames(names.Show).Plan
	if p.Profile == nil {
		return c.pin(ctx, shown, p.Operation())
	}
	what = shown.Selection()
	profile := *p.Profile
	if profile.Revision, err = c.s.o.Profiles.Revise(ctx, by, c.s.Tenant, profile); err != nil {
		return nil, err
	}
	p.Profile = &profile
	enough := errors.New("the selection can be looked up")
	err = c.s.NewSelector(1, func([]ids.Object) error { return enough }).Run(ctx, &what)
	if errors.Is(err, enough) {
		err = nil
	}
	return nil, err
}

// pin validates a campaign's operation template against the first few selected devices, and returns the
// template with its firmware package resolved (see Store.CheckOperation). If a search filter selects the
// devices, only devices that also meet the plan's requirements are used for the validation.
func (c Campaigns) pin(ctx context.Context, p *rollout.Plan, prototype json.RawMessage) (json.RawMessage, error) {
	what := p.Selection()
	what.IncludeUnknown = true // the campaign decides at each device's turn
	if what.Filter != "" && p.Requires != "" && p.Requires != platform.AllDevices {
		what.Filter = strings.TrimPrefix(what.Filter, platform.AllDevices) + " " + p.Requires
	}
	return c.s.CheckOperation(ctx, prototype, func(sample Selector) error { return sample.Run(ctx, &what) })
}

// Create implements rollout.Service.
func (c Campaigns) Create(ctx context.Context, by *access.Principal, p rollout.Plan, once api.IdempotencyKey) (rollout.Campaign, error) {
	prototype, err := c.prepare(ctx, by, &p, &rollout.Course{})
	if err != nil {
		return rollout.Campaign{}, err
	}
	return c.create(ctx, by, &p, prototype, once)
}

func (c Campaigns) create(ctx context.Context, by *access.Principal, p *rollout.Plan, prototype json.RawMessage, once api.IdempotencyKey) (rollout.Campaign, error) {
	r := platform.BulkRequest{Selection: platform.BulkSelection{FailedParent: p.Targets.FailedParent}, Prototype: prototype}
	j, err := CreateJob.Call(ctx, c.s.Store, RequestArgs{Address: AddressTo(c.s.Home(), 0), Request: r, By: by.Actor(), Key: once, Plan: p})
	if err != nil {
		return rollout.Campaign{}, err
	}
	return c.showNamed(c.s.binder(ctx), j), nil
}

// Retry implements rollout.Service. It creates a draft for the failed devices of campaign id. The
// draft uses exactly the same package bytes or profile revision as that campaign.
func (c Campaigns) Retry(ctx context.Context, by *access.Principal, id int64, once api.IdempotencyKey) (rollout.Campaign, error) {
	j, err := c.read(c.s.State, id)
	if err != nil {
		return rollout.Campaign{}, err
	}
	j = c.s.WithFreshCounts(ctx, j)
	if j.Counts.Of[Failed] == 0 {
		return rollout.Campaign{}, api.Refuse(api.ErrConflict, "There is nothing to retry because no device in campaign %d has failed.", id)
	}
	p := j.Campaign.WithCurrentNames(c.s.binder(ctx).Show).Plan
	p.Targets = rollout.Targets{FailedParent: id}
	p.Start = time.Time{}
	p.End = time.Time{}
	if !strings.HasSuffix(p.Name, retrySuffix) && utf8.RuneCountInString(p.Name+retrySuffix) <= rollout.MaxName {
		p.Name += retrySuffix
	}
	return c.create(ctx, by, &p, j.Prototype, once)
}

const retrySuffix = " (retry)"

// Update implements rollout.Service. It tries up to three times if the campaign is changed
// concurrently.
func (c Campaigns) Update(ctx context.Context, by *access.Principal, id int64, body []byte) (v rollout.Campaign, err error) {
	for range 3 {
		var a courseChange
		a, err = c.changedPlan(ctx, by, id, body)
		if err == nil {
			v, err = c.change(ctx, id, a)
		}
		if !isChanged(err) {
			break
		}
	}
	return v, err
}

// isChanged reports whether err is errChanged, even if the error was received from another node.
func isChanged(err error) bool {
	if !errors.Is(err, api.ErrConflict) {
		return false
	}
	_, got := api.Judge(err)
	_, want := api.Judge(errChanged)
	return got == want
}

// changedPlan applies the body of a PUT request to the campaign's current plan, validates the result,
// and returns the change to commit.
func (c Campaigns) changedPlan(ctx context.Context, by *access.Principal, id int64, body []byte) (a courseChange, err error) {
	j, err := c.read(c.s.State, id)
	if err != nil {
		return a, err
	}
	if j.Campaign.IsOver() {
		return a, api.Refuse(api.ErrConflict, "The campaign is in the state %s, so it cannot be changed.", j.Campaign.State)
	}
	old, shown, draft := j.Campaign.Plan, c.showNamed(c.s.binder(ctx), j).Plan, j.Campaign.State == rollout.Draft
	p, err := shown.Changed(body, !draft)
	if err != nil {
		return a, err
	}
	// Clients see the prototype and the note with secrets redacted. If a client sends them back
	// unchanged, keep the stored originals.
	if rollout.SameJSON(p.Prototype, shown.Prototype) {
		p.Prototype = old.Prototype
	}
	if p.Note == shown.Note {
		p.Note = old.Note
	}
	a = courseChange{Action: setPlan, By: by.Actor(), Plan: &p, Prototype: j.Prototype, Revision: j.Campaign.Revision}
	if !draft { // the bindings belong to the filters as they were typed
		p.Targets.Filter = old.Targets.Filter
		p.Requires = old.Requires
		p.Waves = old.Waves
		return a, api.CheckIncludeUnknown(p.IncludeUnknown, c.s.Env.FormatLevel())
	}
	prototype, err := c.prepare(ctx, by, &p, j.Campaign)
	if string(p.Operation()) != string(old.Operation()) { // otherwise keep the package that was pinned at creation
		a.Prototype = prototype
	}
	return a, err
}

// Start implements rollout.Service. A campaign's firmware package is normally resolved when the campaign is
// created. If that was impossible because no device matched, Start resolves the package now.
func (c Campaigns) Start(ctx context.Context, by *access.Principal, id int64) (rollout.Campaign, error) {
	j, err := c.read(c.s.State, id)
	a := courseChange{Action: startCampaign, By: by.Actor()}
	if err == nil && j.Campaign.State == rollout.Draft { // a node of release 0.3.0 may have stored the draft without this check
		err = c.s.checkFilters(append(j.Campaign.Plan.Filters(j.Campaign.Exclusions), j.Campaign.Plan.Targets.Filter)...)
	}
	if err == nil && j.Campaign.State == rollout.Draft && j.Campaign.Plan.Profile == nil {
		j.Prototype, err = c.pin(ctx, &j.Campaign.WithCurrentNames(c.s.binder(ctx).Show).Plan, j.Prototype)
	}
	if err != nil {
		return rollout.Campaign{}, err
	}
	a.Prototype = j.Prototype
	a.Revision = j.Campaign.Revision
	return c.change(ctx, id, a)
}

// Pause implements rollout.Service.
func (c Campaigns) Pause(ctx context.Context, by *access.Principal, id int64, reason string) (rollout.Campaign, error) {
	return c.change(ctx, id, courseChange{Action: pauseCampaign, By: by.Actor(), Text: Shorten(reason)})
}

// Resume implements rollout.Service. If the campaign paused because a group was deleted, a group with
// the same name replaces the deleted group.
//
// The check for a possible repeat runs on this node rather than at the shard's leader. It cannot be overtaken
// by a restore, which takes place before any node starts.
func (c Campaigns) Resume(ctx context.Context, _ *access.Principal, id int64) (rollout.Campaign, error) {
	j, err := c.read(c.s.State, id)
	if err == nil {
		err = j.Campaign.CheckResume()
	}
	if err != nil {
		return rollout.Campaign{}, err
	}
	return c.change(ctx, id, courseChange{Action: resumeCampaign, CheckDevices: true})
}

// Rerun implements rollout.Service.
func (c Campaigns) Rerun(ctx context.Context, _ *access.Principal, id int64) (rollout.Campaign, error) {
	return c.change(ctx, id, courseChange{Action: resumeCampaign})
}

// Stop implements rollout.Service.
func (c Campaigns) Stop(ctx context.Context, _ *access.Principal, id int64) (rollout.Campaign, error) {
	return c.change(ctx, id, courseChange{Action: stopCampaign})
}

// Next implements rollout.Service by opening the campaign's next wave. The argument wave names the wave that
// the caller expects to open. It may be the immediately following wave or, if empty waves would be skipped,
// the wave that would actually open.
func (c Campaigns) Next(ctx context.Context, _ *access.Principal, id int64, wave int) (rollout.Campaign, error) {
	j, err := c.read(c.s.State, id)
	if err != nil {
		return rollout.Campaign{}, err
	}
	if wave == j.Campaign.WaveToOpen(time.Now()) {
		wave = j.Campaign.NextWave() // the gates then open the remaining waves
	}
	return c.change(ctx, id, courseChange{Action: openWave, Wave: wave})
}

// Remove implements rollout.Service. The campaign is hidden at once, so the call does not wait for the deletion of its records.
func (c Campaigns) Remove(ctx context.Context, id int64) error {
	_, err := changeCampaign.Call(ctx, c.s, courseChange{Address: AddressTo(c.s.Home(), id), Action: removeCampaign})
	return err
}
