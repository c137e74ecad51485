package ui

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/node/backend"
)

// maxPageHits limits the pages and device types that the search field suggests.
const maxPageHits = 4

// findPages returns the pages and device types that match the search. Each search word must be the
// beginning of a word in their name or keywords.
func (v *visit) findPages(typed string) (hits []pageLink) {
	wanted := strings.Fields(strings.ToLower(typed))
	offer := func(name, address, more string) {
		text := " " + strings.ToLower(name+" "+more)
		for _, word := range wanted {
			if !strings.Contains(text, " "+word) {
				return
			}
		}
		hits = append(hits, pageLink{name, address})
	}
	for _, p := range slices.Concat(mainMenu, searchItems) {
		if v.can(p.needs) {
			offer(p.name, Root+p.address, p.keywords)
		}
	}
	for _, c := range v.newestCampaigns() {
		offer(c.Name+", campaign "+strconv.FormatInt(c.ID, 10), campaignAddress(c.ID), "")
	}
	// If the user may not read device types, the search leaves them out.
	types, _, _ := getListPage[listedType](v, backend.ProtocolsPath, "deviceProtocols", url.Values{"pageSize": {"2000"}})
	for _, t := range typeRows(types, v.clock) {
		offer(t.Name+", type "+strconv.Itoa(t.Object), t.Address, "")
	}
	return hits[:min(len(hits), maxPageHits)]
}
