package lifecycletest

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/admin"
)

// sightings maps each marker that a user can read to the paths whose responses have it. The name of homeTenant counts
// as a marker too.
type sightings map[string][]string

func markersIn(text string) []string {
	markers := markerPattern.FindAllString(text, -1)
	if strings.Contains(text, homeTenant) {
		markers = append(markers, homeTenant)
	}
	slices.Sort(markers)
	return slices.Compact(markers)
}

// readEverything requests each GET route of the OpenAPI document as a party's administrator. It does so for each of the
// subject's devices, operations, events and alarms where the route takes one.
func (w *world) readEverything(t *testing.T, from state, reader *party) sightings {
	seen := sightings{}
	w.simulate(t, records.Declared, from, func(s *simulation) {
		c := s.as(reader)
		for _, path := range s.readablePaths(c) {
			for _, marker := range markersIn(c.peek(path)) {
				seen[marker] = append(seen[marker], path)
			}
		}
	})
	return seen
}

// peek returns what a route sends within a second, which is enough for a stream too.
func (c client) peek(path string) string {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
	defer cancel()
	request := must[*http.Request](c.t)(http.NewRequestWithContext(ctx, http.MethodGet, c.api.Base+path, nil))
	request.SetBasicAuth(c.api.User, c.api.Password)
	response, err := c.api.Client.Do(request)
	if ctx.Err() != nil && err != nil {
		return ""
	}
	check(c.t, err)
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body) // a stream ends with the timeout
	return string(body)
}

var pathParameter = regexp.MustCompile(`\{[^}]+\}`)

func (s *simulation) readablePaths(c client) (paths []string) {
	var document struct {
		Paths map[string]struct {
			Get *struct{ Parameters []struct{ Name, In string } }
		}
	}
	check(s.t, json.Unmarshal(c.do(http.MethodGet, admin.DocumentPath, ""), &document))
	arguments := s.argumentsByPrefix(c)
	for _, route := range slices.Sorted(maps.Keys(document.Paths)) {
		get := document.Paths[route].Get
		if get == nil {
			continue
		}
		query := url.Values{}
		var deviceParameter string
		for _, p := range get.Parameters {
			value, isKnown := map[string]string{"pageSize": "2000", "dateFrom": timeAgo(30 * day), "dateTo": timeAgo(-day)}[p.Name]
			if isKnown && p.In == "query" {
				query.Set(p.Name, value)
			}
			if p.In == "query" && (p.Name == "source" || p.Name == "deviceId") {
				deviceParameter = p.Name
			}
		}
		route = strings.ReplaceAll(route, "{tenant}", strings.Split(c.api.User, "/")[0])
		if !strings.Contains(route, "{") {
			paths = append(paths, route+"?"+query.Encode())
			if deviceParameter != "" {
				for _, d := range s.Subject.Devices {
					paths = append(paths, route+"?"+query.Encode()+"&"+deviceParameter+"="+d.ID.String())
				}
			}
			continue
		}
		prefix, _, _ := strings.Cut(route, "/{")
		candidates, isKnown := arguments[prefix]
		if !isKnown {
			candidates = arguments[""]
		}
		for _, argument := range candidates {
			paths = append(paths, pathParameter.ReplaceAllLiteralString(route, url.PathEscape(argument))+"?"+query.Encode())
		}
	}
	return paths
}

// argumentsByPrefix returns the values for the parameter that follows a path. Those under "" are for all other paths.
func (s *simulation) argumentsByPrefix(c client) map[string][]string {
	arguments := map[string][]string{platform.EventsPath: nil, platform.AlarmsPath: nil}
	for _, d := range s.Subject.Devices {
		arguments[""] = append(arguments[""], d.ID.String())
		for _, path := range []string{platform.RegistrationsPath, platform.CredentialsPath} {
			arguments[path] = append(arguments[path], d.Endpoint)
		}
	}
	for path, list := range map[string]string{platform.EventsPath: platform.EventsList, platform.AlarmsPath: platform.AlarmsList} {
		for _, item := range c.list(path, list) {
			arguments[path] = append(arguments[path], idOf(item))
		}
	}
	isOfSubject := subjectsDevices(s.world)
	for _, r := range s.populated {
		if r.class == wire.ClassOperation && isOfSubject(r) {
			id := ids.Operation(binary.BigEndian.Uint64([]byte(r.key)))
			arguments[platform.OperationsPath] = append(arguments[platform.OperationsPath], id.String())
		}
	}
	return arguments
}

// requireSightings fails unless the routes show each of the markers, so that their absence elsewhere means something.
func requireSightings(t *testing.T, seen sightings, when string, markers ...string) {
	for _, marker := range markers {
		if len(seen[marker]) == 0 {
			t.Errorf("No response has %s %s.", marker, when)
		}
	}
}

// subjectsData returns the markers of data that the routes show before an erasure, and after a move.
func subjectsData(p *party) []string {
	return []string{p.data("value"), p.data("sensor"), p.data("measurement"), p.data("event"), p.data("file"), p.data("alarm"), p.data("result")}
}

// checkMoveLeaks checks that the new tenant has nothing of the old one, except for the data and labels of the devices.
func checkMoveLeaks(t *testing.T, o *outcome, before, after state) {
	p := o.Subject
	requireSightings(t, o.readEverything(t, before, p), "before the move", p.user("admin"), p.secret("firmware"), p.private("group"), homeTenant)
	seen := o.readEverything(t, after, o.Stranger)
	requireSightings(t, seen, "after the move", append(subjectsData(p), p.label("name"), p.label("note"), p.label("alarm"))...)
	isLeak := func(marker string) bool { return !follows(marker) && !strings.Contains(marker, o.Stranger.Name) }
	for marker, paths := range seen {
		if isLeak(marker) {
			t.Errorf("After the move, the new tenant reads %s in %d responses, such as that to GET %s", marker, len(paths), paths[0])
		}
	}
	for _, r := range o.after {
		staysBehind := strings.HasPrefix(r.tenant, homeTenant) || r.class == wire.ClassRetraction || r.shard == ids.System && r.tenant == "management"
		if r.row == nil || staysBehind || !o.isConcerned(r) || r.row.On[o.cycle].Fate == records.Expire {
			continue
		}
		for _, marker := range markersIn(r.text()) {
			// The cut-off lists the former tenants, whose change logs a later erasure must reach. No response shows them.
			isFormerTenant := marker == homeTenant && r.class == wire.ClassCutoff
			if isLeak(marker) && !isFormerTenant {
				t.Errorf("A record of the row %q takes %s to the new tenant. Let Move drop the record, or remove the text in a hook: %v", r.row.Name, marker, r)
			}
		}
	}
}

// checkErasureLeaks checks that nothing but the audit log has the subject's data after an erasure.
func checkErasureLeaks(t *testing.T, o *outcome, before, after state) {
	requireSightings(t, o.readEverything(t, before, o.Subject), "before the erasure", subjectsData(o.Subject)...)
	o.checkErased(t, after, o.after)
}

// checkRecoveryLeaks checks that a recovery brings back nothing that was erased after the backup.
func checkRecoveryLeaks(t *testing.T, o *outcome, _, _ state) {
	end := o.state.resuming(campaignsService).copy(t)
	for _, step := range []func(*simulation){eraseSubject, deleteSubject, recoverSubject} {
		end = o.simulate(t, records.Declared, end, step)
	}
	recovered := readSnapshot(t, end.data)
	const row = "states of alarm rules" // they have numbers, which no marker can trace
	err := forgetsErasedReadings(change{o, o.populated.ofRow(row).where(o.isConcerned), recovered.ofRow(row).where(o.isConcerned)})
	if err != nil {
		t.Errorf("The %s are wrong after an erasure and a recovery: %v", row, err)
	}
	o.checkErased(t, end, recovered)
}

// checkErased searches the responses of a node and its stored records for the subject's data.
func (w *world) checkErased(t *testing.T, node state, stored snapshot) {
	p := w.Subject
	isErased := func(marker string) bool { return strings.HasPrefix(marker, p.data("")) }
	seen := w.readEverything(t, node, p)
	requireSightings(t, seen, "after the erasure", p.label("name"), p.label("alarm"), w.Neighbour.data("event"))
	for marker, paths := range seen {
		paths = slices.DeleteFunc(paths, func(path string) bool { return strings.HasPrefix(path, platform.AuditPath) })
		if isErased(marker) && len(paths) > 0 {
			t.Errorf("After the erasure, %d responses have %s, such as that to GET %s", len(paths), marker, paths[0])
		}
	}
	for _, r := range stored {
		if r.row != nil && r.class != wire.ClassAudit && slices.ContainsFunc(markersIn(r.text()), isErased) {
			t.Errorf("A record of the row %q still has erased data: %v", r.row.Name, r)
		}
	}
}
