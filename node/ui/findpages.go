package ui

import (
	"net/url"
	"strconv"
	"strings"

	"dormouse/node/backend"
)

// mostPageHits bounds the pages and device types that the search offers.
const mostPageHits = 4

// findPages are the pages and device types in which each typed word begins a word.
func (v *visit) findPages(typed string) (hits []named) {
	wanted := strings.Fields(strings.ToLower(typed))
	offer := func(name, address, more string) {
		text := " " + strings.ToLower(name+" "+more)
		for _, word := range wanted {
			if !strings.Contains(text, " "+word) {
				return
			}
		}
		hits = append(hits, named{name, address})
	}
	for _, e := range menu(v, "") {
		offer(e.Name, e.Address, "")
	}
	for _, p := range searchItems {
		if v.can(p.needs) {
			offer(p.name, Root+p.address, p.keywords)
		}
	}
	// The search does without the types where the visitor may not read them.
	types, _, _ := listed[listedType](v, backend.ProtocolsPath, "deviceProtocols", url.Values{"pageSize": {"2000"}})
	for _, t := range typeRows(types, v.clock) {
		offer(t.Name+", type "+strconv.Itoa(t.Object), t.Address, "")
	}
	return hits[:min(len(hits), mostPageHits)]
}
