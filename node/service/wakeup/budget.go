package wakeup

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// A tenant's count of calls is stored beside its definitions, and is deleted with them when the tenant is removed. It is
// no system.Kind, because a call must not add an entry to the audit log.

// countHead gives a stored count the layout of a definition whose revision is 0.
const countHead = "\x01\x00"

// countsAtOnce is the number of calls that one node asks the system group to count concurrently.
const countsAtOnce = 4

func countKey(tenant string) []byte { return []byte(tenant + "\x00waking calls\x00today") }

// tenantCount is the stored count of a tenant's calls, with the failures among them.
type tenantCount struct {
	waking.Count
	Failed      int           `json:"failed,omitempty"`
	LastFailure platform.Wake `json:"lastFailure,omitzero"`
	Failures    []Failure     `json:"failures,omitempty"` // from format level 9 on
}

// maxFailures limits the failed calls that are kept. Each device has only its last one there.
const maxFailures = 10

func putCount(b *wire.Batch, tenant string, c tenantCount) {
	b.Put(wire.ClassDefinition, countKey(tenant), append([]byte(countHead), platform.Encode(c)...))
}

func readCount(g *system.Group, tenant string) (c tenantCount, err error) {
	value, found, err := g.Get(wire.ClassDefinition, countKey(tenant))
	if found && (len(value) < len(countHead) || json.Unmarshal(value[len(countHead):], &c) != nil) {
		err = fmt.Errorf("cannot decode the stored count of calls: %w", wire.ErrFields)
	}
	return c, err
}

type countArgs struct {
	Tenant   string `json:"tenant"`
	Revision uint64 `json:"revision,string"` // of the webhook that is about to be called
}

// countCall may be repeated, because counting a call twice keeps the limit.
var countCall = system.NewMethod("countWakeCall", owner.Again, (*Service).countAtLeader)

// count counts a call against the tenant's limit, and reports whether the call may be made.
func (s *Service) count(ctx context.Context, a countArgs) (isGranted bool, err error) {
	select {
	case s.counting <- struct{}{}:
		defer func() { <-s.counting }()
		return countCall.Call(ctx, s, nil, a)
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// countAtLeader denies a call if the limit is reached or the webhook has changed. The caller's replica of the system
// group soon shows which of the two has happened.
func (s *Service) countAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, a *countArgs) (isGranted bool, err error) {
	err = s.o.Group.Turn(ctx, at, nil, func(c *system.Change) error {
		d, err := s.load(a.Tenant)
		if err != nil {
			return err
		}
		count, err := readCount(c.Group, a.Tenant)
		today := s.today()
		isGranted = err == nil && d.Revision == a.Revision && count.On(today) < d.Record.PerDay
		if isGranted {
			if count.On(today) == 0 { // the failures belong to an earlier day
				count = tenantCount{}
			}
			count.Count = count.Add(today)
			putCount(&c.Batch, a.Tenant, count)
		}
		return err
	})
	return isGranted && err == nil, err
}

type failureArgs struct {
	Tenant string        `json:"tenant"`
	Call   platform.Wake `json:"call"`
	Device ids.Object    `json:"device,omitempty,string"`
}

// countFailure may be repeated, because nothing is decided by the number of failures.
var countFailure = system.NewMethod("countWakeFailure", owner.Again, (*Service).countFailureAtLeader)

// noteFailure counts a call that the provider has not accepted.
func (s *Service) noteFailure(ctx context.Context, tenant string, device ids.Endpoint, call platform.Wake) error {
	select {
	case s.counting <- struct{}{}:
		defer func() { <-s.counting }()
		_, err := countFailure.Call(ctx, s, nil, failureArgs{tenant, call, device.Object()})
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *Service) countFailureAtLeader(ctx context.Context, at owner.Here, _ *access.Principal, a *failureArgs) (isCounted bool, err error) {
	err = s.o.Group.Turn(ctx, at, nil, func(c *system.Change) error {
		count, err := readCount(c.Group, a.Tenant)
		isCounted = err == nil && count.Failed < count.Calls // a removed tenant has no calls
		if !isCounted {
			return err
		}
		failures := count.Failures
		if a.Device != 0 && s.o.Group.FormatLevel() >= format.Ninth {
			failures = slices.DeleteFunc(failures, func(f Failure) bool { return f.Device == a.Device })
			failures = slices.Insert(failures[:min(len(failures), maxFailures-1)], 0, Failure{a.Device, a.Call.Time, a.Call.Reason})
		}
		putCount(&c.Batch, a.Tenant, tenantCount{count.Count, count.Failed + 1, a.Call, failures})
		return nil
	})
	return isCounted && err == nil, err
}

// WarnOfFailures implements campaigns.WakeCosts.
func (s *Service) WarnOfFailures(tenant string) []string {
	shown, err := s.Get(access.Named(tenant))
	if err != nil || shown.FailedToday == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Waking has failed for %d of the tenant's %s today. The last failure was at %s.",
		shown.FailedToday, human.Count(int64(shown.CallsToday), "call"), shown.LastFailure)}
}

// CountNumbers implements campaigns.WakeCosts.
func (s *Service) CountNumbers(ctx context.Context, tenant string, devices []ids.Object) (int64, error) {
	return s.o.Fleet(tenant).CountWakeNumbers(ctx, devices)
}

// DescribeBudget implements campaigns.WakeCosts.
func (s *Service) DescribeBudget(tenant string) (string, error) {
	shown, err := s.Get(access.Named(tenant))
	if shown.State != On {
		return "Waking is currently " + shown.State + ", so there are no calls unless it is turned on.", err
	}
	return fmt.Sprintf("The tenant's limit is %s a day, with %d left today.",
		human.Count(int64(shown.PerDay), "call"), max(shown.PerDay-shown.CallsToday, 0)), err
}
