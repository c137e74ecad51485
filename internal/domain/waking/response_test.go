package waking

import (
	"strings"
	"testing"
)

func TestObjection(t *testing.T) {
	const mismatch = "does not match"
	for _, c := range []struct{ success, body, want string }{
		{"", ``, ""},
		{"", `OK`, ""},
		{"", `Errors: 0`, ""},
		{"", `ERROR: 0, queued`, ""},
		{"", `Error sending the message`, "reports an error"},
		{"", `error=0&id=7`, ""},
		{"", `{"messages":[{"status":"0","message-id":"0A01"}]}`, ""},
		{"", `{"status":"queued","error_code":null,"error_message":null}`, ""},
		{"", `{"errors":[],"error":false,"errorCount":0,"text":"error"}`, ""},
		{"", `{"errorCode":0,"errorMessage":"Queued"}`, ""},
		{"", `<r><errors xmlns="urn:x"> </errors><id>7</id></r>`, ""},
		{"", `{"messages":[{"status":"9","error-text":"Quota Exceeded"}]}`, "(error-text: Quota Exceeded)"},
		{"", `{"error":{"message":"No credit","retryable":false}}`, "(message: No credit)"},
		{"", `{"errors":["No credit"]}`, "No credit"},
		{"", `{"success": false}`, "(success: false)"},
		{"", `{"success":0}`, "(success: 0)"},
		{"", `{"success":1,"code":200,"country":{"code":420}}`, ""},
		{"", `{"code":401,"message":"Unauthorized"}`, "(code: 401)"},
		{"", "\ufeff" + `{"error":"no credit"}`, "no credit"},
		{"", `{"data":{"status":"REJECTED"}}`, "REJECTED"},
		{"", `{"messages":[{"status":{"groupName":"REJECTED"}}]}`, "REJECTED"},
		{"", `ERR: 001, Authentication failed`, "reports an error"},
		{"", `status=failed&id=7`, "failed"},
		{"", `<?xml version="1.0" encoding="ISO-8859-1"?><r><errorText>No credit</errorText></r>`, "No credit"},
		{"", `<s:Envelope xmlns:s="urn:x"><s:Fault><faultstring>No credit</faultstring></s:Fault></s:Envelope>`, "No credit"},
		{"", `<r status="error"/>`, "status: error"},
		{`"status":"0"`, "{\n  \"status\": \"0\"\n}", ""},
		{`"status": "0"`, `{"status": "0", "error": "none so far"}`, ""},
		{`"status":"0"`, `{"status":"9"}`, mismatch},
		{`^100$`, "100\r\n", ""},
		{`^100$`, ``, mismatch},
	} {
		got := Objection(c.success, c.body, asItIs)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s with the pattern %q: %q, want %q", c.body, c.success, got, c.want)
		}
	}
}

func TestHideCredentials(t *testing.T) {
	for body, want := range map[string]string{
		`{"sessionToken":"a\"b c","id":7}`:  `{"sessionToken":…,"id":7}`,
		`{"access_token": "cut off…`:        `{"access_token": …`,
		`id=7&api_key=abc&to=1`:             `id=7&api_key=…&to=1`,
		`<password>abc</password>`:          `<password>…</password>`,
		`Authorization: Bearer abc expired`: `Authorization: … expired`,
		`The token has expired`:             `The token has expired`,
	} {
		if got := HideCredentials(body); got != want {
			t.Errorf("%s becomes %s, want %s", body, got, want)
		}
	}
}
