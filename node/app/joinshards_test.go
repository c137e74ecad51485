package app_test

import (
	"errors"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/persistence/store"
)

func TestANodeThatJoinedWithoutTheNumberOfShardsRestarts(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	first := start(t, memberOf(t.TempDir(), "a"), app.Options{})
	c := memberOf(t.TempDir(), "b", first.ClusterAddress().String())
	c.Shards = 32 // the default
	check(t, start(t, c, app.Options{}).Stop())
	check(t, must[*app.App](t)(app.New(c, app.Options{})).Stop())
	c.Shards = 64
	if _, err := app.New(c, app.Options{}); !errors.Is(err, store.ErrShards) {
		t.Errorf("a start with a wrong number of shards returns %v", err)
	}
}
