package fleet

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// A device that speaks no LwM2M has its operations stored for its agent, which reports their
// results.
func TestOperationsOfAnAgent(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx := context.Background()
		relay, err := n.CreateObject(ctx, change(t, `{"name":"relay","c8y_IsDevice":{}}`), api.IdempotencyKey{})
		if err != nil {
			t.Fatal(err)
		}
		group, _ := n.CreateObject(ctx, change(t, `{"name":"group"}`), api.IdempotencyKey{})
		wanted := platform.NewOperation{Device: relay.ID, Fragments: fragments(t, `{"c8y_Relay":{"relayState":"OPEN"},"description":"open"}`)}
		key := api.NewIdempotencyKey("/", "once", nil)
		op, err := n.CreateOperation(ctx, wanted, key)
		if err != nil || op.Status != platform.Pending || op.DeviceName != "relay" || op.Fragments.Get("c8y_Relay") == nil || op.Waiting == nil || op.Waiting.Reason != platform.WaitsForAgent {
			t.Fatalf("%+v, %v", op, err)
		}
		if again, err := n.CreateOperation(ctx, wanted, key); err != nil || again.ID != op.ID {
			t.Errorf("the same request again: %+v, %v", again, err)
		}
		if _, err := n.CreateOperation(ctx, platform.NewOperation{Device: group.ID, Text: "x"}, api.IdempotencyKey{}); !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("of a group: %v", err)
		}
		update := func(text string) (platform.Operation, error) {
			c, err := platform.ParseOperationChange([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			return n.UpdateOperation(ctx, op.ID, c)
		}
		pass(time.Minute)
		if op, err = update(`{"status":"EXECUTING"}`); err != nil || op.Status != platform.Executing || op.Waiting != nil || !op.Updated.Equal(begin.Add(time.Minute)) {
			t.Errorf("%+v, %v", op, err)
		}
		if _, err := update(`{"status":"PENDING"}`); !errors.Is(err, api.ErrConflict) {
			t.Errorf("back to PENDING: %v", err)
		}
		op, err = update(`{"status":"SUCCESSFUL","c8y_Relay":{"relayState":"OPEN","since":5},"description":null,"c8y_Command":{"result":"done"}}`)
		if err != nil || op.Status != platform.Successful || op.Result != "done" || op.Fragments.Get("description") != nil || !strings.Contains(string(op.Fragments.Get("c8y_Relay")), "since") {
			t.Errorf("%+v, %v", op, err)
		}
		if _, err := update(`{"status":"FAILED"}`); !errors.Is(err, api.ErrConflict) {
			t.Errorf("it has ended: %v", err)
		}
		for _, filter := range []api.OperationFilter{{}, {Device: relay.ID, HasDevice: true}, {Status: platform.Successful}, api.OperationFilter{}.With(platform.Failed).With(platform.Successful), {FragmentType: "c8y_Relay"}} {
			if list, err := n.Operations(ctx, filter, api.Page{Size: 5}); err != nil || len(list.Items) != 1 || list.Items[0].ID != op.ID {
				t.Errorf("%+v: %+v, %v", filter, list, err)
			}
		}
		for range n.env.Config.MaxQueued {
			if _, err := n.CreateOperation(ctx, wanted, api.IdempotencyKey{}); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := n.CreateOperation(ctx, wanted, api.IdempotencyKey{}); !errors.Is(err, api.ErrLimit) {
			t.Errorf("one too many: %v", err)
		}
		if err := n.DeleteOperation(ctx, op.ID); err != nil {
			t.Error(err)
		}
		if err := n.DeleteObject(ctx, relay.ID, api.Cascade{}); err != nil || n.count(wire.ClassOperation)+n.count(wire.ClassByDevice)+n.count(wire.ClassActive) != 0 {
			t.Errorf("its operations stay: %v", err)
		}
	})
}

// For an LwM2M device, a fragment of an operation becomes a command. A fragment that stands for
// no command is refused.
func TestFragmentsOfDevices(t *testing.T) {
	n := newNode()
	e := n.device("d", sleeper)
	op, err := n.CreateOperation(context.Background(), platform.NewOperation{Device: e.Object(), Fragments: fragments(t, `{"c8y_Restart":{}}`)}, api.IdempotencyKey{})
	if err != nil || op.Text != "execute /3/0/4" || op.Fragments.Get("c8y_Restart") == nil {
		t.Errorf("%+v, %v", op, err)
	}
	if _, err := n.CreateOperation(context.Background(), platform.NewOperation{Device: e.Object(), Fragments: fragments(t, `{"c8y_Relay":{}}`)}, api.IdempotencyKey{}); !errors.Is(err, platform.ErrShape) {
		t.Error(err)
	}
	if _, err := n.UpdateOperation(context.Background(), op.ID, platform.OperationChange{Status: platform.Failed, Fragments: fragments(t, `{"x":1}`)}); !errors.Is(err, platform.ErrShape) {
		t.Error(err)
	}
}

// A pending operation says why it waits, and until when if that is known.
func TestWaiting(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		now := time.Now()
		for name, c := range map[string]struct {
			device func(*endpoint.Registration, *endpoint.Contact)
			before int
			reason platform.WaitingReason
			text   string
			until  time.Time
		}{
			"sleeps":   {sleeper, 0, platform.WaitsForDevice, "expected by 2026-11-01 12:10 UTC.", now.Add(10 * time.Minute)},
			"third":    {sleeper, 2, platform.WaitsForDevice, "Earlier operations in the queue: 2.", now.Add(10 * time.Minute)},
			"for ever": {func(r *endpoint.Registration, c *endpoint.Contact) { c.Asleep, c.Lifetime, r.Lifetime = true, 0, 0 }, 0, platform.WaitsForDevice, "not known", time.Time{}},
			"late": {func(_ *endpoint.Registration, c *endpoint.Contact) {
				c.Asleep, c.LastUpdate = true, now.Add(-time.Hour)
			}, 0, platform.WaitsForDevice, "was expected by 2026-11-01 11:10 UTC and is late", time.Time{}},
			"suspended": {func(_ *endpoint.Registration, c *endpoint.Contact) { c.Suspended = true }, 0, platform.WaitsForResumption, "suspended", time.Time{}},
			"gone":      {func(r *endpoint.Registration, c *endpoint.Contact) { r.Registered, c.Registered = false, false }, 0, platform.WaitsForReturn, "last seen at 2026-11-01 12:00 UTC", time.Time{}},
			"never": {func(r *endpoint.Registration, c *endpoint.Contact) {
				r.Registered, c.Registered, c.LastContact, c.LastUpdate = false, false, time.Time{}, time.Time{}
			}, 0, platform.WaitsForFirst, "never connected", time.Time{}},
			"only a handshake": {func(r *endpoint.Registration, c *endpoint.Contact) {
				r.Registered, c.Registered, c.LastContact, c.LastUpdate = false, false, time.Time{}, time.Time{}
				c.Secured, c.Path.Listener = true, wire.SecureListener
			}, 0, platform.WaitsForFirst, "handshake, but has never registered", time.Time{}},
		} {
			e := n.device(name, c.device)
			var last platform.Operation
			for range c.before + 1 {
				var err error
				if last, err = n.CreateOperation(context.Background(), platform.NewOperation{Device: e.Object(), Text: "read /3"}, api.IdempotencyKey{}); err != nil {
					t.Fatalf("%s: %v", name, err)
				}
			}
			shown, err := n.Operation(context.Background(), last.ID)
			if w := shown.Waiting; err != nil || w == nil || w.Reason != c.reason || !strings.Contains(w.Text, c.text) || !w.Until.Equal(c.until) {
				t.Errorf("%s: %+v, %v", name, w, err)
			}
		}
		ended := ids.NextOperation(1, begin, 0)
		n.operation(ended, n.device("ended", nil), 3)
		if shown, err := n.Operation(context.Background(), ended); err != nil || shown.Waiting != nil {
			t.Errorf("%+v, %v", shown.Waiting, err)
		}
	})
}
