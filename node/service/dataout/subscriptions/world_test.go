package subscriptions_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/subscriptions/subscriptionstest"
	"dormouse/node/service/dataout/target"
)

type (
	change = subscriptions.Change
	opened = subscriptionstest.Opened
)

var ann = &access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.AllPermissions}

// world is a node whose targets note what they accept.
type world struct {
	*subscriptionstest.Node
	*testing.T
	ctx context.Context

	mu       sync.Mutex
	accepted map[string][]feed.Message // by the name of the subscription
	calls    []time.Time
}

// scenario runs a test in a world of its own, whose clock moves only while all wait.
func scenario(t *testing.T, keep feed.Retention, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{Node: subscriptionstest.New(t, nil, keep), T: t, ctx: t.Context(), accepted: map[string][]feed.Message{}}
		w.judge(nil)
		test(w)
	})
}

// judge makes targets accept messages one by one, until f returns an error. A nil f accepts all.
func (w *world) judge(f func(m *feed.Message) error) {
	w.Answer(func(_ context.Context, to opened, batch []feed.Message) (int, error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.calls = append(w.calls, time.Now())
		for i := range batch {
			if f != nil {
				if err := f(&batch[i]); err != nil {
					return i, err
				}
			}
			w.accepted[nameOf(to)] = append(w.accepted[nameOf(to)], batch[i])
		}
		return len(batch), nil
	})
}

func (w *world) failWith(err error) { w.judge(func(*feed.Message) error { return err }) }

// refuse makes targets refuse the messages whose names begin with a prefix.
func (w *world) refuse(prefix string) {
	w.judge(func(m *feed.Message) error {
		if strings.HasPrefix(m.Endpoint, prefix) {
			return &target.RefusedError{Reason: "400", Among: 1}
		}
		return nil
	})
}

func hook(name string) *target.Config {
	return &target.Config{Type: "webhook", URL: "https://example.com/" + name}
}

func nameOf(to opened) string { return strings.TrimPrefix(to.URL, "https://example.com/") }

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// add creates a subscription of acme to alarms.
func (w *world) add(name string) subscriptions.Subscription {
	w.Helper()
	made, err := w.Create(w.ctx, ann, change{Name: name, Kinds: []string{"alarms"}, Target: hook(name)})
	w.check(err)
	return made
}

func (w *world) update(name string, c change) {
	w.Helper()
	_, err := w.Update(w.ctx, ann, name, c)
	w.check(err)
}

// alarms commits alarms of acme, whose names have blanks between them.
func (w *world) alarms(shard ids.Shard, names string) {
	w.Helper()
	w.Commit("acme", shard, changelog.Alarms, strings.Fields(names)...)
}

func numbered(prefix string, n int) string {
	var names []string
	for i := range n {
		names = append(names, fmt.Sprint(prefix, i))
	}
	return strings.Join(names, " ")
}

func (w *world) wait(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// takeAccepted returns what a subscription's target has accepted since the last call.
func (w *world) takeAccepted(name string) []feed.Message {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer delete(w.accepted, name)
	return w.accepted[name]
}

func (w *world) takeCalls() []time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer func() { w.calls = nil }()
	return w.calls
}

// want waits, and compares the names of what takeAccepted returns, shard by shard. Gaps in a row
// count as one.
func (w *world) want(after time.Duration, name, want string) {
	w.Helper()
	w.wait(after)
	messages := w.takeAccepted(name)
	slices.SortStableFunc(messages, func(a, b feed.Message) int { return int(a.Shard) - int(b.Shard) })
	var got []string
	for _, m := range messages {
		if m.Type == feed.TypeGap {
			if m.Endpoint = "gap"; len(got) > 0 && got[len(got)-1] == "gap" {
				continue
			}
		}
		got = append(got, m.Endpoint)
	}
	if !slices.Equal(got, strings.Fields(want)) {
		w.Errorf("%s has got %q, want %q", name, got, want)
	}
}

func (w *world) status(name string) subscriptions.Status {
	w.Helper()
	s, err := w.Get(w.ctx, "acme", name)
	w.check(err)
	return *s.Status
}

// deadLetters returns their names, the oldest first.
func (w *world) deadLetters(name string) string {
	w.Helper()
	list, err := w.DeadLetters(ann, name, "", 10_000)
	w.check(err)
	var names []string
	for _, l := range slices.Backward(list) {
		names = append(names, l.Endpoint)
	}
	return strings.Join(names, " ")
}

// rewind moves a subscription, and returns the effects that need consent.
func (w *world) rewind(name string, to time.Time) []platform.Effect {
	w.Helper()
	p, err := w.PlanRewind(w.ctx, ann, name, to)
	w.check(err)
	_, err = w.Rewind(w.ctx, ann, p)
	w.check(err)
	return p.Effects
}

// remove removes a subscription, and returns the effects that need consent.
func (w *world) remove(by *access.Principal, name string) []platform.Effect {
	w.Helper()
	p, err := w.PlanRemoval(w.ctx, by, name)
	w.check(err)
	w.check(w.Remove(w.ctx, by, p))
	return p.Effects
}
