package peers

import (
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/cluster/placement"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// surveyEvery is how often the leader of the system group asks all nodes for a report while a node is lost.
	surveyEvery = time.Second
	// maxSurveyAge is the age beyond which the planner no longer trusts a survey.
	maxSurveyAge = 5 * time.Second
)

// Disk measures a node's storage (persistence/store).
type Disk interface {
	// Room returns the number of bytes that can be stored before the disk is low on space.
	Room() int64
	// ShardBytes returns the size of a shard on the disk.
	ShardBytes(ids.Shard) (int64, error)
}

// repairing holds the setting and the observations that the planner needs for a repair.
type repairing struct {
	after  atomic.Int64 // a time.Duration
	survey atomic.Pointer[timedSurvey]
	logged map[ids.Node]string // the state that was last logged for each lost node; only followRepair uses it
}

type timedSurvey struct {
	*placement.Survey
	began time.Time
}

// SetRepairAfter changes Options.RepairAfter. It also applies to nodes that are already down.
func (p *Peers) SetRepairAfter(d time.Duration) { p.repair.after.Store(int64(d)) }

func (p *Peers) repairAfter() time.Duration { return time.Duration(p.repair.after.Load()) }

func (p *Peers) outages() (placement.Outages, error) {
	value, found, err := p.o.State.Get(ids.System, wire.ClassMeta, outagesKey, nil)
	if err != nil || !found {
		return nil, err
	}
	return placement.ParseOutages(value)
}

func putOutages(b *wire.Batch, outages placement.Outages) {
	if len(outages) == 0 {
		b.Delete(wire.ClassMeta, outagesKey)
	} else {
		b.Put(wire.ClassMeta, outagesKey, outages.Append(nil))
	}
}

// followRepair logs the progress of repairs. At the leader of the system group, it also renews the survey.
func (p *Peers) followRepair(ctx context.Context) {
	outages, err := p.outages()
	if err != nil {
		return // placeOnce logs the error
	}
	p.logRepairs(outages)
	if s, _ := p.engine.Status(ids.System); !s.Leads || !outages.HasLost() {
		return
	}
	survey := &timedSurvey{placement.NewSurvey(), time.Now()}
	for n, report := range p.fetchReports(ctx) {
		survey.Add(n, report)
	}
	p.repair.survey.Store(survey)
}

// fetchReports returns the reports of all nodes that respond.
func (p *Peers) fetchReports(ctx context.Context) map[ids.Node]placement.Report {
	reports := map[ids.Node]placement.Report{}
	var mu sync.Mutex // guards reports
	var asking sync.WaitGroup
	for _, n := range append(p.Others(), p.o.Self.ID) {
		asking.Go(func() {
			report, err := p.fetchReport(ctx, n)
			if err != nil {
				p.o.Log.Debug("cannot fetch the free space and the replicas of a node", "node", n.String(), "error", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			reports[n] = report
		})
	}
	asking.Wait()
	return reports
}

// recentSurvey returns the last survey, or nil if there is none or it is too old.
func (p *Peers) recentSurvey() *placement.Survey {
	if s := p.repair.survey.Load(); s != nil && time.Since(s.began) < maxSurveyAge {
		return s.Survey
	}
	return nil
}

func (p *Peers) fetchReport(ctx context.Context, n ids.Node) (report placement.Report, err error) {
	if n == p.o.Self.ID {
		return p.localReport(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, askEach)
	defer cancel()
	response, err := p.mesh.Call(ctx, n, kindSurvey, nil)
	if err == nil {
		err = json.Unmarshal(response, &report)
	}
	return report, err
}

func (p *Peers) serveSurvey(ctx context.Context) ([]byte, error) {
	report, err := p.localReport(ctx)
	if err != nil {
		return nil, err
	}
	return json.Marshal(report)
}

func (p *Peers) localReport(ctx context.Context) (report placement.Report, err error) {
	if p.o.Disk == nil {
		return report, nil
	}
	var applied map[ids.Shard]uint64
	if p.o.Applied != nil {
		ctx, cancel := context.WithTimeout(ctx, askEach)
		defer cancel()
		if applied, err = p.o.Applied(ctx); err != nil {
			return report, err
		}
	}
	// The groups are read before the free space, so that the space of a finished copy is never counted as free.
	for _, s := range p.statuses(false) {
		replica := placement.Replica{Group: s, Applied: applied[s.Shard]}
		if s.Leads {
			if replica.Bytes, err = p.o.Disk.ShardBytes(s.Shard); err != nil {
				return placement.Report{}, err
			}
		}
		report.Replicas = append(report.Replicas, replica)
	}
	report.Room = p.o.Disk.Room()
	return report, nil
}
