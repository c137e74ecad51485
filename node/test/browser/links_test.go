package browser

import (
	"html"
	"io"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/ui"
)

var (
	linkIn  = regexp.MustCompile(`<a [^>]*?href="([/?](?:&#|[^"#])*)`) // "&#" begins an escaped character, and no fragment
	postsIn = regexp.MustCompile(`(?s)<form [^>]*method="post".*?</form>|<button [^>]*form=`)
	// particular is what differs between addresses of the same kind: IDs and values.
	particular = regexp.MustCompile(`=[^&]*|\d+`)
)

// TestLinks follows each kind of link from the first page on, in each role. None may be dead
// or forbidden, and a reader finds no button that posts.
func TestLinks(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown, mayDecode)
	device := town(t, n)
	variants(t, n, device)
	n.knock(t, "stranger", "lt=soon")
	for _, role := range []string{"reader", "operator", "platform-admin"} {
		const password = "a word that nobody guesses"
		n.store(t, http.MethodPost, "/user/management/users", fields{"userName": role, "password": password, "accessRoles": []string{role}})
		r := readerAs(t, n, role, password)
		type link struct{ from, to string }
		seen := map[string]bool{}
		for queue := []link{{"", device}, {"", "/ui/"}}; len(queue) > 0; queue = queue[1:] {
			at := queue[0]
			a, err := r.Get(r.base + at.to)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(a.Body)
			a.Body.Close()
			if err != nil || a.StatusCode != http.StatusOK {
				t.Errorf("%s: %s leads to %s: %s %v", role, at.from, at.to, a.Status, err)
			}
			for _, form := range postsIn.FindAllString(string(body), -1) {
				if role == "reader" && strings.Contains(form, "<button") && !mayPost(a.Request.URL) && !strings.Contains(form, `action="/ui/views"`) {
					t.Errorf("a reader has a button in %s: %.300s", at.to, form)
				}
			}
			for _, found := range linkIn.FindAllSubmatch(body, -1) {
				to, err := a.Request.URL.Parse(html.UnescapeString(string(found[1])))
				if err != nil {
					t.Fatal(err)
				}
				if kind := particular.ReplaceAllString(to.RequestURI(), ""); !seen[kind] {
					seen[kind], queue = true, append(queue, link{at.to, to.RequestURI()})
				}
			}
		}
	}
}

// mayPost reports a page on which a reader may post: own settings, and trials that store nothing.
func mayPost(page *url.URL) bool {
	isOwnSetting := page.Path == "/ui/me" || page.Path == "/ui/me/second-factor" || page.Path == "/ui/devices/columns"
	return isOwnSetting || strings.HasSuffix(page.Path, "/tokens") || strings.HasPrefix(page.Path, "/ui/types/3")
}

// Fragments of unexpected types, as programs may write them, break no page of a device.
func TestOddFragments(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	page := n.page(t, n.device(t, "meter"))
	id := path.Base(page)
	n.store(t, http.MethodPut, platform.ObjectsPath+"/"+id, fields{
		"c8y_Hardware": fields{"revision": 2}, "c8y_Firmware": "1.0", "c8y_Position": fields{"lat": []int{1}}, "logLevel": fields{},
	})
	n.store(t, http.MethodPost, platform.OperationsPath, fields{"deviceId": id, "c8y_Command": fields{"text": "read /3"}, "description": 7})
	r := reader(t, n)
	for _, pattern := range ui.Patterns() {
		if tab, is := strings.CutPrefix(pattern, "devices/{id}"); is && !strings.Contains(tab, "{") {
			if strings.Contains(r.text(t, page+tab), "0.00000") {
				t.Errorf("%s invents a position", tab)
			}
		}
	}
}
