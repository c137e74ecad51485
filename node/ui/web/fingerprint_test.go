package web

import (
	"strings"
	"testing"
)

func TestFingerprintCoversOnlyFixedContent(t *testing.T) {
	const page = `<nav>Campaigns 3</nav><main data-address="/ui/?loaded=1"><input name="once" value="token">
<div id="count"><div>7 alarms</div> are open</div><h1>Pump</h1><time>2 min ago</time>
<datalist><option>176 devices</option></datalist><table><tr id="row-1"><td>waiting</td></tr></table><button>Clear all 7</button>`
	liveParts := map[string]string{"count": "", "row-1": "", "row-2": ""}
	original := fingerprintOf([]byte(page), liveParts)
	for _, change := range []struct {
		from, to string
		counts   bool
	}{
		{"Campaigns 3", "Campaigns 4", false},
		{"loaded=1", "loaded=2", false},
		{"token", "another token", false},
		{"7 alarms", "8 alarms", false},
		{"are open", "are <b>still</b> open", false},
		{"2 min ago", "3 min ago", false},
		{"176", "173", false},
		{"waiting", "done", false},
		{"Pump", "Valve", true},
		{"row-1", "row-2", true},
		{"Clear all 7", "Clear all 8", true},
		{"</table>", "</table><p>Suspended</p>", true},
	} {
		changed := fingerprintOf([]byte(strings.Replace(page, change.from, change.to, 1)), liveParts)
		if differs := changed != original; differs != change.counts {
			t.Errorf("replacing %q with %q changes the fingerprint: %t", change.from, change.to, differs)
		}
	}
}
