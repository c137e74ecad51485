package cli

import (
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api/apitest"
)

// TestDecoders: a decoder is added with a secret that nobody sees again, tried, looked at and
// removed.
func TestDecoders(t *testing.T) {
	server := httptest.NewServer(admin.NewHandler(admin.Options{
		Access: apitest.Everybody{}, Backend: apitest.For(apitest.New()), Decoders: new(apitest.Decoders),
	}))
	defer server.Close()
	for _, c := range []struct {
		args, in string
		status   int
		out      string // parts of it, between bars
		told     string
	}{
		{"add valve https://decoder.example.com --secret-file - --timeout 2s", "word\n", Done, "", "The decoder valve was saved, and can be used in mappings"},
		{"add valve https://decoder.example.com", "", Failed, "", "There is a decoder"},
		{"add valve https://other.example.com --replace --generate", "", Done, "whsec_", ""},
		{"add pump http://pump.example.com", "", Done, "", ""},
		{"add valve https://x --secret-file -", " \n", Usage, "", "is empty"},
		{"add valve", "", Usage, "", "specify a URL, --script or --builtin after the decoder's name"},
		{"list", "", Done, "NAME|valve  https://other.example.com  signed|not signed|own", ""},
		{"show valve", "", Done, "valve https://other.example.com, signed, timeout 10s: 0 values waiting to be decoded, 1 could not be decoded (dead letters)|/33456/0/123|The answer is 500.", ""},
		{"show valve --json", "", Done, `"signed":true`, ""},
		{"show none", "", Failed, "", "There is no decoder"},
		{"dead valve", "", Done, "WHY|7   2026-12-01 12:00:00  1       /33456/0/123  2      7      The answer is 500.", ""},
		{"retry valve", "", Done, "", "1 value sent to the decoder again"},
		{"retry valve 7 7", "", Done, "", "2 values sent to the decoder again"},
		{"retry valve 8", "", Failed, "", "no dead letter"},
		{"try valve 0a0b --path /3/0/0", "", Done, `{"success":true}`, ""},
		{"try valve ff", "", Failed, "", "The answer is 500."},
		{"try valve xyz", "", Usage, "", "must be in hexadecimal"},

		{"add tank tank.js", "", Usage, "", "--script tank.js"},
		{"add tank https://x --script -", "f()", Usage, "", "only one of"},
		{"add tank --script - --output -", "f()", Usage, "", "standard input"},
		{"add tank --script -", "\n'\xe4'", Failed, "", "line 2 is not valid UTF-8"},
		{"try tank 0x00 0x64 --script - --port 010 --json", "f()", Done, `"script":"f()","fPort":10,"name":"tank"`, ""},
		{"add tank --script - --port 7", "\ufefff('\x1b')\r\n", Done, "", "can be used in mappings"},
		{"add tank --script -", "g()", Failed, "", "--replace"},
		{"add tank --keep-days 0", "", Usage, "", "--replace"},
		{"add tank --replace", "", Usage, "", "a setting to change"},
		{"add tank --replace --keep-days 7d", "", Usage, "", "whole number"},
		{"add tank --replace --keep-days 0 --output -", "type: fill", Done, "", ""},
		{"add meter --builtin oma-meter", "", Done, "", ""},
		{"list", "", Done, "tank   script|meter  builtin:oma-meter", ""},
		{"script tank", "", Done, "f('\x1b')\n", ""},
		{"script meter", "", Failed, "", "has no script"},
		{"try tank 00:64", "", Done, "log[].litres  12 and 2 more  series use.V in l", "warning: The battery is low."},
		{"try tank ff", "", Failed, "", "console: one byte\nThe payload is too short."},
		{"try tank", "", Usage, "", "--device"},
		{"try tank --device none", "", Failed, "", "no device"},
		{"try none 00", "", Failed, "", "There is no decoder"},
		{"redecode tank --from=", "", Usage, "", "not a valid time"},
		{"redecode tank --no-wait", "", Done, "", "To see the progress"},
		{"redecode tank --from 2026-01-01", "", Failed, "2 payloads decoded again; 1 failed|too short", ""},
		{"show tank --json", "", Done, `"dateFrom":"2026-01-01T00:00:00Z"`, ""},
		{"show tank", "", Done, `tank script, port 7, keeps payloads for 0 days|output: {"type":"fill"}|2 payloads decoded again`, ""},

		{"remove valve", "", Done, "", "was removed"},
		{"remove valve", "", Failed, "", "There is no decoder"},
	} {
		var out, told strings.Builder
		status := Run("decoders", strings.Fields(c.args), System{strings.NewReader(c.in), &out, &told, func(name string) string { return map[string]string{APIVariable: server.URL}[name] }})
		if status != c.status || !strings.Contains(told.String(), c.told) {
			t.Errorf("%s: status %d, want %d: %s%s", c.args, status, c.status, out.String(), told.String())
		}
		for part := range strings.SplitSeq(c.out, "|") {
			if !strings.Contains(out.String(), part) {
				t.Errorf("%s: %q is not in\n%s", c.args, part, out.String())
			}
		}
	}
}
