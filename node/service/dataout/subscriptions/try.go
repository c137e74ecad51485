package subscriptions

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

const (
	maxTests    = 4 // target tests that a node runs concurrently
	testTimeout = 40 * time.Second
)

// Test sends a test message to the target of the named subscription.
//
// To try a target without saving it, pass it as the argument other. The subscription then does not have to
// exist. That target is validated and completed with stored secrets exactly as if it were being saved.
func (s *Service) Test(ctx context.Context, by *access.Principal, name string, other *target.Config) (TestResult, error) {
	c, err := s.targetToTest(by, name, other)
	if err != nil {
		return TestResult{}, err
	}
	select {
	case s.tests <- struct{}{}:
		defer func() { <-s.tests }()
	default:
		return TestResult{}, api.Refuse(api.ErrBusy, "This node has reached its limit of %d concurrent target tests. Try again later.", maxTests)
	}
	// The test uses its own client ID, because a broker would otherwise close the connection of the
	// subscription's sender.
	id := "test-" + strings.ToLower(rand.Text()[:16])
	to, err := s.o.Open(c, target.Env{Guard: s.o.Guard, Node: s.o.Node, Subscription: id, Generation: 1, Mail: s.o.Mail, Name: name})
	if err != nil {
		return TestResult{}, refuseTarget(err)
	}
	defer to.Close()

	start := time.Now()
	m := feed.Message{ID: id, Source: s.o.Log.Renderer.Source(access.Stored(by.Tenant)), Tenant: by.Tenant, Type: feed.TypeTest, Time: start.Truncate(time.Millisecond)}
	m.Data, _ = json.Marshal(map[string]string{"subscription": name}) // cannot fail
	ctx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	n, err := to.Send(ctx, []feed.Message{m})
	result := TestResult{URL: auditURL(&c), Delivered: n == 1, Duration: time.Since(start).Milliseconds(), Message: formatMessage(&c, &m)}
	if !result.Delivered {
		result.Error = err.Error()
	}
	return result, nil
}

// targetToTest returns the target configuration, including its secrets, to which [Service.Test] sends its
// message. It uses the argument other if that is not nil, and otherwise the saved target of the named
// subscription.
func (s *shared) targetToTest(by *access.Principal, name string, other *target.Config) (c target.Config, err error) {
	d, err := s.findFor(by, name)
	if other != nil && errors.Is(err, api.ErrNotFound) {
		err = system.CheckName(name)
	}
	switch {
	case err != nil:
	case other != nil:
		c, _, err = s.completeTarget(&d, *other, nil)
	default:
		c, err = s.openTarget(&d)
	}
	return c, err
}
