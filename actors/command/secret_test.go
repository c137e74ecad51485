package command

import (
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

// blankedTexts are command texts and how they are shown; # stands for model.Blanked.
var blankedTexts = [][2]string{
	{"writeb /0/1/5 c0ffee", "writeb /0/1/5 #"},
	{"writeb\t/00/01/005/  c0ffee", "writeb\t/00/01/005/  #"},
	{"write -r /11/0/6 top secret", "write -r /11/0/6 #"},
	{`write /11/0/6 "top \"secret\\"`, `write /11/0/6 "#"`},
	{`write /3412/0/9 {"0":"top"}`, `write /3412/0/9 #`},
	{"write /11/0 {\"5\":\"ann\",\r\n \"06\":\"top\"}\r\nread /11", "write /11/0 {\"5\":\"ann\",\n \"06\":\"#\"}\nread /11"},
	{`write /3412/0 {"9":{"0":"top","1":1234},"9/2":true}`, `write /3412/0 {"9":{"0":"#","1":"#"},"9/2":"#"}`},
	{`cwrite /11/0/5 ann /11/0/6 top /21/0/5 "top" /1/0/1 60`, `cwrite /11/0/5 ann /11/0/6 # /21/0/5 "#" /1/0/1 60`},
	{`create /23 {"id":1,"0":"kid","2":"top"}`, `create /23 {"id":1,"0":"kid","2":"#"}`},
	{`coap {"payloadHex":"c0ffee","method":"put","uri":"/lwm2m/%30/1/5"}`, `coap {"payloadHex":"#","method":"put","uri":"/lwm2m/%30/1/5"}`},
	{`coap {"method":"post","uri":"/11/0","contentFormat":11542,"payloadHex":"c306746f70"}`, `coap {"method":"post","uri":"/11/0","contentFormat":11542,"payloadHex":"#"}`},
	{`coap {"method":"ipatch","payloadHex":"c0ffee"}`, `coap {"method":"ipatch","payloadHex":"#"}`},
	// These cannot be read.
	{"wirte /11/0/6 top\nread /3", "wirte /11/0/6 #\nread /3"},
	{"write 11/0/6 top", "write 11/0/6 #"},
	{"write /11/0/6top", "write /11/0/6#"},
	{"write /11/0/6 first\ntop\nread /3", "write /11/0/6 #\n#\nread /3"},
	{"write /11/0 {\n\"6\":top\n}", "write /11/0 #\n#\n#"},
	{"cwrite /11/0/6 my /top", "cwrite /11/0/6 #"},
	{`coap {"payloadHex":"c0ffee"`, `coap {"payloadHex":#`},
}

func TestBlank(t *testing.T) {
	for _, c := range blankedTexts {
		text, want := c[0], strings.ReplaceAll(c[1], "#", model.Blanked)
		if got := Blank(text, nil); got != want || Blank(got, nil) != got {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
		if CheckNotBlanked(text, nil) != nil || CheckNotBlanked(want, nil) == nil {
			t.Errorf("%q: %v; as it is shown: %v", text, CheckNotBlanked(text, nil), CheckNotBlanked(want, nil))
		}
		_, err := Parse(text)
		if _, shown := ParseBlanked(want); err == nil && shown != nil || err != nil && strings.Contains(err.Error(), "top") {
			t.Errorf("%q: %v; as it is shown: %v", text, err, shown)
		}
	}
}

func TestBlankLeavesOtherTexts(t *testing.T) {
	for _, text := range []string{
		"read /0/1/5\r\nwrite /3/0/14 ********", `write /11/0/6 ""`, "writeb /0/1/5 binary:7", `write /11/0 {"5":"ann"}`, "reed /3/0 x",
		`coap {"method":"post","uri":"/11/0","contentFormat":11542,"payloadHex":"c305616e6e"}`,
		`coap {"method":"fetch","payloadHex":"00"}`, `coap {"method":"put","uri":"/vendor","payloadHex":"00"}`,
	} {
		if got := Blank(text, nil); got != text || CheckNotBlanked(text, nil) != nil {
			t.Errorf("%q is shown as %q: %v", text, got, CheckNotBlanked(text, nil))
		}
	}
	if CheckNotBlanked("writeb /0/1/5 2a2a2a2a", nil) == nil {
		t.Error("the blanks of a recorded message can be written")
	}
}

func TestBlankByOwnDefinitions(t *testing.T) {
	own := model.Core().With(
		&model.Object{ID: 33000, Resources: []model.Resource{{ID: 1, Name: "Pre-Shared_Key", Type: lwm2m.KindOpaque}, {ID: 2, Name: "Set password"}}},
		&model.Object{ID: 11, Version: lwm2m.V1_0, Resources: []model.Resource{{ID: 6, Name: "Renamed", Type: lwm2m.KindString}}},
	)
	if got := Blank("writeb /33000/0/1 c0ffee\nexecute /33000/0/2 0='top'\nwrite /11/0/6 top", own); strings.Count(got, model.Blanked) != 3 {
		t.Errorf("%q", got)
	}
}

// The results are as a release stored them that blanked nothing.
func TestBlankOperation(t *testing.T) {
	p := platform.Operation{
		Text: "read /11/0\nwrite /11/0/6 topsecret\ndiscover /11/0/6\ncoap {\"method\":\"get\",\"uri\":\"/0/1/5\"}",
		Results: json.RawMessage(`[{"line":"read /11/0","values":{"/11/0/5":"ann","/11/0/6":[{"value":"top\nsecret"},"top"]}},` +
			`{"line":"write /11/0/6 topsecret","error":"4.00 Bad Request: dG9w is short"},{"line":"discover /11/0/6","values":{"/11/0/6":{"pmin":1}}},` +
			`{"line":"coap {\"method\":\"get\",\"uri\":\"/0/1/5\"}","values":{"code":"2.05","payloadHex":"746f70","payload":"top"}}]`),
		Result:    "/11/0/5 User Name: ann\n/11/0/6 Secret: top\nsecret\n/11/0/6 Secret: top\n4.00 Bad Request: dG9w is short\n</11/0/6>;pmin=1\n2.05 Content: top",
		Failure:   "4.00 Bad Request: dG9w is short",
		Fragments: platform.Fragments{{Name: "description", Raw: json.RawMessage(`"set topsecret"`)}},
	}
	stored := platform.AppendOperation(nil, &p, "")
	BlankOperation(&p, nil)
	want := "/11/0/5 User Name: ann\n/11/0/6 Secret: #\n/11/0/6 Secret: #\n4.00 Bad Request: #\n</11/0/6>;pmin=1\n2.05 Content: #"
	if p.Result != strings.ReplaceAll(want, "#", model.Blanked) {
		t.Errorf("the result is %q", p.Result)
	}
	shown := string(platform.AppendOperation(nil, &p, ""))
	for _, secret := range []string{"top", "secret", "dG9w", "746f70"} {
		if strings.Contains(shown, secret) {
			t.Errorf("%s is in %s", secret, shown)
		}
	}
	if !strings.Contains(shown, `"/11/0/5":"ann"`) || !strings.Contains(shown, `{"pmin":1}`) || string(BlankJSON(stored, nil)) != shown {
		t.Errorf("shown as %s\nand from JSON as %s", shown, BlankJSON(stored, nil))
	}
}

// Programs read bytes from hex, and the other values from a payload that has a secret.
func TestBlankedBytesStayHex(t *testing.T) {
	result := func(line, values string) json.RawMessage {
		return json.RawMessage(`[{"line":` + string(appendString(nil, line)) + `,"values":` + values + `}]`)
	}
	raw := func(format, payload string) string {
		return `{"code":"2.05","contentFormat":` + format + `,"payloadHex":"` + hex.EncodeToString([]byte(payload)) + `"}`
	}
	const fetch, battery = `coap {"method":"fetch","uri":"/lwm2m/"}`, `{"n":"/lwm2m/3/0/9","v":5}`
	for _, c := range [][3]string{
		{"read /0/1/5", `{"/0/1/5":"746f70"}`, `{"/0/1/5":"2a2a2a2a2a2a2a2a"}`},
		{"read /0/1/5", `{"/0/1/5":"********"}`, `{"/0/1/5":"2a2a2a2a2a2a2a2a"}`},
		{`coap {"method":"get","uri":"/11/0/6"}`, raw("0", "top"), raw("0", "********")},
		{`coap {"method":"get","uri":"/11/0"}`, raw("11542", "\xc3\x05ann\xc3\x06top"), raw("11542", "\xc3\x05ann\xc3\x06***")},
		{`coap {"method":"get","uri":"/11/0"}`, raw("11542", "\xc7\x06top"), raw("11542", "********")},
		{fetch, raw("110", "[ "+battery+"]"), raw("110", "[ "+battery+"]")},
		{fetch, raw("110", `[{"n":"/lwm2m/11/0/6","vs":"top"}]`), raw("110", `[{"bn":"/lwm2m/11/0/","n":"6","vs":"***"}]`)},
	} {
		p := platform.Operation{Text: c[0], Results: result(c[0], c[1])}
		for range 2 { // what is stored blanked is blanked again when it is shown
			if BlankOperation(&p, nil); string(p.Results) != string(result(c[0], c[2])) {
				t.Errorf("%s is shown as %s, want %s", c[1], p.Results, c[2])
			}
		}
	}
}

func TestBlankReason(t *testing.T) {
	for _, c := range [][3]string{
		{"write /0/1/5 top", `expected hex digits for /0/1/5 (Opaque), found "top"`, `expected hex digits for /0/1/5 (Opaque), found "#"`},
		{"write /0/1/5 topsecret", `found "tops…`, `found "#"`},
		{"read /0/1", `2.05 Content, but the payload cannot be decoded: the String value "top" cannot be converted to Opaque`, `2.05 Content, but the payload cannot be decoded: the String value "#" cannot be converted to Opaque`},
		{"read /0/1", `2.05 Content that cannot be read: String value "top" is no Opaque`, `2.05 Content that cannot be read: String value "#" is no Opaque`},
		{"write /11/0/6 top", `/11/0/6 "Secret": the value top breaks the validation rule: x`, `/11/0/6 "Secret": the value # breaks the validation rule: x`},
		{"read /11/0", `nodes: malformed number: "7e7712"`, `nodes: malformed number: "#"`},
		{"write /0/1/5 top", `"top" is not like "00ff"`, `"#" is not like "00ff"`},
		{"write /0/1/5 topsecret", `got "tops…"`, `got "#"`},
		{`write /0/1 {"5":"t\u006fp"}`, `got "top" for "5"`, `got "#" for "5"`},
		{"read /0/1", "4.01 Unauthorized: no", "4.01 Unauthorized: no"},
		{"write /1/0/1 x\nwriteb /0/1/5 00", `found "x"`, `found "x"`},
		{"write /1/0/1 x", "4.00 Bad Request: no", "4.00 Bad Request: no"},
	} {
		if got := BlankReason(c[1], c[0], nil); got != strings.ReplaceAll(c[2], "#", model.Blanked) {
			t.Errorf("%q after %q is shown as %q", c[1], c[0], got)
		}
	}
}

// A text that can be read is shown as one that can, with the same lines and no secret value.
func FuzzBlank(f *testing.F) {
	for _, c := range blankedTexts {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, text string) {
		shown := Blank(text, nil)
		lines, err := Parse(text)
		if err != nil {
			return
		}
		again, err := ParseBlanked(shown)
		if err != nil || len(again) != len(lines) {
			t.Fatalf("%q is shown as %q: %v", text, shown, err)
		}
		for _, l := range again {
			for _, v := range l.Values {
				if model.Core().Secret(v.Path) && v.Text != "" && v.Text != model.Blanked {
					t.Fatalf("%q is shown as %q", text, shown)
				}
			}
		}
	})
}
