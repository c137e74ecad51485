package devicecheck

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/trace"
)

// periods holds the values of the notification attributes pmin (least) and pmax (most).
type periods struct{ least, most time.Duration }

func (p periods) attributes() []string {
	return []string{fmt.Sprintf("pmin=%d", p.least/time.Second), fmt.Sprintf("pmax=%d", p.most/time.Second)}
}

// shortPeriods returns small pmin and pmax values, for test cases that only need the device to send some
// notification soon.
func (t *test) shortPeriods() periods {
	return periods{t.options.Tolerance, t.options.Tolerance + time.Second}
}

// observation describes an observation that the test has started.
type observation struct {
	periods
	paths     []string
	operation string
	response  message
}

// notification is a notification from the message log.
type notification struct {
	message
	blanked, reset bool
}

// notifications returns the notifications in log that belong to the observation.
func (o *observation) notifications(log []trace.Explained) (found []notification) {
	for _, x := range log {
		if x.What != "Notify" {
			continue
		}
		if m := parse(x.Messages[0]); m.Is(o.response.Token) {
			reset := slices.ContainsFunc(x.Messages, func(s trace.Shown) bool { return parse(s).Type == coap.Reset })
			found = append(found, notification{m, x.Blanked, reset})
		}
	}
	return found
}

// pickUnobservedPaths returns the first n candidate paths that the server is not already observing, so that the
// test does not disturb the user's observations. It skips the test if there are too few such paths.
func (t *test) pickUnobservedPaths(n int, candidates ...string) []string {
	r, err := t.server.Registration()
	t.abort(err)
	for _, o := range r.Observations {
		candidates = slices.DeleteFunc(candidates, func(p string) bool { return slices.Contains(o.Paths, p) })
	}
	if len(candidates) < n {
		t.skip("the server already observes the paths that this case needs")
		return make([]string, n)
	}
	return candidates[:n]
}

// pickResourcesToObserve selects n resource paths for the test to observe. It first takes those preferred paths that exist
// on the device, and fills up with resources whose values never change.
func (t *test) pickResourcesToObserve(n int, preferred ...string) []string {
	candidates := slices.DeleteFunc(preferred, func(p string) bool { return !t.known.has(p) })
	for _, c := range t.constants() {
		candidates = append(candidates, c.Path.String())
	}
	t.skipUnless(len(candidates) >= n, "readable resource")
	return t.pickUnobservedPaths(n, candidates...)
}

// observe writes the notification periods to the given paths, and starts an observation of those paths.
func (t *test) observe(p periods, paths []string) *observation {
	for _, each := range paths {
		t.setAttributesForTest(each, p.attributes()...)
	}
	return t.beginObservation(p, paths, "")
}

// beginObservation starts an observation, which is composite if there are several paths, and arranges
// for its cancellation when the test ends. query contains attributes to send with the Observe request.
func (t *test) beginObservation(p periods, paths []string, query string) *observation {
	list := strings.Join(paths, " ")
	var a Answer
	t.onExit(list+" was not observed", func(t *test) {
		if a.is(coap.Content) {
			t.command("", "cancelobservation "+list)
		} else { // a device that ignored the request would also ignore the cancellation
			t.command("", "cancelobservation -p "+list)
		}
	})
	if len(paths) > 1 {
		a = t.command("Observe-Composite "+list, "cobserve "+list)
		t.optionalOperation(a, "Observe-Composite")
	} else {
		a = t.command("Observe "+list+query, "observe "+list+query)
	}
	if query != "" {
		t.optionalOperation(a, "attributes in an Observe")
	}
	t.expectCode(a, coap.Content)
	o := &observation{p, paths, a.Operation, t.responseTo(a)}
	_, observes := o.response.Observe()
	t.skipUnless(observes || len(paths) == 1, "Observe-Composite")
	t.expect(observes, "an Observe option in the response", "none")
	t.expect(a.Error == "", "values that can be read", a.Error)
	return o
}

// expectNotifications waits for the first n notifications of an observation, and checks their timing,
// order and content.
func (t *test) expectNotifications(o *observation, n int) {
	slack := t.options.Tolerance
	patience := time.Duration(n) * (o.most + slack)
	found := o.notifications(t.watch(o.operation, patience, func(log []trace.Explained) bool { return len(o.notifications(log)) >= n }))
	expected := fmt.Sprintf("a notification every %v (pmin) to %v (pmax)", o.least, o.most)
	previous := o.response
	for _, m := range found {
		t.expect(m.Code == coap.Content, "a notification with 2.05", trace.CodeText(m.Code))
		gap := m.at.Sub(previous.at)
		t.expect(gap >= o.least-slack && gap <= o.most+slack, expected, fmt.Sprintf("one after %v", gap))
		t.expectNewer(previous, m.message)
		t.expectContent(o, m)
		previous = m.message
	}
	t.expect(len(found) >= n, expected, fmt.Sprintf("%d within %v", len(found), patience))
}

// expectNewer checks that the Observe option of next is newer than that of previous. The options are
// compared as 24-bit sequence numbers (RFC 7641 section 3.4).
func (t *test) expectNewer(previous, next message) {
	old, _ := previous.Observe()
	number, has := next.Observe()
	expected := fmt.Sprintf("an Observe option above %d", old)
	ahead := (number - old) % (1 << 24)
	t.expect(has, expected, "none")
	t.expect(ahead > 0 && ahead < 1<<23, expected, fmt.Sprint(number))
}

// expectContent checks that a notification has the content format of the first response, and contains
// exactly the observed paths.
func (t *test) expectContent(o *observation, m notification) {
	f := o.response.ContentFormat()
	t.expect(m.ContentFormat() == f, "notifications in the format of the response, "+f.String(), m.ContentFormat().String())
	if _, inBlocks := m.Option(coap.OptBlock2); inBlocks || m.blanked {
		return // the log contains only a part of the payload
	}
	base := "/"
	if len(o.paths) == 1 {
		base = o.paths[0]
	}
	t.expectExactly(t.decodePayload(m.Payload, f, base), o.paths...)
}

// expectSilence fails the test if the device sends a notification for the observation later than the time in
// the argument since. The argument after describes what happened at that time, and appears in the failure
// message.
func (t *test) expectSilence(o *observation, since time.Time, after string) {
	late := func(log []trace.Explained) bool {
		return slices.ContainsFunc(o.notifications(log), func(m notification) bool { return m.at.After(since) })
	}
	t.expect(!late(t.watch(o.operation, o.most+t.options.Tolerance, late)), "no notification after "+after, "another one")
}

// observeAndNotify tests pmax by observing a constant resource, and pmin by observing a resource whose
// value changes.
func observeAndNotify(t *test) {
	constant := t.pickResourcesToObserve(1)
	changing := t.pickResourcesToObserve(1, "/3/0/13", "/3/0/7", "/3/0/9")
	t.expectNotifications(t.observe(t.shortPeriods(), constant), 2)
	if !slices.Equal(constant, changing) {
		t.expectNotifications(t.observe(periods{2 * t.options.Tolerance, 3 * t.options.Tolerance}, changing), 1)
	}
}

// cancelByReset checks that the device stops sending notifications after the server has responded to a
// notification with a Reset.
func cancelByReset(t *test) {
	o := t.observe(t.shortPeriods(), t.pickResourcesToObserve(1))
	t.command("Reset to a notification of "+o.paths[0], "cancelobservation -p "+o.paths[0])
	var rejected []notification
	t.watch(o.operation, t.immediateActionTimeout(), func(log []trace.Explained) bool {
		rejected = slices.DeleteFunc(o.notifications(log), func(m notification) bool { return !m.reset })
		return len(rejected) > 0
	})
	t.expect(len(rejected) > 0, "a notification to reject", "none")
	if t.running() {
		t.expectSilence(o, rejected[0].at, "the Reset")
	}
}

func (t *test) cancel(o *observation) {
	list := strings.Join(o.paths, " ")
	a := t.command("Cancel Observation "+list, "cancelobservation "+list)
	t.expectCode(a, coap.Content)
	t.expectSilence(o, t.responseTo(a).at, "the cancellation")
}

func cancelByRequest(t *test) { t.cancel(t.observe(t.shortPeriods(), t.pickResourcesToObserve(1))) }

func observeComposite(t *test) {
	t.expectNotifications(t.observe(t.shortPeriods(), t.pickResourcesToObserve(2)), 1)
}

func cancelComposite(t *test) { t.cancel(t.observe(t.shortPeriods(), t.pickResourcesToObserve(2))) }

func observeWithAttributes(t *test) {
	query := " " + strings.Join(t.shortPeriods().attributes(), "&")
	t.expectNotifications(t.beginObservation(t.shortPeriods(), t.pickResourcesToObserve(1), query), 1)
}

func overrideAttributes(t *test) {
	t.setAttributesForTest(t.pickResourcesToObserve(1)[0], periods{time.Second, time.Hour}.attributes()...)
	observeWithAttributes(t)
}

func observeObject(object string) func(*test) {
	return func(t *test) {
		t.expectNotifications(t.observe(t.shortPeriods(), t.pickUnobservedPaths(1, t.instanceOf(object))), 1)
	}
}
