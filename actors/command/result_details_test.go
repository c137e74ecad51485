package command

import (
	"encoding/json"
	"testing"

	"dormouse/codec/coap"
)

func TestLineDetails(t *testing.T) {
	written := func(m coap.Message) (results, text string) {
		r := (&Line{Verb: Execute}).Result(&Device{}, &m)
		return "[" + string(r.AppendJSON(nil)) + "]", r.Text
	}
	changed, changedText := written(coap.Message{Code: coap.Changed})
	rejected, rejectedText := written(coap.Message{Code: coap.NotFound, Payload: []byte("no: never")})
	const read = `{"code":"2.05","values":{"/9/0/10":null,"/9/0/2":1}}`
	const readText = "/9/0/2 Short name: 1\n/9/0/10: not returned"
	const names = `{"resources":[{"path":"/9/0/2","name":"Short name"},{"path":"/9/0/10"}]}`
	for _, c := range []struct{ name, results, text, want string }{
		{"success", changed, changedText, `[{"status":"2.04 Changed"}]`},
		{"rejection", rejected, rejectedText, `[{"status":"4.04 Not Found","diagnostic":"no: never"}]`},
		{"no response", `[{"error":"timeout: late"}]`, "timeout: late", `[{}]`},
		{"read twice", "[" + read + "," + read + "]", readText + "\n" + readText, "[" + names + "," + names + "]"},
		{"discover", `[{"code":"2.05","values":{"/3":{}}}]`, "</3>", `[{}]`},
		{"malformed", `{}`, "", `null`},
	} {
		got, _ := json.Marshal(LineDetails([]byte(c.results), c.text, true))
		if string(got) != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
