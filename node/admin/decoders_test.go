package admin_test

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/node/api"
	"dormouse/node/service/decoders/decoderstest"
)

func init() { signed["POST "+api.DecodersPath+"/try"] = "it changes nothing" }

// echoScript is a decoder that returns the length and the time of its payload.
const echoScript = `function decodeUplink(input) { return {data: {length: input.bytes.length, at: input.recvTime.toISOString()}} }`

// decoderRequest is a request below DecodersPath, with a part of its answer.
type decoderRequest struct {
	status                   int
	method, path, body, want string
}

func (w *world) sendToDecoders(t *testing.T, requests []decoderRequest) {
	t.Helper()
	for _, c := range requests {
		if got := w.want(c.status, c.method, api.DecodersPath+c.path, c.body).body; !strings.Contains(got, c.want) {
			t.Errorf("%s %s %.100s: %.100q is not in %.500s", c.method, c.path, c.body, c.want, got)
		}
	}
}

func TestDecoderRequests(t *testing.T) {
	w, fill := inhabited(t, "")
	largest, _ := json.Marshal(echoScript + strings.Repeat("//<<&&c\n", (256<<10-len(echoScript))/8))
	w.sendToDecoders(t, []decoderRequest{
		{201, "POST", "", `{"name":"tank","script":` + string(largest) + `,"fPort":7,"output":{"type":"t"}}`, `"kind":"script"`},
		{422, "POST", "", `{"name":"a","script":"x","keep_days":1}`, "keep_days"},
		{422, "POST", "", `{"name":"a","builtin":"oma-meter","outputs":{}}`, "outputs"},
		{422, "POST", "", `{"name":"a","code":"x"}`, "code"},
		{422, "PUT", "/tank", `{"port":1}`, "fPort"},
		{422, "PUT", "/valve", `{"comment":"is unknown"}`, ""},

		{201, "POST", "", `{"name":"try","url":"` + decoderstest.Serve(t) + `"}`, ""},
		{200, "GET", "/try", "", `"name":"try"`},
		{200, "PUT", "/try", `{"timeout":1}`, `"name":"try"`},
		{422, "POST", "/try/try", `{"comment":""}`, "comment"},
		{200, "POST", "/try", `{"script":"` + echoScript + `","value":""}`, `"fields"`},
		{204, "DELETE", "/try", "", ""},
		{422, "POST", "/try", `{"value":"00"}`, "script:"},
		{422, "POST", "/tank/try", `{"value":null}`, "value:"},
		{422, "POST", "/tank/try", `{"value":"00","port":7}`, "fPort"},

		{202, "POST", "/tank/redecode", "", "{}"},
		{202, "POST", "/tank/redecode", `{"dateFrom":"2026-01-01","device":"` + fill["id"] + `"}`, `"2026-01-01T00:00:00Z"`},
		{422, "POST", "/tank/redecode", `{"from":"2026-01-01"}`, "dateFrom"},
		{422, "POST", "/tank/redecode", `{"dateFrom":"01/02/2026"}`, "dateFrom"},
		{422, "POST", "/tank/redecode", `{"dateFrom":"2026-01-01","dateTo":"2026-01-01"}`, "later"},
		{400, "POST", "/tank/redecode?dateFrom=2026-01-01", `{}`, "dateFrom"},
		{400, "POST", "/tank/redecode?device=1", `{}`, "device"},
		{404, "POST", "/tank/redecode", `{"device":"meter"}`, "no device"},
		{404, "POST", "/none/redecode", `{}`, "no decoder"},
	})
	w.want(200, "PUT", api.DecodersPath+"/tank", w.want(200, "GET", api.DecodersPath+"/tank", "").body)
}

func TestDecoderTrialTakesTheLastValue(t *testing.T) {
	w, fill := inhabited(t, "")
	device := `{"script":"` + echoScript + `","device":"` + fill["id"] + `"`
	w.sendToDecoders(t, []decoderRequest{{422, "POST", "/try", device + `}`, "not yet reported an opaque value"}})

	id, _ := ids.ParseObject(fill["id"])
	at := func(hour int) time.Time { return time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC) }
	for path, v := range map[lwm2m.Path]endpoint.LastValue{
		lwm2m.NewPath(0, 0, 5):     {Value: lwm2m.Opaque([]byte("key")), Received: at(9)},
		lwm2m.NewPath(3, 0, 0):     {Value: lwm2m.String("A"), Received: at(8), Stamped: true, At: time.Unix(60, 0)},
		lwm2m.NewPath(19, 0, 0, 0): {Value: lwm2m.Opaque(make([]byte, 5000)), Received: at(7), Stamped: true, At: at(6)},
		lwm2m.NewPath(19, 0, 0, 1): {Value: lwm2m.Opaque([]byte{1}), Received: at(7), Stamped: true, At: at(5)},
		lwm2m.NewPath(40000, 0, 1): {Value: lwm2m.String("B"), Received: at(1)},
	} {
		w.node.PutValue(id, path, v)
	}
	w.want(200, "PUT", api.ProtocolsPath+"/40000/resources/1", `{"customActions":[{"decoder":"valve"}]}`)
	w.sendToDecoders(t, []decoderRequest{
		{200, "POST", "/try", device + `}`, `"value":"` + strings.Repeat("00", 5000) + `"`},
		{200, "POST", "/try", device + `}`, `"resourcePath":"/19/0/0/0"`},
		{200, "POST", "/try", device + `,"resourcePath":"/19/0/0"}`, `"at":"2026-01-01T06:00:00.000Z"`},
		{200, "POST", "/try", device + `,"resourcePath":"/3/0/0"}`, `"time":"2026-01-01T08:00:00Z"`},
		{200, "POST", "/try", device + `,"value":"07"}`, `"value":"07"`},
		{200, "GET", "/valve", "", `"mappings":[{"objectId":40000,`},
		{200, "POST", "/valve/try", device + `}`, `"value":"42"`},
		{422, "POST", "/try", device + `,"resourcePath":"/0/0/5"}`, "secret"},
		{422, "POST", "/try", device + `,"resourcePath":"/0"}`, "not a valid resource path"},
		{422, "POST", "/try", device + `,"resourcePath":"/19/1/0"}`, "not reported a value for /19/1/0"},
	})

	w.want(201, "POST", "/user/acme/users", `{"userName":"bob","password":"a word that nobody guesses","accessRoles":["tenant-admin"]}`)
	w.login = "Bearer " + member(t, w.want(201, "POST", "/service/lwm2m-agent/tokens", `{"permissions":["protocol:write"]}`).body, "token")
	w.sendToDecoders(t, []decoderRequest{{403, "POST", "/try", device + `}`, "data:read"}})
	w.login = "Basic " + base64.StdEncoding.EncodeToString([]byte("acme/bob:a word that nobody guesses"))
	w.sendToDecoders(t, []decoderRequest{
		{404, "POST", "/try", device + `}`, ""},
		{404, "POST", "/valve/redecode", `{"device":"` + fill["id"] + `"}`, ""},
	})
}
