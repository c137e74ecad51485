package subscriptions

import (
	"context"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/node/internal/dataout/target"
)

// homePoll is how soon a node notices that it leads the home shard of a subscription.
const homePoll = 250 * time.Millisecond

// homeOf returns the shard whose leader does for a subscription what a cluster must do only once:
// it sends the mail, or receives the commands.
func (s *shared) homeOf(d *definition) ids.Shard {
	return ids.Shard(d.Record.ID % uint64(s.env.Shards))
}

// runAtHome calls work again and again while this node leads the home shard, until ctx is done. The
// context of work ends with the lead.
func (s *shared) runAtHome(ctx context.Context, d *definition, h *health, work func(context.Context, *definition, *health)) {
	repeat(ctx, homePoll, func() {
		lead := s.currentLeads()[s.homeOf(d)]
		if lead == nil || ctx.Err() != nil {
			return
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(lead, cancel)()
		work(ctx, d, h)
		h.setHomeState(time.Now(), "", false)
	})
}

// setHomeState notes a problem of the work at the home shard, unless it is "". It returns true if
// that work has begun or ceased to fail.
func (h *health) setHomeState(now time.Time, problem string, failing bool) (changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if problem != "" {
		h.lastError = &Problem{now.UTC().Truncate(time.Millisecond), problem}
		h.figures.Failures++
	}
	changed, h.homeFailing = failing != h.homeFailing, failing
	return changed
}

// reportFromHome is setHomeState, and logs a change.
func (s *shared) reportFromHome(d *definition, h *health, problem string, failing bool) {
	if h.setHomeState(time.Now(), problem, failing) {
		s.logState(d, failing, problem)
	}
}

// envOf returns what the target of a subscription needs to know.
func (s *shared) envOf(d *definition) target.Env {
	return target.Env{Guard: s.o.Guard, Node: s.o.Node, Subscription: strconv.FormatUint(d.Record.ID, 36)}
}

// checkAtNode refuses a checked target that this node's settings or logins do not allow.
func (s *shared) checkAtNode(d *definition, c *target.Config) error {
	if err := format.Require(s.env.FormatLevel(), c.FormatLevel(), "have verify, or a ca of more than 32 KiB,"); err != nil {
		return &target.FieldError{Field: "ca", Reason: strings.TrimSuffix(err.Error(), ".")}
	}
	if c.Type == target.TypeMail {
		if err := s.o.Mail.CheckRecipients(c.To); err != nil {
			return &target.FieldError{Field: "to", Reason: err.Error()}
		}
	}
	if c.Commands {
		if _, err := s.o.API.Authorize(access.Named(d.tenant), c.CommandToken); err != nil {
			return &target.FieldError{Field: "commandToken", Reason: err.Error()}
		}
	}
	return nil
}
