package admin_test

import (
	"context"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// editFact has what TestEachFieldChangesAlone cannot derive from the schema of a PUT route. Lists of names are separated
// by spaces, and nested fields are written with dots.
type editFact struct {
	isAction       bool // the body holds the arguments of an action, and not the fields of a resource
	isWhole        bool // a request replaces the whole resource
	isReadOnlyView bool // the response to a GET is not a valid request

	readAt, within string // the pattern of the route that shows the resource, and its place in the response
	alsoShownBy    string // the PUT routes of other resources that show the same facts
	start          string // the body of a request that prepares the resource

	replaced  string // objects that a request replaces as a whole
	generated string // fields that are accepted and ignored, so that a client can send back what it has read
	hidden    string // fields that the resource does not show, such as secrets
	restarts  string // fields after whose change the test needs a new node, because other fields have become invalid

	values  map[string]string // valid JSON values of fields
	shownAs map[string]string // the places in the response of fields that have another place in the request
	with    map[string]string // a JSON object with the fields that must accompany a field, or every field ("*")
	follows map[string]string // fields that are derived from a field, or from every field ("*")
}

type byField = map[string]string

const (
	registrationPattern = "/service/lwm2m-agent/deviceRegistration/{id...}"
	someKey             = `"00112233445566778899aabbccddeeff"`
)

var editFacts = map[string]editFact{
	"changePassword":     {isAction: true},
	"setUserPassword":    {isAction: true},
	"revokeCertificates": {isAction: true},
	"updateAlarms":       {isAction: true},
	"putProblemAside":    {isAction: true},
	"replaceDevice":      {isAction: true},

	"updateManagedObject": {alsoShownBy: "updateAlarm updateEvent updateOperation"},
	"updateAlarm":         {alsoShownBy: "updateManagedObject"},
	"updateOperation":     {follows: byField{"status": "dormouse_Waiting failureReason"}, isReadOnlyView: true},
	"updateBulkOperation": {values: byField{"startDate": `"2099-01-01T00:00:00.000Z"`}},
	"updateRegistration": {
		hidden:   "attributes", // see TestChangeOfAttributesAndPosition
		restarts: "bootstrapSecurityMode bootstrapSecurity.bootstrapSecurityMode securityMode serverSecurity.securityMode",
		shownAs:  byField{"securityMode": "serverSecurity.securityMode", "bootstrapSecurityMode": "bootstrapSecurity.bootstrapSecurityMode"},
		values: byField{
			"binaryDeliveryEncoding": `"TLV"`, "serializationFormat": `"CBOR"`, "bindingMode": `"UQ"`, "lwm2mRequestTimeout": "30000",
			"fwUpdateURL": `"https://example.com/a"`, "lwm2mServerUri": `"coap://example.com"`, "wakeNumber": `"+491701234567"`,
		},
	},
	"suspendDevice":        {readAt: registrationPattern, alsoShownBy: "updateRegistration"},
	"replaceCredentials":   {isReadOnlyView: true, hidden: "lwm2mPskKey", values: byField{"lwm2mPskKey": someKey}, with: byField{"*": `{"lwm2mPskId":"other","lwm2mPskKey":` + someKey + `}`, "endpointId": `{}`}, follows: byField{"*": "rotation"}},
	"updateDeviceDefaults": {values: byField{"binaryDeliveryEncoding": `"TLV"`, "serializationFormat": `"CBOR"`, "lwm2mRequestTimeout": "30000"}},
	"keepProfile":          {isReadOnlyView: true, values: byField{"keep": "true", "profile": `"meter"`}, start: `{"profile":"meter","keep":"report"}`, with: byField{"keep": `{"profile":"meter"}`}},
	"setMessageRecording":  {follows: byField{"*": "since messages waits until"}},
	"setPostOperations":    {values: byField{"text": `"read /3/0"`}},
	"setOption":            {generated: "self", with: byField{"*": `{"value":"1"}`}},

	"setMapping": {
		readAt: "/service/lwm2m-agent/deviceProtocols/{objectId}", within: "resources 0 mapping", isWhole: true,
		start: `{"autoObserve":true,"measurement":{"type":"t","series":"a.b"},"event":{"type":"t","text":"x"},` +
			`"alarm":{"type":"t","text":"x","severity":"MAJOR","status":"ACTIVE"}}`,
		restarts: "autoObserve", values: byField{"attributes": `"pmin=10"`, "measurement.series": `"a.c"`}, follows: byField{"autoObserve": "attributes"},
	},
	"updateDecoder": {
		hidden: "secret authorization", values: byField{"url": `"https://example.com"`}, follows: byField{"secret": "signed"},
	},
	"replaceAlarmRule": {
		isWhole: true, restarts: "field", follows: byField{"*": "status"},
		values: byField{"clearAfter": `"10m"`, "levels": `[{"severity":"MINOR","above":90}]`, "path": `"/3/0/9"`},
	},
	"updateCampaign": {
		restarts: "profile.name targets.dynamic targets.failedParentId", replaced: "firmware",
		values:  byField{"soak": `"2h"`, "watch": `"3h"`, "retries": "1"},
		follows: byField{"profile.name": "firmware name profile", "targets.dynamic": "targets.every", "targets.failedParentId": "targets.filter", "firmware.name": "name", "firmware.version": "name"},
	},
	"updateReport": {
		generated: "lastError lastPeriod lastSent nextPeriod nextTime pauseReason state warnings",
		values:    byField{"after": `"2h"`, "timeZone": `"Europe/Berlin"`, "to": `["bob@example.com"]`},
		follows:   byField{"*": "nextPeriod nextTime", "paused": "pauseReason state"},
	},
	"updateSchedule": {
		generated: "editor groupPath lastRun nextRuns reason state warnings",
		values:    byField{"command": `"read /3/0/9"`, "cron": `"5 4 * * *"`, "timeZone": `"Asia/Tokyo"`, "maxDelay": `"2h"`, "spacing": `"10s"`, "expiresAfter": `"3h"`},
		follows:   byField{"*": "nextRuns warnings", "paused": "reason state"},
	},
	"updateSubscription": {
		generated: "id secrets status warnings", replaced: "target", follows: byField{"*": "status", "target.headers": "secrets"},
		hidden:   "target.headers target.tls", // the URL implies TLS
		values:   byField{"filter": `"endpoint eq 'a*'"`, "selection": `"type:meter"`, "attributes": `["customer"]`, "kinds": `["events"]`, "target.format": `"data"`, "target.connections": "2"},
		restarts: "target.batch",
	},
	"updateWaking": {
		generated: "callsToday failedToday lastFailure pauseReason secretNames state warnings", follows: byField{"paused": "pauseReason state"},
		start: `{"method":"POST","body":"{\"to\":\"{{number}}\"}"}`, values: byField{"contentType": `"text/plain"`, "sender": `"+491710000000"`},
	},

	"updateLoginPolicy": {generated: "confirm rejectCommonPasswords", values: byField{"sessionIdleTime": `"30m"`, "sessionMaxAge": `"8h"`}},
	"updateUser":        userFacts,
	"updateCurrentUser": userFacts,
	"updatePreferences": {values: byField{"theme": `"dark"`, "timeZone": `"Europe/Berlin"`}},
	"pinView":           {readAt: "/service/lwm2m-agent/preferences", within: "views 0", alsoShownBy: "updatePreferences"},
}

var userFacts = editFact{values: byField{"email": `"bob@example.com"`}, follows: byField{"firstName": "displayName", "lastName": "displayName"}}

// changingFields can differ between any two responses of the test's node. A subscription has a lag until its sender has read
// the change log in the background.
const changingFields = "setMessageRecording.since setMessageRecording.messages setMessageRecording.until status.lag status.trend"

// references are the fields that name another resource. Cumulocity's clients send the whole resource in them, of which
// only the ID or the link counts.
var references = []string{"source", "managedObject", "user"}

// isBayeux reports whether a route takes messages of the Bayeux protocol, to which clients add extensions.
func isBayeux(route jsonRoute) bool { return strings.Contains(route.example, `"/meta/handshake"`) }

// sweepSwitch is an api.Upkeep that remembers whether the sweep is enabled.
type sweepSwitch struct {
	untouched
	isOff bool
}

func (s *sweepSwitch) SetSweep(_ context.Context, _ *access.Principal, isEnabled bool) error {
	s.isOff = !isEnabled
	return nil
}

func (s *sweepSwitch) Sweep(by *access.Principal) (api.Sweep, error) {
	sweep, err := s.untouched.Sweep(by)
	sweep.Enabled = !s.isOff
	return sweep, err
}
