package app_test

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/connector"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/devicetypes"
)

// A workRow is one kind of pending work in TestPendingWorkSurvivesDisruptions.
type workRow struct {
	name string
	// kinds are the names from kindsOfWork that the row covers, separated by commas.
	kinds string
	// links are the objects of the row's device; "" is plainLinks.
	links string
	// queue makes the work pending. The device has registered. It sets the functions of the work.
	queue func(*pendingScene, *pendingWork)
	// repeatable is true if the work has no side effect, so that it may run twice.
	repeatable bool
	// onMove and onDelete name the count in the tenant's record of dropped work. If one is empty,
	// the work must come to its end in spite of that disruption.
	onMove, onDelete string
}

// operationRow queues an operation with some fields. effect is the request that carries it out.
// FILE stands for the URL of an uploaded file.
func operationRow(name, kinds, fields, effect string) workRow {
	return workRow{name: name, kinds: kinds, onMove: "operations", onDelete: "operations", queue: func(s *pendingScene, w *pendingWork) {
		w.device.sleep()
		w.followOperations(effect)
		s.submit(w.id, fields)
	}}
}

func commandRow(text, effect string, repeatable bool) workRow {
	verb, _, _ := strings.Cut(text[strings.LastIndex(text, "\n")+1:], " ")
	row := operationRow(verb, "command "+verb, fmt.Sprintf(`"c8y_Command":{"text":%q}`, text), effect)
	row.repeatable = repeatable
	return row
}

// transferRow is an update whose device is in the middle of its download.
func transferRow(name, kinds, fields, download, install string) workRow {
	return workRow{name: name, kinds: kinds, onMove: "operations", onDelete: "operations", queue: func(s *pendingScene, w *pendingWork) {
		w.followOperations(install)
		s.submit(w.id, fields)
		w.awaitRequest(download)
	}}
}

const (
	newFirmware  = `"c8y_Firmware":{"name":"meter","version":"2.0","url":"FILE"}`
	newAgent     = `[{"name":"agent","version":"2.0","url":"FILE"}]`
	restartField = `"c8y_Restart":{}`
)

var workRows = []workRow{
	commandRow("read /3/0/0", "GET 3/0/0", true),
	commandRow("cread /3/0/0", "FETCH", true),
	commandRow("discover /3", "GET 3", true),
	commandRow("observe /3/0/0", "GET 3/0/0", true),
	commandRow("cobserve /3/0/0", "FETCH", true),
	commandRow("observe /3/0/0\ncancelobservation /3/0/0", "GET 3/0/0", true),
	commandRow("read /3/0/0\nserialization SENML_JSON", "GET 3/0/0", true),
	commandRow("writeattr /3/0/0 pmin=5", "PUT 3/0/0", true),
	commandRow("write /3/0/14 +01:00", "PUT 3/0/14", true),
	commandRow("cwrite /3/0/14 +01:00", "IPATCH", true),
	commandRow("writeb /5/0/0 0102", "PUT 5/0/0", false),
	commandRow("execute /3/0/5", "POST 3/0/5", false),
	commandRow("executelegacy /3/0/5 now", "POST 3/0/5", false),
	commandRow(`create /3303 {"id":1,"5750":"hall"}`, "POST 3303", false),
	commandRow("delete /3303/0", "DELETE 3303/0", false),
	commandRow(`coap {"method":"post","uri":"/3/0/5"}`, "POST 3/0/5", false),
	commandRow("fwupdate -f meter;2.0;FILE", "POST 5/0/2", false),
	commandRow(`swupdate [{"name":"agent","action":"delete"}]`, "POST 9/0/6", false),
	operationRow("write of a package URI", "fragment c8y_Command", `"c8y_Command":{"text":"write /5/0/1 coap://127.0.0.1/a"}`, "PUT 5/0/1"),
	operationRow("restart", "fragment c8y_Restart, agenda operationWork, class o, class q", restartField, "POST 3/0/4"),
	operationRow("firmware", "fragment c8y_Firmware", newFirmware, "POST 5/0/2"),
	operationRow("software update", "fragment c8y_SoftwareUpdate", `"c8y_SoftwareUpdate":`+newAgent, "POST 9/0/4"),
	operationRow("software list", "fragment c8y_SoftwareList", `"c8y_SoftwareList":[]`, "POST 9/0/6"),
	operationRow("software map", "fragment c8y_Software", `"c8y_Software":{}`, "POST 9/0/6"),
	operationRow("device profile", "fragment c8y_DeviceProfile", `"c8y_DeviceProfile":{"software":`+newAgent+`}`, "POST 9/0/4"),
	transferRow("firmware transfer", "agenda firmwareWork, agenda resumedJobWork, class G, class I", newFirmware, "PUT 5/0/1", "POST 5/0/2"),
	transferRow("software transfer", "", `"c8y_SoftwareUpdate":`+newAgent, "PUT 9/0/3", "POST 9/0/4"),
	{name: "bulk operation", kinds: "class B", onMove: "operations", onDelete: "operations", queue: func(s *pendingScene, w *pendingWork) {
		w.device.sleep()
		w.followOperations("POST 3/0/4")
		s.as(seller).post(platform.BulkOperationsPath, `{"deviceIds":[%q],"operationPrototype":{%s}}`, w.id, restartField)
		s.as(seller).await(platform.OperationsPath+"?deviceId="+w.id, "PENDING")
	}},
	{name: "campaign", kinds: "agenda campaignWork, class ~", onMove: "operations", onDelete: "operations", queue: func(s *pendingScene, w *pendingWork) {
		w.device.sleep()
		w.followOperations("POST 3/0/4")
		id := s.as(seller).post(rollout.Path, `{"targets":{"deviceIds":[%q]},"operationPrototype":{%s}}`, w.id, restartField)
		s.as(seller).post(rollout.Path+"/"+id+"/start", "")
		s.as(seller).await(platform.OperationsPath+"?deviceId="+w.id, "PENDING")
	}},
	{name: "operation of an agent", onDelete: "operations", queue: queueAgentOperation},
	{name: "operation of an end device", kinds: "agenda gatewayWork", links: gatewayLinks, onMove: "operations", onDelete: "operations",
		queue: func(s *pendingScene, w *pendingWork) {
			w.subject = s.as(seller).awaitDevice(w.device.name + "/sensor")
			w.device.sleep()
			w.followOperations("POST d0/3303/0/5605")
			s.submit(w.subject, `"c8y_Command":{"text":"execute /3303/0/5605"}`)
		}},
	{name: "values of an end device", kinds: "agenda directoryWork, class ^", links: gatewayLinks, onDelete: "gatewayMessages", queue: queueGatewayValues},
	{name: "payload for a decoder", kinds: "class Q", onMove: "payloads", onDelete: "payloads", queue: func(s *pendingScene, w *pendingWork) {
		s.mapToDecoder("slow", 9)
		w.device.send(`[{"n":"/3/0/9","v":1}]`)
		<-s.decoderCalled
		w.followReports(platform.EventsPath, "decoded")
	}},
	{name: "dead letter", onMove: "deadLetters", onDelete: "deadLetters", queue: func(s *pendingScene, w *pendingWork) {
		s.mapToDecoder("rejecting", 10)
		w.device.send(`[{"n":"/3/0/10","v":1}]`)
		s.as(seller).await(api.DecodersPath+"/rejecting", `"dead":1`)
		w.ended = func(c caller) error {
			return expectText(c, platform.AlarmsPath+"?source="+w.id, "kept as a dead letter")
		}
	}},
	{name: "import", kinds: "class u", queue: queueImport}, // comes first, because it makes the node create the connector device at once
	{name: "command of the connector device", kinds: "class j, connector cleanupClusterTenantObjectsForEndpoint", queue: queueConnectorCommand},
	{name: "gap of a meter", kinds: "class {", repeatable: true, onMove: "operations", onDelete: "operations", queue: queueMeterGap},
	{name: "timer of a rule", kinds: "agenda ruleWork, class }, class t", queue: queueRuleTimer},
}

// queueAgentOperation plays the agent of a device that does not speak LwM2M.
func queueAgentOperation(s *pendingScene, w *pendingWork) {
	w.id = s.as(seller).post(platform.ObjectsPath, `{"name":"agent","c8y_IsDevice":{}}`)
	w.subject, w.staysInTenant = w.id, true
	path, runs := platform.OperationsPath+"/"+s.submit(w.id, restartField), 0
	w.followOperations("")
	w.runs = func(caller) int { return runs }
	w.wake = func() {
		if expectText(s.as(seller), path, `"status":"PENDING"`) == nil {
			runs++
			s.as(seller).do(http.MethodPut, path, `{"status":"SUCCESSFUL"}`)
		}
	}
}

// queueGatewayValues sends a value while the server cannot read /25.
func queueGatewayValues(s *pendingScene, w *pendingWork) {
	sensor := s.as(seller).awaitDevice(w.device.name + "/sensor")
	w.device.change(func() { w.device.hides = "/25" })
	w.device.register()
	w.device.send(`[{"n":"/d0/3303/0/5700","v":42}]`)
	w.ended = func(c caller) error { return expectText(c, platform.DevicesPath+"/"+sensor+"/values", `"value":42`) }
}

// queueMeterGap sends two payloads with a gap between them. The meter does not answer the server's request for it.
func queueMeterGap(s *pendingScene, w *pendingWork) {
	const request = "PUT 10266/1/6005"
	for _, object := range []string{"10262", "10266"} {
		s.as(seller).post(devicetypes.RecordPath(object), "")
	}
	s.definitions = append(s.definitions, api.ProtocolsPath+"/10262", api.ProtocolsPath+"/10266", api.DecodersPath+"/oma-meter")
	w.device.change(func() { w.device.stallsAt = request })
	var records []string
	for i, age := range []time.Duration{48 * time.Hour, time.Hour} {
		payload := must[[]byte](s.t)(hex.DecodeString(fmt.Sprintf("028319281a01831a%08x190708820c0d", time.Now().Add(-age).Unix())))
		records = append(records, fmt.Sprintf(`{"n":"/10262/0/2/%d","vd":%q}`, i, base64.RawURLEncoding.EncodeToString(payload)))
	}
	w.device.send("[" + strings.Join(records, ",") + "]")
	w.awaitRequest(request)
	w.followOperations(request)
}

// queueRuleTimer sends a value that raises an alarm after a second, unless the rule stops covering the device.
func queueRuleTimer(s *pendingScene, w *pendingWork) {
	s.as(seller).post(alarmrules.Path, `{"name":"warm","path":"/3303/0/5601","observe":false,"hold":true,"levels":[{"severity":"MAJOR","above":8,"for":"1s"}]}`)
	s.definitions = append(s.definitions, alarmrules.Path+"/warm")
	w.device.send(`[{"n":"/3303/0/5601","v":9}]`)
	w.followReports(platform.AlarmsPath, "dormouse_Rule_warm")
	if !s.keepsRules {
		w.ended = func(c caller) error {
			return expectText(c, platform.AlarmsPath+"?resolved=false&withTotalElements=true&type=dormouse_Rule_warm&source="+w.id, `"totalElements":0`)
		}
	}
}

// withoutRow gives the reason for each kind that needs no row.
var withoutRow = map[string]string{
	"agenda restWork":                               "is stored or raises dormouse_PayloadLost, as endpoint.TestALongNotificationIsStoredOrItsLossIsReported shows",
	"command deliverkeys":                           "is queued like a write, and may be repeated; see client.TestRotationSurvivesPowerLossAtEveryDatagram",
	"agenda observeWork":                            "follows from the definitions at each Register, and has no side effect",
	"agenda basicsWork":                             "only reads, and is planned again at each Register",
	"agenda profileWork, class z":                   "compares the device with its profile again; a repair is an operation with the verb write",
	"agenda postOperationWork":                      "creates an ordinary operation at each Register",
	"connector help, connector migrateLwm2mDevices": "they change nothing for any device",
	"connector invalidateRegistrationsForEndpoint, connector invalidateRegistrationById": "they are queued and restored like cleanupClusterTenantObjectsForEndpoint",
	"class O, class P, class X, class y":                                                 "changes for subscriptions and streams stay with their tenant, and a loss is announced as a gap",
	"class b":                                                                            "a device begins its bootstrap again",
	"class |":                                                                            "these payloads are decoded already",
	"class M, class W, class S, class V, class Z, class H, class v, class e, class J, class ]":                   "stored data",
	"class c, class h, class p, class k, class m, class F, class f, class R, class E, class Y, class _, class s": "state of devices, objects and shards",
	"class a, class A, class C, class i, class d, class w, class N, class x, class [, class \\":                  "indexes",
	"class `":      "the loss of a resumable session costs its device only a full handshake",
	"class \x7f":   "the loss of the journal only makes the next backup read everything",
	"class \u0094": "the diaries of devices are stored data",
	"class \u0080": "fingerprints of the keys of deleted devices",
	"class \u0081": "the shard's leader finishes an erasure, also in the tenant to which the device has moved",
	"class \u0082": "only an archive reads the retractions, which change nothing for any device",
	"class \u0098": "a request to wake a device ends with its operation, and is never repeated; see TestWakingThroughAFailoverAndARestore",
	"class T, class U, class K, class L, class D": "tenants, logins and definitions",
}

// kindsOfWork lists everything that can be pending work, from the tables of the program.
func kindsOfWork(t *testing.T) (kinds []string) {
	for _, usage := range command.Usages() {
		kinds = append(kinds, "command "+usage.Name)
	}
	for _, fragment := range slices.Concat(platform.SupportedOperations(), platform.SoftwareOperations()) {
		kinds = append(kinds, "fragment "+fragment)
	}
	for _, verb := range regexp.MustCompile(`(?m)^\w+`).FindAllString(connector.HelpText(), -1) {
		kinds = append(kinds, "connector "+verb)
	}
	for _, class := range wire.StateClasses {
		kinds = append(kinds, fmt.Sprintf("class %c", class))
	}
	source := must[[]byte](t)(os.ReadFile("../../actors/endpoint/agenda.go"))
	_, table, _ := strings.Cut(string(source), "[...]agenda.Work{")
	table, _, _ = strings.Cut(table, "\n\t}")
	for _, row := range regexp.MustCompile(`(\w+)(Work|Host)\{`).FindAllStringSubmatch(table, -1) {
		kinds = append(kinds, "agenda "+row[1]+"Work")
	}
	return kinds
}

func TestEachKindOfWorkHasARow(t *testing.T) {
	var listed []string
	for _, row := range workRows {
		if row.kinds != "" {
			listed = append(listed, strings.Split(row.kinds, ", ")...)
		}
	}
	for kinds := range withoutRow {
		listed = append(listed, strings.Split(kinds, ", ")...)
	}
	kinds := kindsOfWork(t)
	for _, kind := range kinds {
		if !slices.Contains(listed, kind) {
			t.Errorf("%q is a new kind: add a row to workRows, or say in withoutRow why it is no pending work", kind)
		}
	}
	for _, kind := range listed {
		if !slices.Contains(kinds, kind) {
			t.Errorf("%q is listed, but the program has no such kind", kind)
		}
	}
}

// expectText returns an error unless the response to a GET contains a text.
func expectText(c caller, path, text string) error {
	r, err := c.api.Expect(http.StatusOK, http.MethodGet, path, "")
	if err == nil && !strings.Contains(string(r.Body), text) {
		err = fmt.Errorf("%s has no %s: %.1000s", path, text, r.Body)
	}
	return err
}

func (w *pendingWork) awaitRequest(request string) {
	check(w.device.t, apptest.Eventually(func() error {
		if w.device.count(request) == 0 {
			return fmt.Errorf("%s: the device has not got %s", w.name, request)
		}
		return nil
	}))
}
