package subscriptions

import (
	"context"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

const (
	// tokenPoll is how often the API token of an MQTT command connection is checked, so that an idle
	// connection closes soon after its token becomes invalid. The token is also checked for each
	// command.
	tokenPoll = time.Second
	// brokerPatience is how long a request that creates or updates a subscription waits for the MQTT
	// broker to accept the subscription to commands.
	brokerPatience = 1500 * time.Millisecond
)

// awaitCommands waits, for at most brokerPatience, until the given revision of a subscription has subscribed
// to its MQTT command topics or has failed to do so. The wait is needed because a broker discards commands
// that are published before then. Only the leader of one shard (see homeOf) receives the commands, so
// awaitCommands returns immediately for any other shard.
func (s *shared) awaitCommands(ctx context.Context, shard ids.Shard, tenant string, revision uint64) {
	ctx, cancel := context.WithTimeout(ctx, brokerPatience)
	defer cancel()
	for _, e := range s.listEntries() {
		d := &e.definition
		if d.tenant != tenant || d.Revision != revision || !d.Record.Target.Commands || e.stop == nil || s.homeOf(d) != shard {
			continue
		}
		for e.health.commandsTried.Load() < revision && timing.Sleep(ctx, revisionPoll) {
		}
	}
}

// receiveCommands receives the commands from a subscription's MQTT broker and turns them into
// operations. It reconnects after every failure, and runs until ctx is done.
func (s *shared) receiveCommands(ctx context.Context, d *definition, h *health) {
	report := func(problem string, failing bool) {
		if problem != "" {
			problem = "commands: " + problem
		}
		s.reportFromHome(d, h, problem, failing)
		h.commandsTried.Store(d.Revision)
	}
	c, err := s.openTarget(d)
	if err != nil {
		report(err.Error(), true)
		<-ctx.Done()
		return
	}
	submitter := &CommandSubmitter{
		API: s.o.API, Tenant: access.Named(d.tenant), Token: c.CommandToken, Source: s.o.Log.Renderer.Source(d.tenant),
		Delayed: func(reason string) { report("a command failed and is being retried: "+reason, true) },
	}
	handler := target.CommandHandler{
		Tenant:     submitter.Tenant,
		Connected:  func(resumed bool, expiry time.Duration) { s.noteSession(ctx, d, h, resumed, expiry) },
		Subscribed: func() { report("", false) },
		Handle: func(ctx context.Context, c target.Command) (refusal *feed.Message, err error) {
			refusal, err = submitter.Submit(ctx, c)
			if err == nil {
				report("", false)
			}
			return refusal, err
		},
		Unpublished: func(err error) {
			report("cannot publish the error response to a rejected command: "+err.Error(), false)
		},
	}
	env := s.envOf(d)
	env.Subscription += fmt.Sprintf("-%08x", d.Record.CommandSession)
	for pause := firstBackoff; ; pause = min(2*pause, maxBackoff) {
		start := time.Now()
		err := whileValid(ctx, submitter.CheckToken, func(ctx context.Context) error {
			return target.ReceiveCommands(ctx, c, env, handler)
		})
		if ctx.Err() != nil {
			return
		}
		report(err.Error(), true)
		if time.Since(start) > maxBackoff {
			pause = firstBackoff
		}
		if !timing.Sleep(ctx, pause) {
			return
		}
	}
}

// whileValid calls the function run, and lets it continue only while the function check succeeds. It calls
// check once beforehand, and does not start run if that fails. It then calls check every tokenPoll, and
// cancels the context of run on failure. The result is the first error from either function.
func whileValid(ctx context.Context, check func() error, run func(context.Context) error) error {
	if err := check(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	checked := make(chan struct{})
	go func() {
		defer close(checked)
		for timing.Sleep(ctx, tokenPoll) {
			if err := check(); err != nil {
				cancel(err)
			}
		}
	}()
	cancel(run(ctx))
	<-checked
	return context.Cause(ctx)
}
