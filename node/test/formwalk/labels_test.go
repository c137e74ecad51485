package formwalk

import (
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// internalName matches a name that only the API uses, such as maximumAge or c8y_Command.
var internalName = regexp.MustCompile(`(?:^|[ “(])([a-z][a-z0-9]+[A-Z]\w+|c8y_Command)[ ,:]`)

// submitNonsense puts nonsense into each text field of a form in turn, and checks that the errors name no field of the
// API. A form may accept the nonsense, so this must follow all cases that depend on the stored data.
func (w *world) submitNonsense(t *testing.T, c *formCase) {
	open := func() *form { return w.user.open(t, w.address(c)).form(c.Do) }
	shown := open()
	// A form is absent if the cases have removed its subject, or if another form leads to it. The connector's errors
	// list its commands, whose names look like those of fields.
	if shown == nil || c.Page == "connector" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(shown.visible)) {
		_, isList := shown.lastOptions[name]
		for _, nonsense := range []string{"", "-1", "a b/" + strings.Repeat("x", 1100)} {
			if shown == nil || isList {
				break
			}
			p := w.user.submit(t, w.fill(shown, c.Fields, c).with(url.Values{name: {nonsense}}))
			found := internalName.FindStringSubmatch(p.String())
			if p.status >= http.StatusBadRequest && found != nil {
				t.Errorf("%s %s: with %s=%.10q, the error names %s: %.400v", c.Page, c.Do, name, nonsense, found[1], p)
			}
			shown = open()
		}
	}
}
