package fleet

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/transport/refusals"
)

// cancelledContext returns the context of a caller that has stopped waiting.
func cancelledContext() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

// overlap runs first for a caller that gives up while its turn is still queued. It then starts
// second, and lets the shard work only when second can get no further. It returns second's error.
func (n *node) overlap(t *testing.T, first, second func(context.Context) error) error {
	t.Helper()
	resume := n.gate.Pause()
	defer resume()
	if err := first(cancelledContext()); !errors.Is(err, context.Canceled) {
		t.Fatalf("the cancelled call returned %v", err)
	}
	done := make(chan error, 1)
	go func() { done <- second(t.Context()) }()
	synctest.Wait()
	resume()
	err := <-done
	if synctest.Wait(); n.objects.Len()+n.keys.Len() != 0 {
		t.Errorf("%d object locks and %d key locks are left", n.objects.Len(), n.keys.Len())
	}
	return err
}

func (n *node) createAgent(t *testing.T) ids.Object {
	t.Helper()
	m, err := n.CreateObject(t.Context(), change(t, `{"c8y_IsDevice":{},"com_cumulocity_model_Agent":{}}`), api.IdempotencyKey{})
	if err != nil {
		t.Fatal(err)
	}
	return m.ID
}

func TestUpdateAfterCancelledUpdateKeepsBoth(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		id := n.createAgent(t)
		update := func(body string) func(context.Context) error {
			return func(ctx context.Context) error {
				_, err := n.UpdateObject(ctx, id, change(t, body))
				return err
			}
		}
		if err := n.overlap(t, update(`{"first":1}`), update(`{"second":2}`)); err != nil {
			t.Fatal(err)
		}
		if m, err := n.Object(t.Context(), id); err != nil || !m.Has("first") || !m.Has("second") {
			t.Errorf("the object has the fragments %s, error %v", m.Fragments.Append(nil), err)
		}
	})
}

func TestAgentReportAfterCancelledReportSeesItsStatus(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		op, err := n.CreateOperation(t.Context(), platform.NewOperation{Device: n.createAgent(t), Text: "restart"}, api.IdempotencyKey{})
		if err != nil {
			t.Fatal(err)
		}
		report := func(status platform.Status) func(context.Context) error {
			return func(ctx context.Context) error {
				_, err := n.UpdateOperation(ctx, op.ID, platform.OperationChange{Status: status})
				return err
			}
		}
		if err := n.overlap(t, report(platform.Successful), report(platform.Executing)); !errors.Is(err, api.ErrConflict) {
			t.Errorf("a successful operation was set to EXECUTING: %v", err)
		}
	})
}

func TestRepeatAfterCancelledRequestFindsItsKey(t *testing.T) {
	for _, kind := range []string{"object", "operation of a device", "operation of an agent"} {
		t.Run(kind, func(t *testing.T) {
			inTime(t, func(t *testing.T, n *node) {
				class, device := wire.ClassOperation, n.device("d", sleeper).Object()
				if kind == "operation of an agent" {
					device = n.createAgent(t)
				}
				create := func(ctx context.Context) (err error) {
					if kind == "object" {
						class = wire.ClassObject
						_, err = n.CreateObject(ctx, platform.ObjectChange{}, key("k", "body"))
					} else {
						_, err = n.CreateOperation(ctx, platform.NewOperation{Device: device, Text: "read /3"}, key("k", "body"))
					}
					return err
				}
				if err := n.overlap(t, create, create); err != nil || n.count(class) != 1 {
					t.Errorf("%d were created, error %v", n.count(class), err)
				}
			})
		})
	}
}

// The shard runs these turns while the callers return, so the race detector sees any shared result.
func TestCancelledCallsShareNoResultWithTheShard(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.env.Tracer = refusals.NewTracer()
		id := n.device("d", sleeper).Object()
		n.gate.Pause()()
		for range 20 {
			if until, err := n.Record(cancelledContext(), id, true); err != nil && !until.IsZero() {
				t.Errorf("Record returned %v together with %v", until, err)
			}
			if m, err := n.Messages(cancelledContext(), id, 0, 10); err != nil && m.Endpoint != "" {
				t.Errorf("Messages returned %+v together with %v", m, err)
			}
		}
		synctest.Wait()
		if m, err := n.Messages(t.Context(), id, 0, 10); err != nil || m.Endpoint != "d" || m.Until.IsZero() {
			t.Errorf("the cancelled calls did not start the recording: %+v, %v", m, err)
		}
	})
}
