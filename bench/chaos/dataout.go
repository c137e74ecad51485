package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/chaos/history"
	"dormouse/internal/util/timing"
)

// Names of the faults that need Options.DataOut.
const (
	awayName     = "away"
	awayKillName = "away-kill"
)

// subscribe has the cluster send all values to the webhook. The sensor gets a definition, so that
// a notification in plain text is a number.
func (r *run) subscribe(ctx context.Context) error {
	base := r.cluster.api(0)
	if err := api.MapTemperature(ctx, base); err != nil {
		return err
	}
	body := fmt.Appendf(nil, `{"name":"chaos","kinds":["values"],"target":{"type":"webhook","url":"http://%s/"}}`, r.webhook.address)
	err := until(ctx, func(ctx context.Context) error { // a new cluster may not have its format level yet
		_, err := api.Call(ctx, http.MethodPost, base+"/service/lwm2m-agent/subscriptions", body)
		return err
	})
	if err != nil {
		return fmt.Errorf("chaos: cannot create the webhook subscription: %w", err)
	}
	return nil
}

// awaitDeliveries waits until all acknowledged values have arrived, or Options.Settle is over.
func (r *run) awaitDeliveries(ctx context.Context) {
	if r.webhook == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.options.Settle)
	defer cancel()
	for {
		events, _ := r.log.Events() // judge reports the error
		left := history.Check(events, history.Rules{}).Violations[history.Undelivered]
		if left == 0 || !timing.Sleep(ctx, time.Second) {
			r.say("%d acknowledged values have not reached the webhook", left)
			return
		}
	}
}

// takeTargetAway has the webhook fail for a while.
func (t *trouble) takeTargetAway(ctx context.Context, _ int) error {
	t.webhook.fail()
	timing.Sleep(ctx, t.last())
	return t.webhook.recover()
}

// killWhileTargetIsAway kills a node that has changes to deliver, so that other nodes inherit them.
func (t *trouble) killWhileTargetIsAway(ctx context.Context, node int) error {
	t.webhook.fail()
	timing.Sleep(ctx, t.last()/2)
	err := t.kill(ctx, node)
	return errors.Join(err, t.webhook.recover())
}
