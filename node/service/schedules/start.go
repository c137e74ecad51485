package schedules

import (
	"context"
	"errors"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/campaigns"
)

// address identifies a schedule in a call between nodes.
type address struct {
	campaigns.Address
	Tenant string `json:"tenant"`
	Name   string `json:"name,omitempty"`
}

func (s *Service) addressOf(tenant, name string) address {
	return address{campaigns.AddressTo(s.bulk(tenant).Store().Home(), 0), tenant, name}
}

// Whatever starts or deletes something asks the leader of the system group first, because this node's replica may not
// yet have a pause, a new schedule or a change of the editor's rights.
var (
	readSchedule = system.NewMethod("readSchedule", owner.Again, (*Service).readAtLeader)
	listIDs      = system.NewMethod("listScheduleIDs", owner.Again, (*Service).listAtLeader)
)

// These methods run at the leader of the tenant's home shard.
var (
	startRun      = owner.New("startScheduleRun", owner.Again, (*Service).startByHand)
	dropHistories = owner.NewVoid("dropScheduleHistories", owner.Again, (*Service).dropAll)
)

// checkedRecord is a definition with the result of checking its editor's rights.
type checkedRecord struct {
	Record   record `json:"record"`
	Obstacle string `json:"obstacle,omitempty"`
}

func (s *Service) readAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, a *address) (got checkedRecord, err error) {
	err = s.o.Group.Turn(ctx, at, nil, func(*system.Change) error {
		d, err := s.Find(a.Tenant, a.Name)
		if err == nil {
			got.Record = d.Record
			got.Obstacle, err = s.editorObstacle(&d)
		}
		return err
	})
	return got, err
}

func (s *Service) listAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, tenant *string) (existing []int64, err error) {
	err = s.o.Group.Turn(ctx, at, nil, func(*system.Change) error {
		list, err := s.Entries(*tenant)
		for _, d := range list {
			existing = append(existing, d.Record.ID)
		}
		return err
	})
	return existing, err
}

// current is a schedule as the leader of the system group has it.
type current struct {
	definition
	plan     plan
	obstacle string
}

func (s *Service) readCurrent(ctx context.Context, tenant, name string) (*current, error) {
	got, err := readSchedule.Call(ctx, s, nil, s.addressOf(tenant, name))
	if err != nil {
		return nil, err
	}
	c := &current{definition: definition{Name: name, Record: got.Record, Tenant: tenant}, obstacle: got.Obstacle}
	c.plan, err = c.Record.parse()
	return c, err
}

// checkGroups sets the obstacle of a schedule that has lost a group, unless it has another obstacle. It also gives the filter of
// the next run the current names of its groups.
func (s *Service) checkGroups(ctx context.Context, c *current) (err error) {
	names := s.Binder(ctx, c.Tenant)
	if c.obstacle == "" {
		c.obstacle, err = groupObstacle(names, &c.Record)
	}
	c.plan.selection.Filter = c.Record.shown(names).Filter
	return err
}

// start creates the bulk operation of the run that is added to the history next.
func (s *Service) start(w *campaigns.RunWriter, h history, c *current, p *progress, run *Run, key api.IdempotencyKey) error {
	run.Started = s.now()
	request := c.plan.request(c.Name, run.Started)
	started, retired, err := w.Start(campaigns.RunOf{Schedule: h.id, Number: p.Runs + 1}, &request, c.Record.selection(), c.Record.Editor.String(), key)
	if err != nil {
		*run = Run{Outcome: run.Outcome, Due: run.Due}
		return err
	}
	run.BulkOperation = started.ID
	for _, j := range retired {
		err = errors.Join(err, h.keepCounts(w.Batch, j))
	}
	return err
}

type startArgs struct {
	address
	By  string             `json:"by"`
	Key api.IdempotencyKey `json:"key"`
	// Version is that of PlannedRun. A node of release 0.7.0 sends none.
	Version string `json:"version,omitempty"`
}

func (s *Service) startByHand(ctx context.Context, at owner.Here, a *startArgs) (Run, error) {
	c, err := s.readCurrent(ctx, a.Tenant, a.Name)
	if err == nil {
		err = s.checkGroups(ctx, c)
	}
	if err != nil {
		return Run{}, err
	}
	h := s.localHistory(a.Tenant, c.Record.ID)
	run := Run{Outcome: RunStarted, StartedBy: a.By}
	err = h.jobs.WriteRuns(ctx, at, func(w *campaigns.RunWriter) error {
		earlier, findErr := h.jobs.FindRun(a.Key)
		p, _, progressErr := h.readProgress()
		switch err := errors.Join(findErr, progressErr); {
		case err != nil:
			return err
		case earlier != nil:
			run.Number, run.Started, run.BulkOperation = earlier.Run.Number, earlier.Created, earlier.ID
			return nil
		case a.Version != "" && a.Version != c.Record.version():
			return api.Refuse(api.ErrConflict, "The run was not started, because somebody has just changed the schedule.")
		case c.obstacle != "":
			return api.Refuse(api.ErrConflict, "The run was not started. %s", c.obstacle)
		}
		err := s.start(w, h, c, &p, &run, a.Key)
		if err == nil {
			err = h.addRun(w.Batch, &p, &run)
		}
		if err != nil {
			return err
		}
		return put(w.Batch, h.progressKey(), &p)
	})
	return run, err
}

func (s *Service) dropAll(ctx context.Context, at owner.Here, a *address) error {
	jobs := s.bulk(a.Tenant).Store()
	return jobs.DeleteRecords(ctx, at, 0, wire.BulkSchedule, wire.BulkRun)
}
