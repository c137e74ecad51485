package formwalk

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

func TestSuggestions(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newWorld(t, start(t))
	for i := range 60 {
		w.call(t, fmt.Sprintf(`POST {agent}/groups {"path":"District %d"}`, i))
	}
	const password = "a word that nobody guesses"
	w.call(t, `group = POST {agent}/groups {"path":"Old Town"}`)
	w.call(t, `POST /user/management/users {"userName":"ann","password":"`+password+`","accessRoles":["reader"],"deviceGroups":["{group}"]}`)
	w.call(t, `POST /measurement/measurements {"source":{"id":"{id}"},"time":"{now}","type":"W","W":{"use":{"value":1}}}`)

	if got := strings.Count(w.user.open(t, "/ui/choices/groups").body, `"value"`); got != 50 {
		t.Errorf("there are %d suggestions, want 50", got)
	}
	w.user.open(t, "/ui/choices/groups?text=old+t").expect(t, http.StatusOK, `[{"value":"Old Town"}]`)
	must(t, apptest.Eventually(func() error { // the search finds a new device with a delay
		if p := w.user.open(t, "/ui/choices/series"); !strings.Contains(p.body, "W.use") {
			return fmt.Errorf("the series are %s", p.body)
		}
		return nil
	}))
	w.user.open(t, "/ui/choices/series?text=use").expect(t, http.StatusOK, `[{"value":"W.use","label":"1 device"}]`)

	limited := newBrowser(t, w.node)
	limited.submit(t, limited.signInForm(t, password, "").with(url.Values{"name": {"ann "}})).expect(t, http.StatusSeeOther)
	limited.open(t, "/ui/choices/groups").expect(t, http.StatusOK, `[{"value":"Old Town"}]`)
	limited.open(t, "/ui/choices/series").expect(t, http.StatusOK, `[]`)
}
