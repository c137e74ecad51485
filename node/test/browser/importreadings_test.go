package browser

import (
	"testing"
	"time"

	"dormouse/node/app/apptest"
)

// Somebody checks a German table until its settings are right, imports it, and then replaces a value.
func TestImportReadings(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.device(t, "meter-1")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/data")
	w.press("Import")
	w.see("An export of dormouse needs no settings")
	ask[bool](w, `[...document.querySelectorAll(".fold")].every(d => d.open = true)`)
	day := time.Now().AddDate(0, 0, -2).Format("02.01.2006")
	table := func(value string) string {
		return "Nummer;Datum;Uhrzeit;Stand [m3];<b>Ort\nmeter-1;" + day + ";12:00;" + value + ";Hafen\nmeter-9;" + day + ";12:00;7;Hafen\n"
	}
	w.drop("file", "old.csv", table("1.204,5"))
	w.press("Check the file")
	w.see("Specify it with the field “Column of the device”")
	w.expected("422")

	w.fill("Column of the device", "Nummer")
	w.fill("Time zone", "Europe/Berlin")
	w.fill("Series", "Stand=water.volume")
	ask[bool](w, `[...document.querySelectorAll(".fold")].every(d => !(d.open = false))`)
	w.press("Check the file")
	w.see("1 reading of 1 device would be imported.")
	w.see("1204.5 m3")
	w.see("<b>Ort")
	w.see("meter-9")
	w.picture("import-readings")
	// The test fetches what the browser would save as a file.
	ask[bool](w, `!!(HTMLFormElement.prototype.submit = function () {
		fetch(this.action, { method: "POST", body: new FormData(this) }).then(async (r) => window.saved = r.headers.get("Content-Disposition") + await r.text())
	})`)
	w.press("Download all problems as CSV")
	w.until("the list of problems", `/^attachment.*row,column,cause\s+3,,.*meter-9/s.test(window.saved)`)
	w.press("Import")
	w.see("1 reading of 1 device was imported.")
	w.press("Import")
	w.see("1 reading was already stored.")

	w.drop("file", "old.csv", table("1205"))
	ask[bool](w, `document.querySelector("[name=replace]").checked = true`)
	w.press("Import")
	w.see("Nothing has been stored yet")
	w.drop("file", "other.csv", table("1300"))
	w.press("Go ahead")
	w.see("What this would do has changed since it was shown")
	w.press("Go ahead")
	w.see("1 stored value was replaced.")
}
