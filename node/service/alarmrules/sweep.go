package alarmrules

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

const (
	// lookEvery is the interval at which each shard checks whether it is time to scan its devices for alarm
	// rules.
	lookEvery = time.Second
	// silenceRest and wholeRest limit the CPU use of the periodic device scans: the pause between scans is
	// this multiple of a scan's duration. Scans that check only the rules for silent devices therefore use 3
	// % of a core, and scans that check all rules use 1 %.
	silenceRest, wholeRest = 32, 100
	// silenceEvery is the shortest interval between device scans that check only the alarm rules for silent
	// devices. wholeEvery is the shortest interval between scans that check all rules.
	silenceEvery, wholeEvery = 2 * time.Second, 5 * time.Second
	// longestSilencePause is the longest interval between device scans that check only the alarm rules for
	// silent devices. longestWholePause is the longest interval between scans that check all rules.
	longestSilencePause, longestWholePause = 5 * time.Minute, 30 * time.Minute
	// smallFleet is the largest number of device and rule pairs on a node for which scanning all devices is
	// considered cheap. Up to this size, the node scans at the shortest intervals, and also scans again for
	// every status request.
	smallFleet = 2000
	// reviewBatchSize is the maximum number of devices that the periodic scan asks to evaluate their alarm rules at
	// the same time.
	reviewBatchSize = 128
)

// shardState holds the state of the periodic alarm rule scans in a shard that this node leads.
type shardState struct {
	swept   atomic.Pointer[swept]
	recount atomic.Bool // a request is waiting for a full sweep
	decided sync.Map    // maps a tenant to the *raiseArgs of its latest decision on floods
}

// swept is an immutable snapshot of the results of the periodic scans that check a shard's devices against
// the alarm rules.
type swept struct {
	lead                              context.Context // cancelled when this node stops leading the shard
	library                           *library        // the rules that all devices have been checked against
	lastWhole, nextWhole, nextSilence time.Time
	began                             time.Time              // the start of the last sweep of any kind
	tallies                           map[string]tallies     // by tenant
	due                               map[string][]dueDevice // by tenant: the silent devices that are waiting for the decision on floods
	isSmall                           bool
}

// last returns the result of the latest scan of the shard's devices. It returns an empty result if no scan
// has finished since this node became the shard's leader.
func (s *shardState) last() *swept {
	if last := s.swept.Load(); last != nil && last.lead.Err() == nil {
		return last
	}
	return &swept{library: new(library)}
}

// sweep is the periodic background job that checks a shard's devices against their tenants' alarm rules, and
// updates the rules' device and alarm counts. It scans the devices only if a scan is due. It returns the time
// of its next run.
func (s *Service) sweep(ctx context.Context, at owner.Here) (next time.Time, err error) {
	state := &s.shards[at.Shard()]
	if err := state.raiseDeferredAlarms(ctx, at); err != nil {
		return time.Now().Add(wholeEvery), err
	}
	recount := state.recount.Swap(false)
	now := time.Now()
	last := state.last()
	l, err := s.readAllTenantsRules()
	next = now.Add(lookEvery)
	if err != nil {
		return next, err
	}
	isFirstRule := len(last.library.books) == 0 && len(l.books) > 0
	isWhole := recount || isFirstRule || !now.Before(last.nextWhole)
	if !isWhole && !last.isSmall {
		last, err = s.sweepChangedGroups(ctx, at, last, l)
		state.swept.Store(last)
		if err != nil {
			return now.Add(wholeEvery), err
		}
	}
	p := sweepRun{Service: s, at: at, before: last, swept: *last, isWhole: isWhole}
	p.lead = ctx
	p.library = l
	p.began = now
	if !p.plan() {
		return next, nil
	}
	if err := p.run(ctx); err != nil {
		return now.Add(wholeEvery), err
	}
	state.swept.Store(&p.swept)
	return next, nil
}

// sweepRun holds the working state of one scan that checks the devices of a shard against the alarm rules.
type sweepRun struct {
	*Service
	swept   // the result that is being built
	at      owner.Here
	before  *swept
	isWhole bool
	scopes  map[string]*scope // by tenant
	size    int               // the number of devices multiplied by their rules
	judge   alarmrule.Judge
	state   alarmrule.State
	scratch []byte
}

// scope holds one tenant's part of a device scan: the alarm rules to evaluate, and the devices whose alarm
// state was found to be outdated.
type scope struct {
	*book
	judged     []*alarmrule.Rule
	isWhole    bool           // judged contains all of the tenant's rules
	reobserves bool           // the observations that the rules need have changed
	stale      []ids.Endpoint // the devices of the current chunk that must evaluate their rules
	hasOrphans bool           // one of those devices has state for a rule that this node does not know
}

// plan chooses the alarm rules that this device scan evaluates for each tenant, and reports whether the scan
// has any work. It chooses all of a tenant's rules if a full scan is due or the rules have changed. Otherwise
// it chooses only the rules that detect silent devices, if their scan is due.
func (p *sweepRun) plan() bool {
	isSilenceDue := !p.began.Before(p.nextSilence)
	p.scopes = map[string]*scope{}
	p.tallies = map[string]tallies{}
	p.due = map[string][]dueDevice{}
	for _, books := range []map[string]*book{p.before.library.books, p.library.books} {
		for tenant := range books {
			if p.tallies[tenant] != nil {
				continue
			}
			b := p.library.of(tenant)
			old := p.before.library.of(tenant)
			sc := &scope{book: b, judged: b.set.Rules(), reobserves: p.before.lead != nil && b.observed != old.observed}
			sc.isWhole = p.isWhole || b.version != old.version || hasShelfEnded(b.set, p.before.began, p.began)
			p.tallies[tenant] = (tallies{})
			if !sc.isWhole {
				sc.judged = b.onSilence
				maps.Copy(p.tallies[tenant], p.before.tallies[tenant])
			}
			if !sc.isWhole && (!isSilenceDue || len(sc.judged) == 0) {
				p.due[tenant] = p.before.due[tenant]
				continue
			}
			p.scopes[tenant] = sc
			for _, r := range sc.judged {
				p.tallies[tenant][r.Name] = p.newTally(b, r)
			}
		}
	}
	return p.isWhole || len(p.scopes) > 0
}

func (p *sweepRun) newTally(b *book, r *alarmrule.Rule) *tally {
	return &tally{Revision: b.rules[r.Name].Revision, AsOf: p.began, Expected: map[string]int{}, Missing: map[string]int{}}
}

func hasShelfEnded(rules *alarmrule.Set, from, to time.Time) bool {
	return slices.ContainsFunc(rules.Rules(), func(r *alarmrule.Rule) bool {
		return slices.ContainsFunc(r.Shelves, func(s alarmrule.Shelf) bool { return s.Until.After(from) && !s.Until.After(to) })
	})
}

// run scans the shard's devices in chunks, and makes each device whose alarm state is outdated evaluate its
// rules. It then schedules the next scans.
func (p *sweepRun) run(ctx context.Context) error {
	all, err := p.newScan(p.at.Shard(), 0)
	if err == nil && len(p.scopes) == 0 { // no tenant has rules, so only look for state that removed rules left behind
		all.next = nil
		err = p.env.State.Scan(p.at.Shard(), wire.ClassRuleState, nil, nil, false, func(key, _ []byte) bool {
			all.next = slices.Clone(key)
			return false
		})
	}
	var worked time.Duration
	for err == nil && all.next != nil {
		began := time.Now()
		err = all.chunk(p.visit)
		worked += time.Since(began)
		for tenant, sc := range p.scopes {
			reviewErr := p.In(tenant).reviewStaleDevices(ctx, p.at, sc)
			err = cmp.Or(err, reviewErr, ctx.Err())
		}
		if all.next != nil {
			p.rest(ctx, began)
		}
	}
	p.schedule(worked)
	return err
}

// rest pauses after a chunk that began at the given time, to leave half of the core to the devices.
func (p *sweepRun) rest(ctx context.Context, began time.Time) {
	timing.Sleep(ctx, min(time.Since(began), lookEvery))
	p.door.YieldToDevices(ctx, owner.ShortYield)
}

// schedule sets the times of the shard's next device scans, so that a costly scan runs less often. The
// argument worked is the time that this scan spent working. To estimate the node's total load, schedule
// assumes that its other shards cost the same.
func (p *sweepRun) schedule(worked time.Duration) {
	led := 0
	for shard := range ids.Shard(p.env.Shards) {
		if p.door.Leads(shard) == nil {
			led++
		}
	}
	p.isSmall = p.size*led <= smallFleet && len(p.scopes) > 0
	worked *= time.Duration(led)
	if p.isSmall { // for a small fleet, a long time only means that the machine stalled
		worked = 0
	}
	hadOnlySilence := true
	for tenant, b := range p.library.books {
		judged := cmp.Or(p.scopes[tenant], new(scope)).judged
		hadOnlySilence = hadOnlySilence && slices.Equal(judged, b.onSilence)
	}
	if p.isWhole {
		p.lastWhole, p.nextWhole = p.began, p.began.Add(min(max(wholeRest*worked, wholeEvery), longestWholePause))
	}
	if hadOnlySilence {
		p.nextSilence = p.began.Add(min(max(silenceRest*worked, silenceEvery), longestSilencePause))
	}
}

// visit evaluates the alarm rules for one device without changing anything, and adds the device to the rules'
// counts. If the outcome differs from the device's stored alarm state, visit queues the device so that its
// state machine repeats the evaluation. It always returns true, so that the scan continues.
func (p *sweepRun) visit(d *device) bool {
	p.size += max(1, len(p.library.of(d.tenant).rules))
	sc := p.scopes[d.tenant]
	if sc == nil && p.isWhole && d.contact.Rules {
		sc = &scope{book: emptyBook, isWhole: true}
		p.scopes[d.tenant] = sc
	}
	if sc == nil || d.isExempt() {
		return true
	}
	var stored []byte
	if sc.isWhole || d.contact.RulesSilence {
		stored = d.ruleState()
	}
	p.state, _ = alarmrule.ParseState(stored) // ignore a damaged record, as the endpoint does
	hasChanged := func() bool {
		p.scratch = p.state.Append(p.scratch[:0])
		return !bytes.Equal(p.scratch, stored)
	}
	p.judge = alarmrule.Judge{Device: d, State: &p.state, Now: p.began}
	p.judge.KeepOnly(sc.set)
	sc.hasOrphans = sc.hasOrphans || hasChanged()
	for _, r := range sc.judged {
		p.judge.Review(r)
		if r.InScope(d) {
			p.count(r, d)
		}
	}
	if since := p.judge.Waiting; !since.IsZero() {
		p.due[d.tenant] = append(p.due[d.tenant], dueDevice{d.id, since.UnixNano()})
	}
	if hasChanged() || sc.isWhole && p.hasOutdatedObservations(d, sc) {
		sc.stale = append(sc.stale, d.id)
	}
	return true
}

// count adds the device to the counts of alarm rule r, including the counts per radio cell from which mass
// outages are detected.
func (p *sweepRun) count(r *alarmrule.Rule, d *device) {
	t := p.tallies[d.tenant][r.Name]
	t.Devices++
	t.Open += p.judge.CountOpen(r)
	if why, _ := r.BlindFor(d, p.began, d.isObserved); why != "" {
		t.Blind++
	}
	if !r.Floods() || d.facts.Last.IsZero() || d.facts.Suspended || d.facts.SignedOff || d.UnderMaintenance() {
		return
	}
	isMissing := r.IsMissing(&d.facts, p.began)
	for _, cell := range [...]string{alarmrule.WholeScope, search.CellOf(d.glimpse.Fragments)} {
		if cell != "" {
			t.Expected[cell]++
			if isMissing {
				t.Missing[cell]++
			}
		}
	}
}

// hasOutdatedObservations reports whether the device's observations must be updated, because they no longer match what the
// alarm rules need. It returns false for a sleeping device that has not checked in since the definitions
// changed, because that device's next check-in updates its observations anyway.
func (p *sweepRun) hasOutdatedObservations(d *device, sc *scope) bool {
	switch c := &d.contact; {
	case sc.observed == 0 && !sc.reobserves, !c.Registered:
		return false
	case !c.Listens(p.began, p.env.Settings()) && c.LastContact.Before(p.env.ProtocolsChanged(p.began)):
		return false
	}
	return sc.reobserves && len(d.registration().Observations) > 0 || d.registration().LacksPlanned(d.resourcesToObserve(sc.set))
}

// reviewStaleDevices makes the devices in sc.stale evaluate their alarm rules, and waits until they have finished.
// These are the devices whose alarm state the scan has just found to be outdated.
func (s *Service) reviewStaleDevices(ctx context.Context, at owner.Here, sc *scope) error {
	var review endpoint.ReviewRules
	if sc.hasOrphans {
		version, err := newestVersion.Call(ctx, s, owner.In(ids.System))
		review.Complete = err == nil && version == sc.version // otherwise a later sweep clears the state of unknown rules
	}
	stale := sc.stale
	sc.stale = nil
	sc.hasOrphans = false
	return reviewAll(ctx, at, stale, review)
}

// reviewAll makes the devices evaluate their alarm rules, by sending each the event review. It handles reviewBatchSize
// devices at a time and waits for each batch. It stops after the first batch that has an error.
func reviewAll(ctx context.Context, at owner.Here, devices []ids.Endpoint, review endpoint.ReviewRules) (err error) {
	for some := range slices.Chunk(devices, reviewBatchSize) {
		done := make(chan error, len(some))
		ev := review
		ev.Reply = func(err error) { done <- err }
		for _, id := range some {
			if err := at.Post(id, &ev); err != nil {
				done <- err
			}
		}
		for range some {
			commitErr := owner.Settled(ctx, done, nil)
			err = cmp.Or(err, commitErr)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
