package formwalk

import (
	"net/http"
	"testing"

	"dormouse/internal/testkit/suite"
)

func TestPagesNameTheGroupOfTheirFilter(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newWorld(t, start(t))
	w.call(t, `group = POST {agent}/groups {"path":"Old Town"}`)
	for address, want := range map[string]string{
		"/ui/consumption?q=groupid:{group}":          `value="group:"Old Town""`,
		"/ui/consumption?group=Old+Town":             `value="group:"Old Town""`,
		"/ui/reports/_new?query=q%3Dgroupid:{group}": `name="q" value="group:"Old Town""`,
		"/ui/credentials/rotate?q=groupid:{group}":   "Old Town",
	} {
		w.user.open(t, w.expand(address)).expect(t, http.StatusOK, want)
	}
}
