package login

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
)

// summaryPeriod is how long failed logins are collected for one summary, and the pause between attempts to report used codes.
const summaryPeriod = 10 * time.Second

// loginUpkeep holds what logins have to tell the leader of the system group, but do not wait for. Its collections are limited
// by the numbers of users and sessions.
type loginUpkeep struct {
	hasUses, hasReports chan struct{}

	mu       sync.Mutex
	used     map[access.TokenID]bool // the sessions to extend
	failures map[account]failures
	codes    []codeUse // accepted without a majority
}

func newLoginUpkeep() loginUpkeep {
	return loginUpkeep{
		hasUses: make(chan struct{}, 1), hasReports: make(chan struct{}, 1),
		used: map[access.TokenID]bool{}, failures: map[account]failures{},
	}
}

func (u *loginUpkeep) noteUse(session access.TokenID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.used[session] = true
	timing.Wake(u.hasUses)
}

func (u *loginUpkeep) takeUses() []access.TokenID {
	u.mu.Lock()
	defer u.mu.Unlock()
	list := slices.Collect(maps.Keys(u.used))
	clear(u.used)
	return list
}

func (u *loginUpkeep) countFailure(of account, count func(*failures)) {
	u.mu.Lock()
	defer u.mu.Unlock()
	f := u.failures[of]
	count(&f)
	u.failures[of] = f
	timing.Wake(u.hasReports)
}

// forgetMissingCode takes back the request with which a client has found out that it needs a code.
func (u *loginUpkeep) forgetMissingCode(of account) {
	u.mu.Lock()
	defer u.mu.Unlock()
	f := u.failures[of]
	f.MissingCodes = max(0, f.MissingCodes-1)
	u.failures[of] = f
	if f.MissingCodes+f.WrongCodes+f.WrongPasswords+f.RejectedSignOns+f.Locks+f.WhileLocked == 0 {
		delete(u.failures, of)
	}
}

// takeReports keeps the codes, which forgetCode removes one by one.
func (u *loginUpkeep) takeReports() (list []failureSummary, codes []codeUse) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for of, f := range u.failures {
		list = append(list, failureSummary{of, f})
	}
	clear(u.failures)
	return list, slices.Clone(u.codes)
}

func (u *loginUpkeep) hasCode(use codeUse) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Contains(u.codes, use)
}

// addCode reports whether the code is new.
func (u *loginUpkeep) addCode(use codeUse) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if slices.Contains(u.codes, use) {
		return false
	}
	u.codes = append(u.codes, use)
	timing.Wake(u.hasReports)
	return true
}

func (u *loginUpkeep) forgetCode(use codeUse) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.codes = slices.DeleteFunc(u.codes, func(other codeUse) bool { return other == use })
}

// keepLogins sends what the upkeep collects, until ctx ends.
func (s *Service) keepLogins(ctx context.Context) {
	var due <-chan time.Time
	for {
		select {
		case <-s.upkeep.hasUses:
			limited, cancel := context.WithTimeout(ctx, leaderWithin)
			_ = extendSessions.Do(limited, s, nil, s.upkeep.takeUses()) // the next use of a session tries again
			cancel()
		case <-s.upkeep.hasReports:
			if due == nil {
				due = time.After(summaryPeriod)
			}
		case <-due:
			due = nil
			s.sendReports(ctx, writeWithin)
		case <-ctx.Done():
			s.sendReports(context.WithoutCancel(ctx), lastWords)
			return
		}
	}
}

func (s *Service) sendReports(ctx context.Context, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	summaries, codes := s.upkeep.takeReports()
	s.reportFailures(ctx, summaries)
	for _, use := range codes {
		err := spendCode.Do(ctx, s, nil, use)
		if err != nil {
			timing.Wake(s.upkeep.hasReports)
			return
		}
		s.upkeep.forgetCode(use)
	}
}
