package formwalk

import (
	"net/http"
	"net/url"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/config"
)

func TestASubmissionIsRememberedAfterARestart(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	data := t.TempDir()
	sameData := func(c *config.Config) { c.Data = data }
	var before *browser
	var submitted, opened *form
	isPrepared := t.Run("before the restart", func(t *testing.T) {
		before = signIn(t, start(t, sameData))
		submitted = before.open(t, "/ui/people/tokens").mustHave(t, "add").with(url.Values{"label": {"first"}})
		opened = before.open(t, "/ui/people/tokens").mustHave(t, "add").with(url.Values{"label": {"second"}})
		before.submit(t, submitted).expect(t, http.StatusOK, "dm_")
	})
	if !isPrepared {
		return
	}
	after := newBrowser(t, start(t, sameData))
	after.client.Jar = before.client.Jar
	after.submit(t, submitted).expect(t, http.StatusConflict, "already been submitted")
	after.submit(t, opened).expect(t, http.StatusOK, "dm_", "You have 2 tokens")
}
