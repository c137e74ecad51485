package ui

import (
	"net/url"
	"strconv"
	"strings"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

// mostPageHits bounds the pages and device types that the search offers.
const mostPageHits = 4

// hiddenPages are those that the menu does not have, with other words that people look for.
var hiddenPages = []struct {
	name, address, words string
	needs                access.Permissions
}{
	{"Register a device", "devices/new", "add new", access.DeviceAdmin},
	{"Register a file of devices", "devices/import", "import upload csv", access.DeviceAdmin},
	{"Who knocked", "devices/refused", "refused rejected unknown wrong key", access.InventoryRead},
	{"Silent devices", "devices?q=state:late,lost", "late lost offline missing", access.InventoryRead},
	{"Add a node", "cluster/nodes/add", "new join server", access.PlatformAdmin},
	{"Drain, stop or remove a node", "cluster", "shards", access.PlatformAdmin},
	{"Commands after each registration", "types/after", "post-operations", access.ProtocolRead},
	{"Decoders", "types/decoders", "", access.ProtocolRead},
	{"Bulk operations", "bulk", "many jobs campaigns", access.OperationRead},
	{"Who deleted a device", "people/audit?topic=deleted", "removed audit history", access.AuditRead},
	{"Users and roles", "people", "accounts rights permissions", access.UserRead},
	{"Tokens", "people/tokens", "api keys", 0},
	{"Tenants", "tenants", "quotas limits", access.PlatformAdmin},
	{"Device defaults", "settings", "", access.TenantRead},
	{"Retention", "settings/retention", "keep data days", access.TenantRead},
	{"Connector device", "connector", "migrate invalidate cleanup", access.OperationRead},
	{"Your password and sessions", "me", "sign out logout theme time zone", 0},
	{"Keys", "keys", "keyboard shortcuts", 0},
}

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
	for _, p := range hiddenPages {
		if v.can(p.needs) {
			offer(p.name, Root+p.address, p.words)
		}
	}
	// The search does without the types where the visitor may not read them.
	types, _, _ := listed[listedType](v, backend.ProtocolsPath, "deviceProtocols", url.Values{"pageSize": {"2000"}})
	for _, t := range typeRows(types, v.clock) {
		offer(t.Name+", type "+strconv.Itoa(t.Object), t.Address, "")
	}
	return hits[:min(len(hits), mostPageHits)]
}
