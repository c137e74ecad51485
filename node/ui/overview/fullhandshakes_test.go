package overview

import (
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/ui/web/webtest"
)

func TestOverviewNamesDevicesWithFullHandshakes(t *testing.T) {
	render := func(list api.FullHandshakes) string {
		var page strings.Builder
		if err := webtest.RenderPart(&page, "overview-problems", &overviewPage{FullHandshakes: newFullHandshakeList(list)}); err != nil {
			t.Fatal(err)
		}
		return page.String()
	}
	if page := render(api.FullHandshakes{}); page != "" {
		t.Errorf("without such devices: %s", page)
	}
	page := render(api.FullHandshakes{Count: 3, Devices: []api.FullHandshakeDevice{{ID: "7", Name: "<meter>", Percent: 75}}})
	for _, want := range []string{
		"3 devices make a full handshake", "drains batteries", `href="/ui/help/cellular#dtls-session-resumption"`,
		`<a href="/ui/devices/7">&lt;meter&gt;</a> (75`, "and 2 more",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing from %s", want, page)
		}
	}
}
