package browser

import (
	"net/http"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// dropLatin1 is like drop for one file whose text is saved with one byte for each letter.
func (w *window) dropLatin1(id, name, text string) {
	w.t.Helper()
	w.until("the field "+id, `(() => {
		const d = new DataTransfer(), e = document.getElementById(`+quoted(id)+`);
		d.items.add(new File([Uint8Array.from(`+quoted(text)+`, (c) => c.charCodeAt(0))], `+quoted(name)+`));
		e.files = d.files;
		return e.dispatchEvent(new Event("change", {bubbles: true}));
	})()`)
}

// Somebody imports a German table without a failed check, replaces a value, and looks at the chart.
func TestImportReadings(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.absentDevice(t, "meter-1")
	n.store(t, http.MethodPost, platform.MeasurementsPath, fields{
		"source": fields{"id": id}, "type": "water", "time": time.Now(), "water": fields{"volume": fields{"value": 1300, "unit": "m3"}},
	})
	n.waitForCount(t, "meter-1", 1)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/data")
	w.press("Import")
	day := time.Now().AddDate(0, 0, -2)
	table := func(value string) string {
		date := day.Format("02.01.2006")
		return "Zähler;Datum;Uhrzeit;Stand [m³];<b>Ort\r\nmeter-1;" + date + ";12:00;" + value + ";Hafen\r\nmeter-9;" + date + ";12:00;7;Hafen\r\n"
	}
	w.dropLatin1("file", "old.csv", table("1,204"))
	w.see("They appear when these 4 questions are answered")
	w.see("<b>Ort")
	w.inspectInPlace("import-readings")
	w.press("Import")
	w.see("Answer the open questions first.")
	w.expected("422")

	w.fill("Stand [m³]", "series:water.volume")
	w.fill("Encoding", "windows-1252")
	w.fill("Time zone", "Asia/Tokyo")
	w.see("12:00, which is 03:00 in UTC.")
	w.see("Row 2 gets the value 1204.")
	w.choose("The comma")
	w.see("1.204 m3")
	w.press("Check the whole file")
	w.see("1 reading of 1 device would be imported.")
	// The test fetches what the browser would save as a file.
	ask[bool](w, `!!(HTMLFormElement.prototype.submit = function () {
		fetch(this.action, { method: "POST", body: new FormData(this) }).then(async (r) => window.saved = r.headers.get("Content-Disposition") + await r.text())
	})`)
	w.press("Download all problems as CSV")
	w.until("the list of problems", `/^attachment.*row,column,cause\s+3,,.*meter-9/s.test(window.saved)`)
	w.press("Import")
	w.see("1 reading of 1 device was imported.")
	w.picture("import-readings-done")

	// A file with the same columns keeps the settings, and choosing it withdraws the question about the previous file.
	w.dropLatin1("file", "old.csv", table("1205"))
	w.see("1205 m3")
	ask[bool](w, `document.querySelector("[name=replace]").checked = true`)
	w.press("Import")
	w.see("Nothing has been stored yet")
	w.dropLatin1("file", "other.csv", table("1206"))
	w.awaitGone("Replace the values")
	w.see("The first rows of other.csv")
	w.press("Import")
	w.press("Replace the values")
	w.see("1 stored value was replaced.")
	w.press("Chart of water.volume")
	w.until("the chart", `location.pathname === "/ui/data" && document.querySelector("main").innerText.includes("1206")`)
}
