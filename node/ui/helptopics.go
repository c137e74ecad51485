package ui

import (
	"cmp"
	"html/template"
	"strings"

	"dormouse/node/internal/front/manual"
)

func init() {
	pages["help"] = page{show: showManual}
	pages["help/{page...}"] = page{show: showManual}
	searchItems.add(menuItem{order: 190, name: "Manual", address: "help", keywords: "help documentation docs glossary"})
}

// helpTopics names the part of the manual that explains each page, by the page's pattern. A row
// also holds for the patterns below it that have none.
var helpTopics = map[string]string{
	"{$}":                       "overview",
	"alarms":                    "alarms",
	"alarms/rules":              "alarm-rules",
	"bulk":                      "bulk-operations",
	"certificates":              "certificates",
	"certificates/revocations":  "certificates#revoke-a-certificate",
	"certificates/trusted":      "certificates#trusted-cas",
	"certificates/servers":      "server-certificates",
	"cluster":                   "cluster",
	"cluster/nodes/add":         "cluster#setting-up-three-machines",
	"cluster/{node}/drain":      "cluster#restarting",
	"cluster/{node}/remove":     "cluster#removing-a-node",
	"cluster/{node}/stop":       "cluster#restarting",
	"connector":                 "devices#many-devices",
	"devices/{id}/desired":      "desired-state",
	"data":                      "many-devices",
	"devices":                   "web#finding-devices",
	"devices.csv":               "web#finding-devices",
	"devices/import":            "import",
	"devices/keep":              "desired-state#set-a-value-and-keep-it",
	"devices/new":               "devices#one-device",
	"devices/refused":           "troubleshooting#it-was-refused",
	"devices/{id}":              "web#one-device",
	"devices/{id}/alarms":       "alarms",
	"devices/{id}/compare":      "compare",
	"devices/{id}/delete":       "ownership",
	"devices/{id}/end-devices":  "web#gateways",
	"devices/{id}/events":       "data#lists",
	"devices/{id}/firmware":     "firmware",
	"devices/{id}/location":     "web#the-map",
	"devices/{id}/measurements": "device-types#recording-a-standard-object",
	"devices/{id}/messages":     "troubleshooting#reading-its-messages",
	"devices/{id}/operations":   "commands#why-an-operation-waits",
	"devices/{id}/settings":     "device-fields",
	"devices/{id}/shell":        "commands#commands",
	"e":                         "web#finding-devices",
	"find":                      "web#finding-devices",
	"firmware":                  "firmware-packages",
	"software":                  "software",
	"firmware/campaigns":        "web#campaigns",
	"firmware/new":              "firmware-packages#add-a-package",
	"help":                      manual.Index,
	"help/openapi":              "api",
	"keys":                      "web",
	"map":                       "web#the-map",
	"me":                        "web#preferences-and-saved-views",
	"menu":                      manual.Index,
	"operations":                "commands#why-an-operation-waits",
	"out":                       "data-out#on-the-web-page",
	"out/{name}/dead":           "data-out#when-something-fails",
	"parts":                     "check-ins#states",
	"people":                    "logins#roles",
	"people/audit":              "logins#audit",
	"people/tokens":             "logins#logging-in",
	"profiles":                  "compare#profiles",
	"settings":                  "devices#defaults-of-a-tenant",
	"settings/retention":        "data#retention",
	"tenants":                   "logins#tenants",
	"types":                     "device-types",
	"types/after":               "after-register",
	"types/script":              "decoder-scripts",
	"types/decoders":            "decoders",
	"types/{object}":            "mappings",
	"views":                     "web#preferences-and-saved-views",
}

// helpTopic returns the row of helpTopics for a page's pattern, or "" if it has none.
func helpTopic(pattern string) string {
	for ; pattern != ""; pattern = pattern[:max(strings.LastIndex(pattern, "/"), 0)] {
		if topic := helpTopics[pattern]; topic != "" {
			return topic
		}
	}
	return ""
}

// helpAddress returns the address of the part of the manual that explains the visit's page.
func (v *visit) helpAddress() string {
	return manual.Address(cmp.Or(helpTopic(strings.TrimPrefix(v.Pattern, Root)), manual.Index))
}

// manualPage is a page of the manual with its table of contents.
type manualPage struct {
	Title    template.HTML // the h1
	Body     template.HTML
	Headings []manual.Heading
	IsIndex  bool
}

// manualSearch is what a search of the manual has found.
type manualSearch struct {
	Typed string
	Hits  []manual.Hit
	More  bool // there may be more than these
}

func showManual(v *visit) (view, error) {
	name := cmp.Or(strings.TrimSuffix(v.PathValue("page"), ".md"), manual.Index)
	found := manual.Find(name)
	if found == nil {
		return showNotFound(v)
	}
	v.setRefreshPause(maxRefreshPause)
	if typed := strings.TrimSpace(v.URL.Query().Get("q")); typed != "" {
		hits := manual.Search(typed)
		return view{template: "manual-hits", title: "Manual search results", section: "help", data: manualSearch{typed, hits, len(hits) == manual.MaxHits}}, nil
	}
	title, body, _ := strings.Cut(found.HTML, "</h1>")
	p := manualPage{Title: template.HTML(title + "</h1>"), Body: template.HTML(body), Headings: found.Headings, IsIndex: name == manual.Index} // goldmark has escaped it
	return view{template: "manual", title: found.Title, section: "help", data: p}, nil
}
