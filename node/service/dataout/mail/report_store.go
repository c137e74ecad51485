package mail

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// The progress of a report is stored beside the tenant's definitions, and is deleted with them when the tenant is
// removed. It is no system.Kind, because sending a report must not add entries to the audit log.

const progressVersion = 1

func progressPrefix(tenant string) []byte { return []byte(tenant + "\x00report progress\x00") }

func progressKey(tenant, name string) []byte { return append(progressPrefix(tenant), name...) }

// encodeProgress returns a stored value with the layout of a definition whose revision is 0.
func encodeProgress(p reportProgress) ([]byte, error) {
	text, err := json.Marshal(p)
	return append([]byte{progressVersion, 0}, text...), err
}

// loadProgress is readProgress without what a clock that was ahead has recorded.
func loadProgress(g *system.Group, d *definition) (reportProgress, error) {
	p, err := readProgress(g, d)
	if when, invalid := d.Record.schedule(); invalid == nil {
		door, _ := g.Door()
		p = p.withoutFuture(when, door.Env.LatestPast(time.Now()))
	}
	return p, err
}

// storeCorrection removes a send time in the future from the stored progress. Otherwise the email would count as already
// sent once that time arrives.
func (s *Reports) storeCorrection(ctx context.Context, d *definition) error {
	stored, err := readProgress(s.o.Group, d)
	if err != nil || !stored.LastSent.After(s.door.Env.LatestPast(time.Now())) {
		return err
	}
	// The end of an attempt that never began changes nothing, but stores the progress as the leader has loaded it.
	return finishReport.Do(ctx, s, nil, attemptArgs{Tenant: d.Tenant, Name: d.Name, Claim: rand.Uint64() | 1, Outcome: &outcome{}})
}

// readProgress reads the progress of a report from this node's replica. It ignores the progress of an earlier report
// with the same name.
func readProgress(g *system.Group, d *definition) (p reportProgress, err error) {
	value, found, err := g.Get(wire.ClassDefinition, progressKey(d.Tenant, d.Name))
	if found && (len(value) < 2 || value[0] != progressVersion || json.Unmarshal(value[2:], &p) != nil) {
		err = fmt.Errorf("cannot decode the stored progress of the report %q: %w", d.Name, wire.ErrFields)
	}
	if p.ID != d.Record.ID {
		p = reportProgress{ID: d.Record.ID}
	}
	return p, err
}

// attemptArgs identifies one attempt to send a report, in the calls to the system group's leader.
type attemptArgs struct {
	Tenant string `json:"tenant"`
	Name   string `json:"name"`
	Claim  uint64 `json:"claim,string"`
	// Revision is that of the definition which the sender has read. It is 0 if any revision will do.
	Revision uint64   `json:"revision,omitempty,string"`
	Outcome  *outcome `json:"outcome,omitempty"`
}

// grant is the response to a claim. Its Period is empty if the claim was denied.
type grant struct {
	Period string   `json:"period,omitempty"`
	To     []string `json:"to,omitempty"`
}

// All four methods can be repeated safely, because the number of the claim identifies the attempt.
var (
	claimReport  = system.NewMethod("claimReport", owner.Again, (*Reports).claimAtLeader)
	renewClaim   = system.NewMethod("renewReportClaim", owner.Again, (*Reports).renewAtLeader)
	finishReport = system.NewVoidMethod("finishReport", owner.Again, (*Reports).finishAtLeader)
	dropProgress = system.NewVoidMethod("dropReportProgress", owner.Again, (*Reports).dropAtLeader)
)

// editProgress lets edit change the progress of a report in one transaction. It does nothing if the report has been
// removed, or has another revision than the caller expects.
func (s *Reports) editProgress(ctx context.Context, at owner.Here, a *attemptArgs,
	edit func(now time.Time, d *definition, p *reportProgress) (changed bool),
) error {
	return s.o.Group.Turn(ctx, at, nil, func(c *system.Change) error {
		d, err := s.Find(a.Tenant, a.Name)
		if errors.Is(err, api.ErrNotFound) || err == nil && a.Revision != 0 && a.Revision != d.Revision {
			return nil
		}
		if err != nil {
			return err
		}
		p, err := loadProgress(c.Group, &d)
		if err != nil {
			return err
		}
		before := p
		changed := edit(s.door.Env.ScheduleTime(c.Now).UTC(), &d, &p)
		if !changed {
			return nil
		}
		if p.LastPeriod != before.LastPeriod {
			p.Previous = before.LastPeriod
		}
		value, err := encodeProgress(p)
		c.Batch.Put(wire.ClassDefinition, progressKey(d.Tenant, d.Name), value)
		return err
	})
}

// claimAtLeader reserves the next email of a report for one attempt, if that email is due. The decision is made here,
// because the replica of the calling node may not have the latest progress.
func (s *Reports) claimAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, a *attemptArgs) (g grant, err error) {
	err = s.editProgress(ctx, at, a, func(now time.Time, d *definition, p *reportProgress) bool {
		when, err := d.Record.schedule()
		if err != nil || d.Record.PauseReason != "" {
			return false
		}
		if p.Claim == a.Claim { // the call is repeated because its response was lost
			*p = p.end(a.Claim, outcome{}, now)
		}
		t := p.nextTask(d, when, now)
		if t.due.After(now) {
			return false
		}
		*p = p.begin(a.Claim, t.period.label, d.Revision, now)
		g = grant{t.period.label, t.to}
		return true
	})
	return g, err
}

// renewAtLeader extends a claim, and reports whether the attempt still holds it.
func (s *Reports) renewAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, a *attemptArgs) (held bool, err error) {
	err = s.editProgress(ctx, at, a, func(now time.Time, _ *definition, p *reportProgress) bool {
		held = p.Claim == a.Claim
		p.NotBefore = now.Add(claimLife)
		return held
	})
	return held, err
}

// finishAtLeader records the outcome of an attempt, and releases its claim.
func (s *Reports) finishAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, a *attemptArgs) error {
	if a.Outcome == nil {
		return errors.New("the end of an attempt was reported without its outcome")
	}
	return s.editProgress(ctx, at, a, func(now time.Time, _ *definition, p *reportProgress) bool {
		*p = p.end(a.Claim, *a.Outcome, now)
		return true
	})
}

// dropAtLeader deletes the progress of all reports that a tenant has removed. This includes progress that was left
// behind because a node failed in the middle of an earlier removal.
func (s *Reports) dropAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, tenant *string) error {
	return s.o.Group.Turn(ctx, at, nil, func(c *system.Change) error {
		prefix := progressPrefix(*tenant)
		return c.Scan(wire.ClassDefinition, prefix, nil, false, func(key, _ []byte) (bool, error) {
			_, exists, err := ReportKind.Stored.Get(c.Group, *tenant, string(key[len(prefix):]))
			if err == nil && !exists {
				c.Batch.Delete(wire.ClassDefinition, key)
			}
			return true, err
		})
	})
}
