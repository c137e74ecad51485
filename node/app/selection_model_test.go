package app_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/selections"
)

// fleetModel says which devices a stored filter must reach. It knows groups by their roles rather than by their names.
type fleetModel struct {
	groupOf       map[string]string // has an entry for each device
	harbourParent string
	isHarbourLost bool // the group that the filters were saved with has been removed
	isReplaced    bool // spare has replaced pump-1
}

func (m *fleetModel) isIn(device, group string) bool {
	return m.groupOf[device] == group || m.groupOf[device] == "Harbour" && m.harbourParent == group
}

func (m *fleetModel) isPump(device string) bool {
	return device == "pump-1" || device == "spare" && m.isReplaced
}

// modelFilter is a filter that each use stores. In its text, @ stands for the prefix of the tenant's endpoint names.
type modelFilter struct {
	name, text string
	selects    func(m *fleetModel, device string, acts bool) bool
}

func isInHarbour(m *fleetModel, device string, _ bool) bool { return m.isIn(device, "Harbour") }

var modelFilters = []modelFilter{
	{"name", "group:Harbour", isInHarbour},
	{"path", "group:Alder/Harbour", isInHarbour},
	{"word", "@pump-1", func(m *fleetModel, device string, acts bool) bool {
		return m.isPump(device) || device == "pump-10" && !acts
	}},
	{"endpoint", "endpoint:@pump-1", func(m *fleetModel, device string, _ bool) bool { return m.isPump(device) }},
	{"others", "group:Alder -endpoint:@pump-1", func(m *fleetModel, device string, _ bool) bool { return m.isIn(device, "Alder") && !m.isPump(device) }},
	{"outside", "group:Alder,Birch -group:Harbour", func(m *fleetModel, device string, acts bool) bool {
		isSpared := m.isIn(device, "Harbour") || acts && m.isIn(device, "namesake")
		return !isSpared && (m.isIn(device, "Alder") || m.isIn(device, "Birch") || m.isIn(device, "namesake"))
	}},
}

func (m *fleetModel) reach(use *useCase, f modelFilter) (devices []string) {
	if use.acts && m.isHarbourLost && strings.Contains(f.text, "Harbour") {
		return nil
	}
	for _, device := range slices.Sorted(maps.Keys(m.groupOf)) {
		isRetired := device == "pump-1" && m.isReplaced
		if f.selects(m, device, use.acts) && (!isRetired || use.hasRetiredDevices) {
			devices = append(devices, device)
		}
	}
	return devices
}

// withoutRenewals returns the options of a node that does not renew its stored selections by itself. A renewal writes the
// definition, so it can collide with a request, and lets a subscription repeat the message that it is sending.
func withoutRenewals() app.Options {
	return app.Options{Stalled: []string{"stored selections of devices"}}
}

// selectionSite is a node with the receivers of its emails and messages.
type selectionSite struct {
	node
	*selectionSinks
	keyFile string
	backups sync.Mutex // a node makes one backup at a time
}

func startSelectionSite(t *testing.T, o app.Options) *selectionSite {
	s := &selectionSite{selectionSinks: startSelectionSinks(t), keyFile: keyFile(t, 3)}
	c := settings(t.TempDir())
	c.Shards, c.FinalizeAfter, c.SealKeyFile, c.OutboundTargets = 2, 0, s.keyFile, "127.0.0.1"
	c.Mail.Server, c.Mail.TLS, c.Mail.From, c.Mail.Domains = s.mailServer, "off", "node@example.com", []string{"example.com"}
	s.node = start(t, c, o)
	return s
}

// selectionWorld is a tenant together with its model. Each change is made to both.
type selectionWorld struct {
	caller
	fleetModel
	site    *selectionSite
	tenant  string            // also the prefix of its endpoint names
	ids     map[string]string // of the devices
	harbour string            // the ID of Alder/Harbour
	uses    []*useCase
	jobs    map[string]string // the ID of each item's bulk operation or campaign, by its use and name
	clients []*apptest.Device
}

// newWorld creates a tenant with its groups and devices.
func (s *selectionSite) newWorld(t *testing.T, tenant string) *selectionWorld {
	caller{t, s.api}.post("/tenant/tenants", `{"id":%q,"company":"Co","adminName":"boss","adminPass":%q}`, tenant, tenantPassword)
	w := &selectionWorld{caller: caller{t, s.api.As(tenant+"/boss", tenantPassword)}, site: s, tenant: tenant}
	w.ids, w.jobs = map[string]string{}, map[string]string{}
	w.fleetModel = fleetModel{groupOf: map[string]string{}, harbourParent: "Alder"}
	w.harbour = strings.TrimSpace(w.tell("groups add Alder/Harbour"))
	w.tell("groups add Birch")
	w.tell("groups add Coast")
	for device, group := range map[string]string{"pump-1": "Harbour", "valve": "Harbour", "street": "Alder", "meter": "Birch", "spare": ""} {
		w.add(device, group, group)
	}
	return w
}

func (w *selectionWorld) withPrefix(text string) string {
	return strings.ReplaceAll(text, "@", w.tenant)
}

func (w *selectionWorld) try(as *apptest.API, line string) (output string, status int) {
	var out strings.Builder
	variables := map[string]string{cli.APIVariable: as.Base, cli.UserVariable: as.User, cli.PasswordVariable: as.Password}
	args := strings.Fields(w.withPrefix(line))
	status = cli.Run(args[0], args[1:], cli.System{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(name string) string { return variables[name] }})
	return out.String(), status
}

func (w *selectionWorld) tellAs(as *apptest.API, line string) string {
	w.t.Helper()
	output, status := w.try(as, line)
	if status != cli.Done {
		w.t.Fatalf("dormouse %s: %s", line, output)
	}
	return output
}

// tell runs a command as the tenant's administrator.
func (w *selectionWorld) tell(line string) string {
	w.t.Helper()
	return w.tellAs(w.api, line)
}

// add adds a device to the group that has the given role and path, or to none if both are empty.
func (w *selectionWorld) add(device, role, path string) {
	w.ids[device] = w.post(registrations, `{"endpointId":%q,"securityMode":"NO_SEC"}`, w.tenant+device)
	w.groupOf[device] = role
	if path != "" {
		w.tell("groups assign " + path + " @" + device)
	}
}

func (w *selectionWorld) rename() { w.tell("groups rename Alder/Harbour Docks") }

func (w *selectionWorld) move() {
	w.tell("groups move Alder/Harbour Coast")
	w.harbourParent = "Coast"
}

// removeGroup empties the group first, because a rule that excludes it prevents its removal otherwise.
func (w *selectionWorld) removeGroup() {
	w.tell("groups unassign Alder/Harbour @pump-1 @valve")
	w.tell("groups remove Alder/Harbour")
	w.groupOf["pump-1"], w.groupOf["valve"], w.isHarbourLost = "", "", true
}

func (w *selectionWorld) recreateGroup() {
	w.tell("groups add Alder/Harbour")
	w.tell("groups assign Alder/Harbour @pump-1 @valve")
	w.groupOf["pump-1"], w.groupOf["valve"] = "Harbour", "Harbour"
}

func (w *selectionWorld) addNamesake() {
	w.tell("groups add Birch/Harbour")
	w.add("stranger", "namesake", "Birch/Harbour")
}

// editOtherFields changes the items with requests that do not have their filters.
func (w *selectionWorld) editOtherFields() {
	check(w.t, w.site.Selections().Renew(w.t.Context(), w.tenant, selections.AnyUse)) // as the node's task would
	for _, use := range w.uses {
		for _, f := range use.filters() {
			if use.edit != nil {
				use.edit(w, f.name)
			}
		}
	}
}

func (w *selectionWorld) addLongerName() { w.add("pump-10", "Birch", "Birch") }

// exchangeDay is the day of each replacement, and the period of each report.
var exchangeDay = time.Now().UTC().AddDate(0, 0, -3).Format(time.DateOnly)

func (w *selectionWorld) replace() {
	w.tell("devices replace @pump-1 @spare --at " + exchangeDay + "T12:00:00Z")
	w.groupOf["spare"], w.isReplaced = w.groupOf["pump-1"], true
}

func (w *selectionWorld) undo() {
	w.tell("devices undo-replace @pump-1")
	w.groupOf["spare"], w.isReplaced = "", false
}

func deleting(device string) func(*selectionWorld) {
	return func(w *selectionWorld) {
		w.do(http.MethodDelete, platform.ObjectsPath+"/"+w.ids[device], "")
		delete(w.groupOf, device)
	}
}

func deletingAndRecovering(device string) func(*selectionWorld) {
	return func(w *selectionWorld) {
		w.site.backups.Lock()
		defer w.site.backups.Unlock()
		folder := w.t.TempDir()
		w.tellAs(w.site.api, "backup "+folder)
		w.do(http.MethodDelete, platform.ObjectsPath+"/"+w.ids[device], "")
		w.tellAs(w.site.api, "devices recover "+folder+" @"+device+" --tenant @ --confirm recover-devices --seal-key-file "+w.site.keyFile)
	}
}

// store lets each of the given uses store the filters.
func (w *selectionWorld) store(uses []*useCase) {
	w.uses = uses
	for _, use := range uses {
		for _, f := range use.filters() {
			use.store(w, f.name, w.withPrefix(f.text))
		}
	}
}

// compare lets every item do its work, and compares the devices that it has reached with the model.
func (w *selectionWorld) compare() {
	check(w.t, w.site.Selections().Renew(w.t.Context(), w.tenant, func(u *selections.Use) bool { return u.IsPerMessage })) // instead of waiting
	for _, name := range slices.Sorted(maps.Keys(w.groupOf)) {
		if name != "pump-1" || !w.isReplaced {
			w.clients = append(w.clients, w.site.device(w.t, w.tenant+name))
		}
	}
	for _, use := range w.uses {
		if use.run != nil {
			use.run(w)
		}
	}
	difference := func(use *useCase, f modelFilter) error {
		var got []string
		reached := use.reached(w, f.name)
		for _, device := range slices.Sorted(maps.Keys(w.ids)) {
			if slices.Contains(reached, w.ids[device]) {
				got = append(got, device)
			}
		}
		if want := w.reach(use, f); !slices.Equal(got, want) {
			return fmt.Errorf("%s: %s reaches %v, want %v", use.kind, f.text, got, want)
		}
		return nil
	}
	var pending []func() error
	for _, use := range w.uses {
		for _, f := range use.filters() {
			pending = append(pending, func() error { return difference(use, f) })
		}
	}
	for _, f := range pending {
		if apptest.Eventually(f) != nil {
			break
		}
	}
	for _, f := range pending { // this also finds a device that an item has reached after the expected ones
		if err := f(); err != nil {
			w.t.Error(err)
		}
	}
}

// TestSelectionsKeepTheirMeaning crosses each use in the registry with the changes of groups and devices.
func TestSelectionsKeepTheirMeaning(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	site := startSelectionSite(t, withoutRenewals())
	uses := casesOf(t, site.Selections())
	type W = *selectionWorld
	for i, scenario := range []struct {
		name  string
		steps []func(W)
	}{
		{"renamed", []func(W){W.rename}},
		{"moved", []func(W){W.move}},
		{"removed", []func(W){W.removeGroup}},
		{"created again", []func(W){W.removeGroup, W.recreateGroup}},
		{"namesake and longer name", []func(W){W.addNamesake, W.addLongerName, W.editOtherFields}},
		{"name taken over", []func(W){W.rename, W.addNamesake, W.editOtherFields}},
		{"removed beside a namesake", []func(W){W.addNamesake, W.removeGroup, W.editOtherFields}},
		{"replaced", []func(W){W.replace}},
		{"undone", []func(W){W.replace, W.undo}},
		{"deleted", []func(W){deleting("pump-1"), W.addLongerName}},
		{"predecessor deleted", []func(W){W.replace, deleting("pump-1")}},
		{"recovered", []func(W){deletingAndRecovering("pump-1")}},
		{"successor recovered", []func(W){W.replace, deletingAndRecovering("spare")}},
	} {
		t.Run(scenario.name, func(t *testing.T) {
			t.Parallel()
			w := site.newWorld(t, fmt.Sprintf("t%cx", 'a'+i))
			w.store(uses)
			for _, step := range scenario.steps {
				step(w)
			}
			w.compare()
		})
	}
}
