package browser

import (
	"testing"
	"time"

	"dormouse/node/app/apptest"
)

func TestEraseTheHistoryOfAMeter(t *testing.T) {
	t.Parallel()
	n := start(t)
	meter := n.waterMeter(t, "quay-1", 10, func(int) bool { return false })
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/" + meter + "/erase")
	w.picture("erase")
	w.until("the time", `document.querySelector("#erase-until").value = "`+time.Now().AddDate(0, 0, -10).Format("2006-01-02T15:04")+`"`)
	w.press("Erase the history…")
	w.see("This erases for good\nHistory of\nquay-1\nMeasurements\n")
	w.expected("409")
	w.see("Erase everything before")
	w.lacks("Dead letters")
	w.lacks("0 dead letters")
	w.inspectInPlace("erase-confirmation")
	w.until("the button", `[...document.querySelectorAll("button")].find(b => /^Erase \d+ measurements$/.test(b.innerText)).click(), true`)
	w.see("The data of this device before")
	w.picture("erased")
}
