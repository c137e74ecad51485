package app_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/credentials"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/recovery"
	"dormouse/node/service/schedules"
)

// plannedRequest is a request whose plan becomes outdated before it is confirmed.
type plannedRequest struct {
	method, path, body string
	header             []string

	outdate func() // changes the targets, or a definition that the request uses
	watch   string // a path whose response shows whether the request has been carried out
	text    string // if set, only the number of times that the response has this text counts
}

func (r plannedRequest) showing(text, path string) plannedRequest {
	r.text = text
	r.watch = path
	return r
}

// planWorld is a node with the meter a, which has a reading, in the group Street.
type planWorld struct {
	*districts
	t           *testing.T
	street, a   string
	sealKeyFile string
	sink        string // the URL of a server that nothing is delivered to, because reports and subscriptions are paused
}

func newPlanWorld(t *testing.T) *planWorld {
	config := settings(t.TempDir())
	config.Shards = 2
	config.SealKeyFile = keyFile(t, 3)
	sink := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(sink.Close)
	config.OutboundTargets = "127.0.0.1"
	config.Mail.Server, config.Mail.TLS = sink.Listener.Addr().String(), "off"
	config.Mail.From, config.Mail.Domains = "node@example.com", []string{"example.com"}
	n := start(t, config, app.Options{})
	w := &planWorld{t: t, sink: sink.URL, districts: &districts{caller: caller{t, n.api}, node: n, run: typed(t, n)}}
	w.sealKeyFile = config.SealKeyFile
	w.street = w.group("Street")
	w.a = w.meter("a")
	return w
}

func (w *planWorld) cli(line string) string { return strings.TrimSpace(w.command(cli.Done, line, "")) }

func (w *planWorld) group(path string) string { return w.cli("groups add " + path) }

// readingTime is the time of every meter's reading.
var readingTime = time.Now().Truncate(time.Hour).AddDate(0, 0, -5)

// meter adds a device with a reading to the group Street.
func (w *planWorld) meter(name string) string {
	w.cli("devices add " + name + " securityMode=NO_SEC")
	id := w.awaitDevice(name)
	w.post(objectPath(w.street)+"/childAssets", `{"managedObject":{"id":%q}}`, id)
	w.postReading(id, readingTime, 1)
	return id
}

func (w *planWorld) addB() { w.meter("b") }

func (w *planWorld) rule(source string, days int) (path string) {
	return platform.RetentionPath + "/" + w.post(platform.RetentionPath, `{"source":%q,"maximumAge":%d}`, source, days)
}

func (w *planWorld) lengthen(rule string) func() {
	return func() { w.do("PUT", rule, `{"maximumAge":4000}`) }
}

// leaving returns the request that takes Street out of a group that keeps its readings.
func (w *planWorld) leaving(suffix, body string) plannedRequest {
	town := w.group("Town")
	members := objectPath(town) + "/childAssets"
	w.post(members, `{"managedObject":{"id":%q}}`, w.street)
	w.rule(town, 3000)
	return plannedRequest{method: "DELETE", path: members + suffix, body: body, outdate: w.addB, watch: members}
}

// rekeying returns a request for all devices with a generated key, of which there are soon more.
func (w *planWorld) rekeying(path, body string) plannedRequest {
	w.cli("devices add k1 securityMode=PSK_GENERATED")
	return plannedRequest{method: "POST", path: path, body: body, watch: credentials.RotationStatusPath,
		outdate: func() { w.cli("devices add k2 securityMode=PSK_GENERATED") }}
}

// decoding returns a request for a decoder that somebody else edits.
func (w *planWorld) decoding(method, path, body string, header ...string) plannedRequest {
	w.post(api.DecodersPath, `{"name":"tank","script":%q}`, tankScript)
	return plannedRequest{method: method, path: path, body: body, header: header, watch: api.DecodersPath,
		outdate: func() { w.do("PUT", tankPath, `{"keepDays":30}`) }}
}

// edited returns a request that uses the definition at a path, which somebody else changes with the given body.
func (w *planWorld) edited(definition, change, method, suffix, body string) plannedRequest {
	return plannedRequest{method: method, path: definition + suffix, body: body, outdate: func() { w.do("PUT", definition, change) }}
}

func (w *planWorld) schedule() (path string) {
	w.post(schedules.Path, `{"name":"night","command":"read /3/0/9","filter":"*","cron":"@yearly"}`)
	return schedules.Path + "/night"
}

// subscribed returns a request for a subscription that is edited, and gets a waiting message.
func (w *planWorld) subscribed(method, suffix, body string) plannedRequest {
	w.post(subscriptions.Path, `{"name":"all","kinds":["measurements"],"paused":true,"target":{"type":"webhook","url":%q}}`, w.sink)
	return plannedRequest{method: method, path: subscriptions.Path + "/all" + suffix, body: body, outdate: func() {
		w.do("PUT", subscriptions.Path+"/all", `{"kinds":["measurements","alarms"]}`)
		w.addB()
	}}
}

// recoveryRequest makes a backup, and returns the body of the request that recovers its devices.
func (w *planWorld) recoveryRequest() (body string) {
	folder := w.t.TempDir()
	w.cli("backup " + folder)
	node := httputil.NewSingleHostReverseProxy(must[*url.URL](w.t)(url.Parse(w.api.Base)))
	recorder := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		sent, _ := io.ReadAll(r.Body) // the node rejects an incomplete body
		if bytes.Contains(sent, []byte(`"records"`)) {
			body = strings.Replace(string(sent), `"dryRun":true`, `"dryRun":false`, 1)
		}
		r.Body = io.NopCloser(bytes.NewReader(sent))
		node.ServeHTTP(out, r)
	}))
	w.cli("devices recover " + folder + " --all --dry-run --seal-key-file " + w.sealKeyFile + " --api " + recorder.URL)
	recorder.Close()
	return body
}

func (w *planWorld) draft() (path string) {
	return rollout.Path + "/" + w.post(rollout.Path, `{"targets":{"filter":"*"},`+rebootPrototype+`}`)
}

const (
	toReboot = `{"command":"execute /3/0/4"}`
	// sparingB is a filter that is doubtful until the meter b exists.
	sparingB = `"filter":"-endpoint:b"`
)

const objectCount = platform.ObjectsPath + "/count"

// planCases has a case for each route with a plan, by the route's ID.
var planCases = map[string]func(*planWorld) plannedRequest{
	"deleteManagedObject": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "DELETE", path: objectPath(w.street) + "?cascade=true", outdate: w.addB, watch: objectCount}
	},
	"deleteRegistration": func(w *planWorld) plannedRequest {
		w.cli("devices add g securityMode=NO_SEC")
		return plannedRequest{method: "DELETE", path: registrations + "/g", watch: objectCount, outdate: func() {
			newGateway(w.t, w.node, "g", "e")
			w.awaitDevice("g/e0")
			w.awaitDevice("g/e1")
		}}
	},
	"deleteDevices": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "DELETE", path: api.BulkPath, body: "endpoint id\na\nb\n", header: []string{"Content-Type", "text/csv"},
			outdate: w.addB, watch: objectCount}
	},
	"deleteBinary": func(w *planWorld) plannedRequest {
		address := must[string](w.t)(w.api.UploadFile([]byte("image")))
		file := address[strings.Index(address, platform.BinariesPath):]
		return plannedRequest{method: "DELETE", path: file, watch: platform.BinariesPath, outdate: func() {
			w.post(platform.BulkOperationsPath, `{"filter":"*","operationPrototype":{"c8y_Firmware":{"name":"m","version":"2","url":%q}}}`, address)
		}}
	},
	"moveDevice": func(w *planWorld) plannedRequest {
		w.cli("tenants add t2")
		return plannedRequest{method: "POST", path: platform.DeviceAddress(w.a, "move"), body: `{"tenant":"t2"}`, watch: objectCount,
			outdate: func() { w.do("POST", platform.RetentionPath, `{"maximumAge":1}`, "X-Dormouse-Tenant", "t2") }}
	},
	"releaseEndpoint": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "POST", path: platform.DeviceAddress("a", "release"), outdate: w.lengthen(w.rule(w.street, 3000)), watch: registrations}
	},
	"undoReplacement": func(w *planWorld) plannedRequest {
		w.cli("devices add spare securityMode=NO_SEC")
		w.cli("devices replace a spare")
		w.postReading(w.awaitDevice("spare"), time.Now(), 1)
		path := platform.DeviceAddress(w.a, "replacement")
		return plannedRequest{method: "DELETE", path: path, outdate: w.lengthen(w.rule(w.street, 3000)), watch: path}
	},
	"addChildAssets": func(w *planWorld) plannedRequest {
		trial := w.group("Trial")
		w.rule(trial, 1)
		members := objectPath(trial) + "/childAssets"
		return plannedRequest{method: "POST", path: members, body: `{"managedObject":{"id":"` + w.street + `"}}`, outdate: w.addB, watch: members}
	},
	"removeChildAsset": func(w *planWorld) plannedRequest { return w.leaving("/"+w.street, "") },
	"removeChildAssets": func(w *planWorld) plannedRequest {
		return w.leaving("", `{"references":[{"managedObject":{"id":"`+w.street+`"}}]}`)
	},
	"createRetentionRule": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "POST", path: platform.RetentionPath, body: `{"maximumAge":1,"source":"` + w.street + `"}`,
			outdate: w.addB, watch: platform.RetentionPath}
	},
	"updateRetentionRule": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "PUT", path: w.rule(w.street, 3000), body: `{"maximumAge":1}`, outdate: w.addB, watch: platform.RetentionPath}
	},
	"deleteRetentionRule": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "DELETE", path: w.rule(w.street, 3000), outdate: w.addB, watch: platform.RetentionPath}
	},
	"createDecoder": func(w *planWorld) plannedRequest { // it overrides an inherited one
		w.cli("tenants add t2")
		return w.decoding("POST", api.DecodersPath, fmt.Sprintf(`{"name":"tank","script":%q}`, tankScript), "X-Dormouse-Tenant", "t2")
	},
	"updateDecoder": func(w *planWorld) plannedRequest { return w.decoding("PUT", tankPath, `{"keepDays":1}`) },
	"deleteDecoder": func(w *planWorld) plannedRequest { return w.decoding("DELETE", tankPath, "") },
	"importMeasurements": func(w *planWorld) plannedRequest {
		file := fmt.Sprintf("endpoint,time,series,value\na,%[1]s,c8y_Temperature.T,2\nb,%[1]s,c8y_Temperature.T,2\n", stampOf(readingTime))
		return plannedRequest{method: "POST", path: historyimport.Path + "?replace=true&type=c8y_Temperature", body: file,
			header: []string{"Content-Type", "text/csv"}, outdate: w.addB, watch: platform.MeasurementsPath}
	},
	"eraseDevice": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "POST", path: erasurePath("a"), body: `{"includeReplaced":true,"until":"` + stampOf(daysAgo(1)) + `"}`,
			watch: platform.MeasurementsPath, outdate: func() {
				w.addB()
				w.cli("devices replace b a --confirm overwrite-details,drop-consumption")
			}}
	},
	"repeatErasures": func(w *planWorld) plannedRequest {
		const erasure = `{"tenant":"management","endpoint":%q,"source":%q,"until":%q,"erasedAt":%[3]q}`
		until := stampOf(daysAgo(1))
		body := `{"erasures":[` + fmt.Sprintf(erasure, "a", w.a, until) + "," + fmt.Sprintf(erasure, "b", w.meter("b"), until) + "]}"
		return plannedRequest{method: "POST", path: api.ErasuresPath, body: body, watch: platform.MeasurementsPath + "?source=" + w.a,
			outdate: func() { w.cli("devices erase b --confirm erase-data --until " + until) }}
	},
	"replaceDevice": func(w *planWorld) plannedRequest {
		w.cli("devices add spare securityMode=NO_SEC")
		path := platform.DeviceAddress(w.a, "replacement")
		return plannedRequest{method: "PUT", path: path, body: `{"device":"spare"}`, watch: path,
			outdate: func() { w.postReading(w.awaitDevice("spare"), readingTime, 1) }}
	},
	"deleteTenant": func(w *planWorld) plannedRequest {
		w.cli("tenants add t2")
		return plannedRequest{method: "DELETE", path: platform.TenantsPath + "/t2", watch: platform.TenantsPath, outdate: func() {
			w.cli("tenants remove t2")
			w.cli("tenants add t2")
		}}
	},
	"deleteSubscription": func(w *planWorld) plannedRequest {
		return w.subscribed("DELETE", "", "").showing(`"all"`, subscriptions.Path)
	},
	"updateSubscription": func(w *planWorld) plannedRequest {
		return w.subscribed("PUT", "", `{"filter":"endpoint eq 'a'"}`).showing("endpoint eq", subscriptions.Path)
	},
	"rewindSubscription": func(w *planWorld) plannedRequest {
		return w.subscribed("POST", "/rewind", `{"time":"`+stampOf(daysAgo(1))+`"}`).showing("rewoundTo", "/audit/auditRecords?pageSize=2000")
	},
	"createBulkOperation": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "POST", path: platform.BulkOperationsPath, body: "{" + sparingB + "," + rebootPrototype + "}",
			outdate: w.addB}.showing("operationPrototype", platform.BulkOperationsPath)
	},
	"updateBulkOperation": func(w *planWorld) plannedRequest {
		id := w.post(platform.BulkOperationsPath, `{%s,"startDate":%q,"operationPrototype":{"c8y_Command":{"text":"read /3/0"}}}`, sparingB, stampOf(daysAgo(-1)))
		return plannedRequest{method: "PUT", path: platform.BulkOperationsPath + "/" + id, body: "{" + rebootPrototype + "}",
			outdate: w.addB}.showing("read /3/0", platform.BulkOperationsPath)
	},
	"startCampaign": func(w *planWorld) plannedRequest {
		return w.edited(w.draft(), `{"targets":{"filter":"endpoint:a"}}`, "POST", "/start", "{}").showing(string(rollout.Draft), rollout.Path)
	},
	"excludeFromCampaign": func(w *planWorld) plannedRequest {
		b := w.meter("b")
		w.meter("c")
		spare := w.group("Spare")
		join := func(id string) { w.post(objectPath(spare)+"/childAssets", `{"managedObject":{"id":%q}}`, id) }
		join(w.a)
		campaign := w.draft()
		w.do("POST", campaign+"/start", "{}")
		r := plannedRequest{method: "POST", path: campaign + "/exclude", body: `{"filter":"groupid:` + spare + `"}`, watch: campaign, text: "groupid",
			outdate: func() { join(b) }}
		check(w.t, apptest.Eventually(func() error { // the campaign selects its devices in the background
			if _, plan := w.send(r, platform.PreviewHeader, "true"); !strings.Contains(plan.Summary, "1 of 3") {
				return fmt.Errorf("the plan is %+v", plan)
			}
			return nil
		}))
		return r
	},
	"createSchedule": func(w *planWorld) plannedRequest {
		return plannedRequest{method: "POST", path: schedules.Path, body: `{"name":"night","command":"execute /3/0/4","cron":"@yearly",` + sparingB + "}",
			outdate: w.addB}.showing("night", schedules.Path)
	},
	"updateSchedule": func(w *planWorld) plannedRequest {
		return w.edited(w.schedule(), toReboot, "PUT", "", `{"cron":"@monthly"}`).showing("@monthly", schedules.Path)
	},
	"runSchedule": func(w *planWorld) plannedRequest {
		return w.edited(w.schedule(), toReboot, "POST", "/runs", "").showing("startedBy", schedules.RunsAddress("night"))
	},
	"updateReport": func(w *planWorld) plannedRequest {
		w.post(mail.ReportsPath, `{"name":"use","type":"consumption","query":"series=W.use&unit=l&kind=total","every":"day","format":"csv","to":["a@example.com"],"paused":true}`)
		return w.edited(mail.ReportsPath+"/use", `{"to":["b@example.com"]}`, "PUT", "", `{"every":"month"}`).showing(`"every":"month"`, mail.ReportsPath)
	},
	"rotateKeys": func(w *planWorld) plannedRequest { return w.rekeying(credentials.RotatePath, `{"filter":"*"}`) },
	"retireKeys": func(w *planWorld) plannedRequest {
		rotate := func(name string) {
			w.cli("devices add " + name + " securityMode=PSK_GENERATED")
			w.do("POST", credentials.RotatePath, `{"endpointId":"`+name+`"}`, platform.ConfirmHeader, "plain-bootstrap")
		}
		rotate("k1")
		return plannedRequest{method: "POST", path: credentials.RetirePath, body: `{"filter":"*","allowLockout":true}`,
			outdate: func() { rotate("k2") }, watch: credentials.RotationStatusPath}
	},
	"cancelOperations": func(w *planWorld) plannedRequest {
		queue := func(id string) {
			w.post(platform.OperationsPath, `{"deviceId":%q,"c8y_Command":{"text":"read /3/0"}}`, id)
		}
		queue(w.a)
		return plannedRequest{method: "POST", path: api.CancelOperationsPath, body: `{"q":"*"}`,
			outdate: func() { queue(w.meter("b")) }}.showing("PENDING", platform.OperationsPath)
	},
	"recoverDevices": func(w *planWorld) plannedRequest {
		w.addB()
		body := w.recoveryRequest()
		w.cli("devices remove a")
		return plannedRequest{method: "POST", path: recovery.DevicesPath, body: body, outdate: func() { w.cli("devices remove b") }, watch: objectCount}
	},
	"rotateCredentials": func(w *planWorld) plannedRequest {
		return w.rekeying(platform.CredentialsPath+"/rotate?fragmentType=lwm2mEndpoint", "")
	},
	"permitPlainBootstrap": func(w *planWorld) plannedRequest {
		return w.rekeying(credentials.PermitPath, `{"filter":"*","allow":"always"}`)
	},
}

// send sends the request with one more header, and returns the plan that the response has, if any.
func (w *planWorld) send(r plannedRequest, header, value string) (reply apptest.Reply, plan platform.Plan) {
	w.t.Helper()
	reply = must[apptest.Reply](w.t)(w.api.Do(r.method, r.path, r.body, append([]string{header, value}, r.header...)...))
	if header == platform.PreviewHeader && reply.Status == http.StatusOK {
		check(w.t, json.Unmarshal(reply.Body, &plan))
	}
	return reply, *cmp.Or(platform.ParsePlan(reply.Body), &plan)
}

func (w *planWorld) state(r plannedRequest) string {
	reply := must[apptest.Reply](w.t)(w.api.Do("GET", r.watch, "", r.header...))
	if r.text != "" {
		return fmt.Sprint(reply.Status, " ", r.text, " ", strings.Count(string(reply.Body), r.text))
	}
	return fmt.Sprint(reply.Status, " ", string(reply.Body))
}

func TestConsentCoversOnlyThePlanThatWasShown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for id, prepare := range planCases {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			w := newPlanWorld(t)
			r := prepare(w)
			reply, first := w.send(r, platform.PreviewHeader, "true")
			if first.Token == "" {
				t.Fatalf("the preview responds with %d %s", reply.Status, reply.Body)
			}
			r.outdate()
			check(t, apptest.Eventually(func() error { // some changes take effect in the background
				if reply, plan := w.send(r, platform.PreviewHeader, "true"); plan.Token == "" || plan.Token == first.Token {
					return fmt.Errorf("the plan has not changed: %s", reply.Body)
				}
				return nil
			}))

			before := w.state(r)
			w.send(r, platform.PreviewHeader, "true")
			reply, second := w.send(r, platform.ConfirmHeader, first.Token)
			if after := w.state(r); reply.Status != http.StatusConflict || !second.IsChanged || after != before {
				t.Fatalf("the outdated token gets %d %s, and has changed\n%s to\n%s", reply.Status, reply.Body, before, after)
			}
			reply, _ = w.send(r, platform.ConfirmHeader, second.Token)
			if reply.Status >= http.StatusMultipleChoices {
				t.Fatalf("the new token gets %d %s", reply.Status, reply.Body)
			}
			check(t, apptest.Eventually(func() error {
				if w.state(r) == before {
					return errors.New("the watched path does not show the change: " + before)
				}
				return nil
			}))
		})
	}
}

// Every route that may change something needs either a case or a line in a file. A route without a plan must reject a preview.
func TestEveryChangingRouteHasAPlanOrAReason(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	var document struct {
		Paths map[string]map[string]struct {
			ID      string          `json:"operationId"`
			Preview json.RawMessage `json:"x-preview"`
		}
	}
	check(t, json.Unmarshal(caller{t, n.api}.do("GET", admin.DocumentPath, ""), &document))
	var listed []string
	for line := range strings.Lines(string(must[[]byte](t)(os.ReadFile("testdata/unplanned.txt")))) {
		if !strings.HasPrefix(line, "#") {
			listed = append(listed, strings.Fields(line)...)
		}
	}
	exists := map[string]bool{}
	for path, methods := range document.Paths {
		for method, r := range methods {
			exists[r.ID] = true
			hasCase := planCases[r.ID] != nil
			if method != "get" && hasCase == slices.Contains(listed, r.ID) || hasCase && r.Preview == nil {
				t.Errorf("%s %s needs either a plan and a case in planCases, or the ID %s in testdata/unplanned.txt", method, path, r.ID)
			}
			if method == "get" || r.Preview != nil {
				continue
			}
			address := strings.NewReplacer("{", "", "}", "").Replace(path)
			reply := must[apptest.Reply](t)(n.api.Do(strings.ToUpper(method), address, "", platform.PreviewHeader, "true"))
			if !strings.Contains(string(reply.Body), "has no preview") {
				t.Errorf("a preview of %s %s gets %d %s", method, path, reply.Status, reply.Body)
			}
		}
	}
	for _, id := range slices.AppendSeq(listed, maps.Keys(planCases)) {
		if !exists[id] {
			t.Errorf("there is no route %s", id)
		}
	}
}

func TestACascadeNamesTheDevicesThatItDeletes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	shared := w.meter("shared")
	w.post(objectPath(w.group("Other"))+"/childAssets", `{"managedObject":{"id":%q}}`, shared)
	r := plannedRequest{method: "DELETE", path: objectPath(w.street) + "?cascade=true"}
	reply, plan := w.send(r, platform.ConfirmHeader, platform.OnlyExplicit)
	if len(plan.Effects) != 1 || plan.Effects[0].Code != api.DeleteDevices || !slices.Equal(plan.Effects[0].Devices, []string{"a"}) {
		t.Fatalf("a client that can ask gets %d %s", reply.Status, reply.Body)
	}
	w.do(r.method, r.path, "") // as Cumulocity's clients send it
	w.expectStatus(http.StatusNotFound, "GET", objectPath(w.a), "")
	w.expectStatus(http.StatusOK, "GET", objectPath(shared), "")
}

func TestDeletingAReplacedDeviceNeedsConsent(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	w.cli("devices add spare securityMode=NO_SEC")
	w.cli("devices replace a spare")
	w.command(cli.Failed, "devices remove a", "1 replaced device.*This concerns a.*--confirm delete-devices")
	if _, told := w.run(cli.Failed, "endpoint id\na\n", "devices", "remove-all", "-"); !strings.Contains(told, "--confirm delete-devices") {
		t.Errorf("the removal by a file says %q", told)
	}
	w.cli("devices remove spare")
	w.cli("devices remove a --confirm delete-devices")
}

func TestAPageThatAsksShowsThePlanAndAsksOnce(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	w := newPlanWorld(t)
	pages := newFormFiller(t, w.node, "admin", apptest.AdminPassword)
	w.post(registrations, `{"endpointId":"k","securityMode":"PSK_GENERATED","bootstrapSecurityMode":"PSK","bootstrapPskId":"k-boot","bootstrapPskKey":%q}`,
		strings.Repeat("5a", 16))
	const rotation = "/ui/credentials/rotate?endpoint=k&without-backup"
	pages.open(rotation, "that no backup contains")
	pages.post(rotation, "do=confirm")
	w.await(rollout.Path, "Key rotation")

	newGateway(t, w.node, "g", "e")
	w.awaitDevice("g/e0")
	endDevice := w.awaitDevice("g/e1")
	deletion := "/ui/devices/" + w.awaitDevice("g") + "/delete"
	pages.open(deletion, "This also deletes 2 devices", "g/e0, g/e1")
	pages.post(deletion, "do=delete")
	w.expectStatus(http.StatusNotFound, "GET", objectPath(endDevice), "")
}
