package browser

import (
	"testing"

	"github.com/chromedp/chromedp/kb"

	"dormouse/node/app/apptest"
)

func TestTrafficIsShownAndRanked(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	page := n.page(t, n.device(t, "meter"))
	n.device(t, "valve")
	n.searchable(t, "group:any")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/traffic")
	w.see("Retransmissions")
	w.inspect("device-traffic")
	w.press("Compare all devices")
	w.see("valve")
	w.inspect("traffic")
	w.fill("Filter", "meter")
	w.keys(kb.Enter)
	w.awaitGone("valve")
	w.see("meter")
}

func TestTypeOffersToObserveItsValueAlone(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.types(t, definition(3303, "Temperature", "5700 Sensor Value|R|Float|", "5701 Sensor Units|R|String|"))
	n.becomes(t, "3303/resources/5700", `{"measurement":{"type":"t","series":"t.T","unitFromDevice":true},"autoObserve":true}`)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/types/3303/1.0")
	w.see("Devices send more")
	w.inspect("type-offer")
	w.press("Observe the value alone")
	w.awaitGone("Devices send more")
}
