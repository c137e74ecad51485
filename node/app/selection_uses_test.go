package app_test

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/preferences"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/schedules"
	"dormouse/node/service/selections"
)

// useCase tells the model test how one use of the registry stores a filter, and which devices it really reaches.
type useCase struct {
	kind     string   // see selections.Use
	storedIn []string // the types that have its selections in a field
	exempt   string   // why the model test leaves the use out

	acts              bool // it stops when it loses a group
	hasRetiredDevices bool // it also reaches a device that has been replaced
	takesOnlyAGroup   bool

	store   func(w *selectionWorld, name, filter string)
	edit    func(w *selectionWorld, name string) // changes another field; nil if each request has the filter
	run     func(w *selectionWorld)              // makes all items do their work once; may be nil
	reached func(w *selectionWorld, name string) (deviceIDs []string)
}

func (use *useCase) filters() []modelFilter {
	if use.takesOnlyAGroup {
		return modelFilters[:1]
	}
	return modelFilters
}

// payloadResources has a resource of the object 3303 for the decoder of each filter.
var payloadResources = map[string]uint16{"name": 5601, "path": 5602, "word": 5603, "endpoint": 5604, "others": 5701, "outside": 5750}

var useCases = []*useCase{
	{
		kind: api.ConfigRules, storedIn: []string{"alarmrules.ruleRecord"},
		store: func(w *selectionWorld, name, filter string) {
			w.post(alarmrules.Path, `{"name":%q,"filter":%q,"path":"/3303/*/5700","observe":false,"levels":[{"severity":"MAJOR","above":15}]}`, name, filter)
		},
		run: func(w *selectionWorld) {
			for _, d := range w.clients {
				sendValue(w.t, d, temperature, 30)
			}
		},
		reached: func(w *selectionWorld, name string) []string {
			return w.devicesIn(platform.AlarmsPath, "&resolved=false&type=dormouse_Rule_"+name+"_0")
		},
	},
	{
		kind: api.ConfigMappings, storedIn: []string{"devicetype.Mapping"},
		store: func(w *selectionWorld, name, filter string) {
			if name == modelFilters[0].name {
				w.do(http.MethodPost, api.ProtocolsPath, string(model.AppendDDF(nil, []*model.Object{model.Core().Object(3303, lwm2m.V1_1)})))
			}
			w.post(api.DecodersPath, `{"name":%q,"script":"function decodeUplink() { return {data: {n: 1}}; }",`+
				`"output":{"fields":{"n":{"event":{"type":"decoded-%[1]s","text":"A payload"}}}}}`, name)
			w.do(http.MethodPut, fmt.Sprint(api.ProtocolsPath, "/3303/resources/", payloadResources[name]),
				fmt.Sprintf(`{"customActions":[{"decoder":%q,"filter":%q}]}`, name, filter))
		},
		run: func(w *selectionWorld) {
			var payloads []lwm2m.Node
			for _, resource := range slices.Sorted(maps.Values(payloadResources)) {
				value := lwm2m.Float(1)
				if resource > 5700 {
					value = lwm2m.String("1")
				}
				payloads = append(payloads, lwm2m.Node{Path: lwm2m.NewPath(3303, 0, resource), Value: value})
			}
			for _, d := range w.clients {
				code, err := d.Send(payloads...)
				check(w.t, expected(code, coap.Changed, err))
			}
			for name := range payloadResources {
				w.await(api.DecodersPath+"/"+name, `"waiting":0`)
			}
		},
		reached: func(w *selectionWorld, name string) []string {
			return w.devicesIn(platform.EventsPath, "&type=decoded-"+name)
		},
	},
	{
		kind: api.ConfigSchedules, storedIn: []string{"schedules.record", "campaigns.Job"}, acts: true,
		store: func(w *selectionWorld, name, filter string) {
			w.post(schedules.Path, `{"name":%q,"filter":%q,"command":"read /3/0/0","cron":"@yearly","paused":true}`, name, filter)
		},
		edit: func(w *selectionWorld, name string) {
			w.do(http.MethodPut, schedules.Address(name), `{"cron":"@monthly"}`)
		},
		run: func(w *selectionWorld) {
			for _, f := range modelFilters {
				var run schedules.Run
				check(w.t, json.Unmarshal(w.postUnlessStopped(schedules.RunsAddress(f.name), ""), &run))
				if run.BulkOperation != 0 {
					w.jobs["schedule "+f.name] = fmt.Sprint(run.BulkOperation)
				}
			}
		},
		reached: func(w *selectionWorld, name string) []string { return w.commandedBy("schedule " + name) },
	},
	{
		kind: "campaigns", storedIn: []string{"rollout.Bindings", "campaigns.bindArgs"}, acts: true,
		store: func(w *selectionWorld, name, filter string) {
			w.jobs["campaign "+name] = w.post(rollout.Path, `{"targets":{"filter":%q},"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}},`+
				`"canary":{"devices":0},"waves":[],"soak":"0s","watch":"0s","limits":{"startsPerMinute":6000}}`, filter)
		},
		run: func(w *selectionWorld) {
			for _, f := range modelFilters {
				w.postUnlessStopped(rollout.Path+"/"+w.jobs["campaign "+f.name]+"/start", "")
			}
		},
		reached: func(w *selectionWorld, name string) []string { return w.commandedBy("campaign " + name) },
	},
	{
		kind: api.ConfigReports, storedIn: []string{"mail.record"}, acts: true, hasRetiredDevices: true,
		store: func(w *selectionWorld, name, filter string) {
			w.post(mail.ReportsPath, `{"name":%q,"type":"consumption","query":%q,"every":"day","format":"csv","to":[%q],"paused":true}`,
				name, "series=W.use&unit=l&kind=total&q="+filter, w.tenant+name+"@example.com")
		},
		edit: func(w *selectionWorld, name string) {
			w.do(http.MethodPut, mail.ReportsPath+"/"+name, `{"after":"2h"}`)
		},
		run: func(w *selectionWorld) {
			for _, f := range modelFilters {
				w.postUnlessStopped(mail.ReportsPath+"/"+f.name+"/send", `{"period":"`+exchangeDay+`"}`)
			}
		},
		reached: func(w *selectionWorld, name string) []string {
			return w.site.received(w.tenant + name + "@example.com")
		},
	},
	{
		kind: api.ConfigSubscriptions, storedIn: []string{"subscriptions.record", "subscriptions.narrowing"}, acts: true,
		store: func(w *selectionWorld, name, filter string) {
			w.post(subscriptions.Path, `{"name":%q,"selection":%q,"kinds":["events"],"filter":"type eq 'probe'","target":{"type":"webhook","url":%q}}`,
				name, filter, w.site.webhook+"/"+w.tenant+name)
		},
		edit: func(w *selectionWorld, name string) {
			w.do(http.MethodPut, subscriptions.Path+"/"+name, `{"rateLimit":1000}`)
		},
		run: func(w *selectionWorld) {
			for _, d := range w.clients {
				w.post(platform.EventsPath, `{%s,"type":"probe","text":"A message"}`, sourceAndTime(w.ids[strings.TrimPrefix(d.Name, w.tenant)], 0))
			}
		},
		reached: func(w *selectionWorld, name string) []string { return w.site.received("/" + w.tenant + name) },
	},
	{
		kind: "views", storedIn: []string{"settings.userRecord", "settings.edit"}, hasRetiredDevices: true,
		store: func(w *selectionWorld, name, filter string) {
			w.post(preferences.ViewsPath, `{"name":%q,"page":"devices","query":"q=%s"}`, name, url.QueryEscape(filter))
		},
		reached: func(w *selectionWorld, name string) []string {
			views := must[preferences.Preferences](w.t)(apptest.Decode[preferences.Preferences](w.do(http.MethodGet, preferences.Path, ""))).Views
			return w.found(views[slices.IndexFunc(views, func(v preferences.View) bool { return v.Name == name })].Query)
		},
	},
	{
		kind: "users", acts: true, hasRetiredDevices: true, takesOnlyAGroup: true,
		store: func(w *selectionWorld, name, _ string) {
			w.post("/user/"+w.tenant+"/users", `{"userName":%q,"password":%q,"accessRoles":["reader"],"deviceGroups":[%q]}`, name, tenantPassword, w.harbour)
		},
		reached: func(w *selectionWorld, name string) []string {
			return caller{w.t, w.api.As(w.tenant+"/"+name, tenantPassword)}.found("")
		},
	},
	{kind: "single sign-on", exempt: "its groups are settings of the node, and become the limits of users"},
	{kind: "dynamic groups", exempt: "its query is a condition with the IDs of groups, which is declared so that they are not pruned"},
	{kind: "notification subscriptions", exempt: "it has the ID of one object, and no filter"},
	{kind: "bulk operations", exempt: "a bulk operation selects its devices once, when it is created"},
}

// casesOf returns the case of each declared use that is not exempt.
func casesOf(t *testing.T, registry *selections.Registry) (cases []*useCase) {
	for _, use := range registry.Uses() {
		i := slices.IndexFunc(useCases, func(c *useCase) bool { return c.kind == use.Kind })
		if i < 0 {
			t.Errorf("the use %q needs an entry in useCases, which says how to store it and which devices it reaches", use.Kind)
		} else if useCases[i].exempt == "" {
			cases = append(cases, useCases[i])
		}
	}
	return cases
}

// postUnlessStopped sends a request that starts an item's work, which may be rejected only because a group is missing.
func (w *selectionWorld) postUnlessStopped(path, body string) []byte {
	w.t.Helper()
	r := must[apptest.Reply](w.t)(w.api.Do(http.MethodPost, path, body, "Accept", "application/json"))
	isStopped := w.isHarbourLost && r.Status/100 == 4 && strings.Contains(string(r.Body), "Harbour")
	if r.Status/100 != 2 && !isStopped {
		w.t.Errorf("%s: %d %s", path, r.Status, r.Body)
	}
	return r.Body
}

// devicesIn returns the IDs of the devices in a list of alarms, events or operations.
func (c caller) devicesIn(path, query string) (devices []string) {
	for _, text := range c.list(path, query) {
		var item struct {
			DeviceID string
			Source   struct{ ID string }
		}
		check(c.t, json.Unmarshal(text, &item))
		devices = append(devices, item.DeviceID+item.Source.ID)
	}
	return devices
}

func (w *selectionWorld) commandedBy(job string) []string {
	if w.jobs[job] == "" {
		return nil
	}
	return w.devicesIn(platform.OperationsPath, "&bulkOperationId="+w.jobs[job])
}

// found returns the IDs in the device list with the given query.
func (c caller) found(query string) (devices []string) {
	for _, d := range must[api.Found](c.t)(apptest.Decode[api.Found](c.do(http.MethodGet, platform.DevicesPath+"?"+query, ""))).Devices {
		devices = append(devices, d.ID)
	}
	return devices
}

// TestEveryStoredSelectionIsDeclared finds the types that store selections, and looks for their uses in the registry.
func TestEveryStoredSelectionIsDeclared(t *testing.T) {
	t.Parallel()
	a := must[*app.App](t)(app.New(settings(t.TempDir()), app.Options{Store: small}))
	defer func() { check(t, a.Stop()) }()
	var declared []string
	for _, use := range casesOf(t, a.Selections()) {
		declared = append(declared, use.storedIn...)
	}
	var found []string
	for _, layer := range []string{"actors", "internal", "node"} {
		check(t, filepath.WalkDir(filepath.Join("..", "..", layer), func(path string, _ fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				found = append(found, typesWithSelections(t, path)...)
			}
			return err
		}))
	}
	slices.Sort(found)
	slices.Sort(declared)
	if !slices.Equal(found, declared) {
		t.Errorf("the types with stored selections are\n%q, but the declared uses have\n%q", found, declared)
	}
}

// typesWithSelections returns the types of a source file that have a search.Selections, or a search.Selection in their JSON.
func typesWithSelections(t *testing.T, path string) (names []string) {
	source := string(must[[]byte](t)(os.ReadFile(path)))
	if !strings.Contains(source, "search.Selection") || filepath.Base(filepath.Dir(path)) == "selections" {
		return nil
	}
	file := must[*ast.File](t)(parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution))
	holdsSelection := func(f *ast.Field) bool {
		text := types.ExprString(f.Type)
		return strings.Contains(text, "search.Selections") || f.Tag != nil && strings.Contains(text, "search.Selection")
	}
	for n := range ast.Preorder(file) {
		spec, isType := n.(*ast.TypeSpec)
		if !isType {
			continue
		}
		record, isStruct := spec.Type.(*ast.StructType)
		if isStruct && slices.ContainsFunc(record.Fields.List, holdsSelection) {
			names = append(names, file.Name.Name+"."+spec.Name.Name)
		}
	}
	return names
}
