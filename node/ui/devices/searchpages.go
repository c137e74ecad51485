package devices

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
)

// maxPageHits limits the total number of pages, groups, campaigns and device types that the search
// field suggests.
const maxPageHits = 8

// findPages returns the pages, groups, recent campaigns and device types that match the search. Each search
// word must be the beginning of a word in their name or keywords.
func findPages(v *web.Visit, typed string) (hits []web.Link) {
	wanted := strings.Fields(strings.ToLower(typed))
	offer := func(name, address, more string) {
		text := " " + strings.ToLower(name+" "+more)
		for _, word := range wanted {
			if !strings.Contains(text, " "+word) {
				return
			}
		}
		hits = append(hits, web.Link{Name: name, Address: address})
	}
	for _, p := range slices.Concat(v.Site.Catalog.MainMenu, v.Site.Catalog.SearchItems) {
		if v.Offers(p) {
			offer(p.Name, web.Root+p.Address, p.Keywords)
		}
	}
	tree, _ := web.LoadGroups(v, "") // if the groups cannot be read, the search leaves them out
	for _, g := range tree {
		offer(g.Path+", group", web.GroupURL(g.ID), g.Name)
	}
	for _, c := range campaignview.LoadNewest(v) {
		offer(c.Name+", campaign "+strconv.FormatInt(c.ID, 10), campaignview.Address(c.ID), "")
	}
	// If the user may not read device types, the search leaves them out.
	types, _, _ := web.GetListPage[devicetype.SummaryJSON](v, api.ProtocolsPath, "deviceProtocols",
		url.Values{"pageSize": {"2000"}})
	for _, t := range objectview.TypeRows(types, v.Clock) {
		offer(t.Name+", type "+strconv.Itoa(t.Object), t.Address, "")
	}
	return hits[:min(len(hits), maxPageHits)]
}
