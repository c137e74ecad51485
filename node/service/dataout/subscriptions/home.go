package subscriptions

import (
	"context"
	"strconv"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/target"
)

// homePoll is how often a node checks whether it has become responsible for sending a subscription's email or
// receiving its MQTT commands (see homeOf).
const homePoll = 250 * time.Millisecond

// homeOf returns the home shard of a subscription. The leader of that shard does the work that must run
// on only one node of the cluster: sending the subscription's mail or receiving its commands.
func (s *shared) homeOf(d *definition) ids.Shard {
	return ids.Shard(d.Record.ID % uint64(s.env.Shards))
}

// runAtHome runs a subscription's task that only one node of the cluster may run, such as sending email.
// Until ctx is done, it calls work repeatedly whenever this node leads the shard that homeOf assigns to the
// subscription. The context passed to work ends when the node loses that leadership.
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

// setHomeState records whether a subscription is failing to send email or to receive MQTT commands, and
// reports whether that state has changed. If the argument problem is not empty, it becomes the subscription's
// last error.
func (h *health) setHomeState(now time.Time, problem string, failing bool) (changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if problem != "" {
		h.lastError = &Problem{Time: now.UTC().Truncate(time.Millisecond), Message: problem}
		h.figures.Failures++
	}
	changed = failing != h.homeFailing
	h.homeFailing = failing
	return changed
}

// reportFromHome records whether a subscription is failing to send email or to receive MQTT commands (see
// setHomeState). It writes a log entry when the failure begins or ends.
func (s *shared) reportFromHome(d *definition, h *health, problem string, failing bool) {
	if h.setHomeState(time.Now(), problem, failing) {
		s.logState(d, failing, problem)
	}
}

// envOf returns the target.Env that identifies this node and the subscription to the subscription's
// target.
func (s *shared) envOf(d *definition) target.Env {
	return target.Env{Guard: s.o.Guard, Node: s.o.Node, Subscription: strconv.FormatUint(d.Record.ID, 36)}
}

// checkAtNode checks a subscription's target configuration against this node's environment: the allowed
// email recipients, and the validity of the API token for commands. The configuration itself
// must already have been validated.
func (s *shared) checkAtNode(d *definition, c *target.Config) error {
	if c.Type == target.TypeMail {
		if err := s.o.Mail.CheckRecipients(c.To); err != nil {
			return &target.FieldError{Field: "to", Reason: err}
		}
	}
	if c.Commands {
		if _, err := s.o.API.Authorize(access.Named(d.tenant), c.CommandToken); err != nil {
			return &target.FieldError{Field: "commandToken", Reason: err}
		}
	}
	return nil
}
