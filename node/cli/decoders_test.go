package cli

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/provision"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/decoders"
	"dormouse/node/service/decoders/decoderstest"
	"dormouse/node/service/devicetypes/devicetypestest"
	"dormouse/node/service/fleet/fleettest"
)

// decoderWorld is an API with the decoder service and one device.
type decoderWorld struct {
	*testing.T
	node     *fleettest.Node
	decoders *decoders.Service
	device   ids.Object
	url      string
}

func newDecoderWorld(t *testing.T) *decoderWorld {
	w := &decoderWorld{T: t, node: fleettest.New(t)}
	group := system.New(system.Options{Store: systemtest.New(), Door: w.node.Door})
	w.decoders = decoderstest.Start(t, w.node, group, devicetypestest.New())
	var err error
	w.device, err = w.node.Fleet.Register(t.Context(), provision.Device{Endpoint: "meter", Mode: provision.NoSec}, api.IdempotencyKey{})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(admin.NewHandler(admin.Options{Access: accesstest.Everybody{}, Backend: w.node.Backend, Decoders: w.decoders}))
	t.Cleanup(server.Close)
	w.url = server.URL
	return w
}

// decoderCommand is a call of `dormouse decoders` with its expected results.
type decoderCommand struct {
	args, in string
	status   int
	out      string // parts of it, between bars
	told     string
}

func (w *decoderWorld) run(commands []decoderCommand) {
	w.Helper()
	for _, c := range commands {
		var out, told strings.Builder
		status := Run("decoders", strings.Fields(c.args), System{strings.NewReader(c.in), &out, &told, func(name string) string { return map[string]string{APIVariable: w.url}[name] }})
		if status != c.status || !strings.Contains(told.String(), c.told) {
			w.Errorf("%s: status %d, want %d: %s%s", c.args, status, c.status, out.String(), told.String())
		}
		for part := range strings.SplitSeq(c.out, "|") {
			if !strings.Contains(out.String(), part) {
				w.Errorf("%s: %q is not in\n%s", c.args, part, out.String())
			}
		}
	}
}

var payloadPath = lwm2m.NewPath(33456, 0, 123)

// failPayloads queues payloads whose last attempt at the named HTTP decoder fails, and returns them as dead letters.
func (w *decoderWorld) failPayloads(name string, count int) []api.DeadValue {
	w.Helper()
	shard := w.node.Env.Shards.OfObject(w.device)
	at, _ := w.node.Door.Led(shard)
	for range count {
		job := decoding.Job{Device: w.device, Path: payloadPath, At: time.Now(), Tried: 6, Value: []byte{0xff}}
		err := at.Write(w.Context(), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
			return s.Decoding().Add(now, decoding.Queue{Decoder: name}, &job, &fx.Batch)
		})
		if err != nil {
			w.Fatal(err)
		}
	}
	w.decoders.Look(shard)
	for tick, deadline := time.Tick(time.Millisecond), time.Now().Add(30*time.Second); ; <-tick {
		dead, err := w.decoders.DeadValues(w.Context(), access.Management, name, "", count)
		if err != nil || time.Now().After(deadline) {
			w.Fatalf("%d of %d payloads are dead letters: %v", len(dead), count, err)
		}
		if len(dead) == count && w.decoders.Stats().UnderWay == 0 {
			return dead
		}
	}
}

// keepPayloads stores payloads as if the named script had decoded them.
func (w *decoderWorld) keepPayloads(name string, payloads ...[]byte) {
	shard := w.node.Env.Shards.OfObject(w.device)
	k := decoder.Kept{Device: w.device, Payload: decoder.Payload{Decoder: name, Path: payloadPath, At: time.Now()}}
	for _, payload := range payloads {
		k.ID = ids.NextOperation(shard, k.At, k.ID)
		k.Bytes = payload
		w.node.Store.Put(shard, wire.ClassPayload, k.Key(), k.Append(nil))
	}
}

// An HTTP decoder is added with a secret that nobody sees again, tried, looked at and removed.
func TestHTTPDecoders(t *testing.T) {
	t.Parallel()
	w, service := newDecoderWorld(t), decoderstest.Serve(t)
	w.run([]decoderCommand{
		{"add valve " + service + "/first --secret-file - --timeout 2s", "word\n", Done, "", "The decoder valve was saved, and can be used in mappings"},
		{"add valve " + service + "/first", "", Failed, "", "There is a decoder"},
		{"add valve " + service + "/other --replace --generate", "", Done, "whsec_", ""},
		{"add pump " + service + "/pump", "", Done, "", ""},
		{"add valve " + service + " --secret-file -", " \n", Usage, "", "is empty"},
		{"add valve", "", Usage, "", "specify a URL, --script or --builtin after the decoder's name"},
		{"list", "", Done, "NAME|valve  " + service + "/other  signed|not signed|own", ""},
		{"try valve 0a0b --path /3/0/0", "", Done, `{"success":true}`, ""},
		{"try valve ff", "", Failed, "", "500"},
		{"try valve xyz", "", Usage, "", "must be in hexadecimal"},
	})
	dead := w.failPayloads("valve", 3)
	row := fmt.Sprintf("%s  %s  %s  /33456/0/123  1      7      %s", dead[0].ID, dead[0].Since.Format(time.DateTime), w.device, dead[0].Failure)
	w.run([]decoderCommand{
		{"show valve", "", Done, "valve " + service + "/other, signed, timeout 2s|No values are waiting to be decoded, 3 values could not be decoded|/33456/0/123|" + dead[0].Failure, ""},
		{"show valve --json", "", Done, `"signed":true`, ""},
		{"show none", "", Failed, "", "There is no decoder"},
		{"dead valve", "", Done, "WHY|" + row, ""},
		{"retry valve " + dead[0].ID + " " + dead[1].ID, "", Done, "", "2 values sent to the decoder again"},
		{"retry valve", "", Done, "", "1 value sent to the decoder again"},
		{"retry valve 8", "", Failed, "", "no dead letter"},
		{"remove pump", "", Done, "", "was removed"},
		{"remove pump", "", Failed, "", "There is no decoder"},
	})
}

// tankScript fails for a payload of one byte. Its comment contains a control character, which the command must print unchanged.
const tankScript = `function decodeUplink(input) { // ` + "\x1b" + `
	if (input.bytes.length < 2) {
		console.log("one byte")
		return {errors: ["The payload is too short."]}
	}
	return {data: {port: input.fPort, log: [12, 13, 14].map(litres => ({litres, ts: input.recvTime.getTime() - litres * 1000}))}, warnings: ["The battery is low."]}
}
`

// A script is tried, saved and changed, and decodes its stored payloads again.
func TestScriptDecoders(t *testing.T) {
	t.Parallel()
	w := newDecoderWorld(t)
	w.run([]decoderCommand{
		{"add tank tank.js", "", Usage, "", "--script tank.js"},
		{"add tank " + w.url + " --script -", tankScript, Usage, "", "only one of"},
		{"add tank --script - --output -", tankScript, Usage, "", "standard input"},
		{"add tank --script -", "\n'\xe4'", Failed, "", "line 2 is not valid UTF-8"},
		{"try tank 0x00 0x64 --script - --port 010 --json", tankScript, Done, `"value":"0064"|"port":10|"type":"tank"`, ""},
		{"add tank --script - --port 7", "\ufeff" + strings.ReplaceAll(tankScript, "\n", "\r\n"), Done, "", "can be used in mappings"},
		{"add tank --script -", tankScript, Failed, "", "--replace"},
		{"add tank --keep-days 0", "", Usage, "", "--replace"},
		{"add tank --replace", "", Usage, "", "a setting to change"},
		{"add tank --replace --keep-days 7d", "", Usage, "", "whole number"},
		{"add tank --replace --keep-days 30 --output -", "type: fill\nlists:\n  log:\n    time: ts\n", Done, "", ""},
		{"add meter --builtin oma-meter", "", Done, "", ""},
		{"add meter --replace --keep-days 0", "", Done, "", ""},
		{"show meter", "", Done, "keeps payloads for 0 days", ""},
		{"list", "", Done, "tank   script|meter  builtin:oma-meter", ""},
		{"script tank", "", Done, tankScript, ""},
		{"script meter", "", Failed, "", "has no script"},
		{"try tank 00:64", "", Done, "log[].litres  12 and 2 more|series fill.log_litres", "warning: The battery is low."},
		{"try tank ff", "", Failed, "", "console: one byte\nThe script reported an error: The payload is too short."},
		{"try tank", "", Usage, "", "--device"},
		{"try tank --device none", "", Failed, "", "no device"},
		{"try tank --device meter", "", Failed, "", "has not yet reported"},
		{"try none 00", "", Failed, "", "There is no decoder"},
	})
	w.keepPayloads("tank", []byte{0, 1}, []byte{0, 2}, []byte{0xff})
	w.run([]decoderCommand{
		{"redecode tank --from=", "", Usage, "", "not a valid time"},
		{"redecode meter --no-wait", "", Done, "", "To see the progress"},
		{"redecode tank --from 2026-01-01", "", Failed, "2 payloads decoded again|1 failed, and keeps its old results|too short", ""},
		{"show tank --json", "", Done, `"dateFrom":"2026-01-01T00:00:00Z"`, ""},
		{"show tank", "", Done, `tank script, port 7, keeps payloads for 30 days|output: {|"type":"fill"|"lists":{"log":{"time":"ts"}}|2 payloads decoded again`, ""},
	})
}
