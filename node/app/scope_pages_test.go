package app_test

import (
	"bufio"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"dormouse/node/ui"
)

// annsBrowser reads the pages of one node with Ann's session.
type annsBrowser struct {
	*proof
	client *http.Client
	base   string
}

// signInToPages returns a client that has a browser session at the node.
func signInToPages(t *testing.T, n node, name, password string) *http.Client {
	client := &http.Client{Jar: must[*cookiejar.Jar](t)(cookiejar.New(nil))}
	t.Cleanup(client.CloseIdleConnections)
	r := must[*http.Response](t)(client.PostForm(n.api.Base+"/ui/signin", url.Values{"name": {name}, "password": {password}}))
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK || strings.Contains(r.Request.URL.Path, "signin") {
		t.Fatalf("signing in leads to %s: %s", r.Request.URL, r.Status)
	}
	return client
}

// open loads a page, and checks that it reveals nothing foreign. The manual is the same for everybody.
func (b *annsBrowser) open(page string, values proofValues) (status int, body string) {
	b.t.Helper()
	r := must[*http.Response](b.t)(b.client.Get(b.base + values.fill(page)))
	defer r.Body.Close()
	body = string(must[[]byte](b.t)(io.ReadAll(r.Body)))
	if !strings.HasPrefix(page, ui.Root+"help") {
		b.wantNothingForeign(values.fill(page), values.blank(page, body))
	}
	return r.StatusCode, body
}

// watch opens the live stream of a page, and checks that its first event reveals nothing foreign.
func (b *annsBrowser) watch(page string, values proofValues) {
	b.t.Helper()
	r := must[*http.Response](b.t)(b.client.Get(b.base + "/ui/events?for=" + url.QueryEscape(values.fill(page))))
	defer r.Body.Close()
	for lines := bufio.NewReader(r.Body); ; {
		line := must[string](b.t)(lines.ReadString('\n'))
		if strings.HasPrefix(line, "data:") {
			b.wantNothingForeign("the stream of "+values.fill(page), values.blank(page, line))
			return
		}
	}
}

// pageExample returns the address of a page, with the placeholders of proofValues for its wildcards.
func pageExample(pattern string) string {
	page := strings.NewReplacer("devices/{id}", "devices/{device}", "{endpoint...}", "{endpoint}",
		"consumption.csv", "consumption.csv"+waterUse, "consumption.xlsx", "consumption.xlsx"+waterUse,
		"_download", "_download?file=/alarm/alarms",
		"{$}", "", "{object}", "3", "{instance}", "0", "{page...}", "api", "{tag}", "alarm").Replace(pattern)
	return ui.Root + wildcards.ReplaceAllStringFunc(page, func(name string) string {
		if strings.Contains("{device} {group} {endpoint} {operation} {gateway} {shared} {waiting}", name) {
			return name
		}
		return "1"
	})
}

// pagesWithQueries are further addresses that the proof opens.
var pagesWithQueries = []string{
	"devices?q=group:{groupName}", "devices?q=groupid:{group}", "devices?q={endpoint}", "devices?columns=group,state,/3/0/3",
	"devices.csv?columns=group,/3/0/3", "map?q=group:{groupName}", "find?q={endpoint}", "data?series=W.use", "data/small?series=W.use",
	"devices/{gateway}/end-devices", "devices/{shared}", "devices/{waiting}/operations", "alarms?status=CLEARED", "alarms?group={group}",
	"alarms.csv?group={group}", "consumption?by=group", "consumption?source={device}",
	"consumption?by=group&parent={group}",
}

var (
	pageLink = regexp.MustCompile(`(?:href|hx-get)="(/ui/[^"#]*)|<form[^>]* action="(/ui/[^"#]*)"[^>]*>`)
	// variablePart matches what differs between links to the same kind of page.
	variablePart = regexp.MustCompile(`=[^&]*|\d+`)
)

const closedPage = "This page is not available to users who are limited to device groups."

// tryPages opens every page and its live stream with own, foreign and nonexistent IDs. It then follows the links
// of Ann's own pages, none of which may lead to an error.
func (p *proof) tryPages() {
	var browsers []*annsBrowser
	for _, n := range p.nodes {
		browsers = append(browsers, &annsBrowser{p, signInToPages(p.t, n, "ann", annsWord), n.api.Base})
	}
	var links [][2]string // the address, and the page that links to it
	collect := func(page, body string) {
		for _, m := range pageLink.FindAllStringSubmatch(body, -1) {
			if !strings.Contains(m[0], `method="post"`) && !strings.HasPrefix(page, ui.Root+"help") {
				links = append(links, [2]string{html.UnescapeString(m[1] + m[2]), page})
			}
		}
	}
	open := 0
	for i, pattern := range append(ui.Patterns(), pagesWithQueries...) {
		b, page := browsers[i%len(browsers)], pageExample(pattern)
		status, body := b.open(page, p.own)
		switch closed := status == http.StatusForbidden && strings.Contains(body, closedPage); {
		case closed && i < len(ui.Patterns()):
			continue
		case status != http.StatusOK:
			p.t.Errorf("%s with own IDs: %d %s", page, status, errorOfPage.FindString(body))
		}
		open++
		collect(page, body)
		b.watch(page, p.own)
		if p.own.fill(page) != p.foreign.fill(page) {
			got, _ := b.open(page, p.foreign)
			if want, _ := b.open(page, p.nonexistent); got != want {
				p.t.Errorf("%s has the status %d with foreign IDs, and %d with nonexistent IDs", page, got, want)
			}
			b.watch(page, p.foreign)
		}
	}
	for page, offer := range map[string]string{
		"devices/{device}": `/shell"`, "devices/{device}/alarms": `value="clear"`, "alarms": `value="clear"`, "devices": `/ui/data`,
	} {
		if _, body := browsers[0].open(ui.Root+page, p.own); !strings.Contains(body, offer) {
			p.t.Errorf("%s does not offer %s", page, offer)
		}
	}
	followed := map[string]bool{}
	for i := 0; i < len(links); i++ {
		address, from := links[i][0], links[i][1]
		kind := variablePart.ReplaceAllString(address, "")
		if followed[kind] || strings.HasPrefix(address, ui.Root+"help/") {
			continue
		}
		followed[kind] = true
		status, body := browsers[i%len(browsers)].open(address, nil)
		if status != http.StatusOK {
			p.t.Errorf("%s links to %s: %d %s", from, address, status, errorOfPage.FindString(body))
		}
		collect(address, body)
	}
	if p.t.Logf("%d open pages, %d kinds of links", open, len(followed)); open < 30 || len(followed) < 20 {
		p.t.Error("the proof has seen too few pages")
	}
}

var errorOfPage = regexp.MustCompile(`(?s)<h1>.*?</p>`)
