package browser

import (
	"testing"

	"dormouse/node/app/apptest"
)

// TestPageOfALostNode checks that a page warns when its node has stopped. On a phone, that warning is the only sign,
// because the sidebar with the word "Live" is hidden.
func TestPageOfALostNode(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/alarms")
	w.see("Live, node")
	w.resize(phone)
	n.stop()
	w.until("the page's clock to be a minute ahead", `Date.now = () => new Date().getTime() + 60000`)
	w.see("This page is out of date.")
	w.see("The node has sent no update since")
	w.leave()
	w.expected("/ui/events")
}
