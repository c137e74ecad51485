package waking

import (
	"encoding/json"
	"encoding/xml"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// The expected bytes are those of the appendix "Example of Trigger Message from Server" of the LwM2M specification.
func TestTriggerIsThatOfTheSpecification(t *testing.T) {
	template := Template{Body: "{{udh.hex}} {{wapPush.hex}} {{trigger.hex}} {{trigger.base64}}", ContentType: "text/plain"}
	got, err := template.Fill(&Values{Trigger: Trigger(0, 0xb60b, 0x2161fb63)})
	const message = "4402b60b2161fb63b13101300138"
	if want := "0605040b84c002 010603c4af9a" + message + " " + message + " RAK2CyFh+2OxMQEwATg="; err != nil || got.Body != want {
		t.Errorf("got %s, %v, want %s", got.Body, err, want)
	}
	if options := string(Trigger(65534, 1, 2)[8:]); options != "\xb11\x0565534\x018" {
		t.Errorf("the options for /1/65534/8 are %q", options)
	}
}

func TestValuesStayText(t *testing.T) {
	const text = `a/../b?c=d&e#f@g "},"to":"+1 </to> \ {{secret.token}} %41`
	values := &Values{Endpoint: text, Secrets: map[string]string{"token": "hidden"}}
	for _, c := range []struct {
		contentType, body string
		read              func(body string) string
	}{
		{"application/json", `{"to":"{{endpoint}}"}`, func(body string) string {
			var o struct{ To string }
			_ = json.Unmarshal([]byte(body), &o) // an error leaves the text empty
			return o.To
		}},
		{"application/x-www-form-urlencoded", "to={{ endpoint }}", func(body string) string {
			form, _ := url.ParseQuery(body)
			return form.Get("to")
		}},
		{"text/xml; charset=utf-8", "<to>{{endpoint}}</to>", func(body string) (to string) {
			_ = xml.Unmarshal([]byte(body), &to)
			return to
		}},
	} {
		template := Template{URL: "https://sms.example.com/{{endpoint}}?to={{endpoint}}", ContentType: c.contentType, Body: c.body}.WithDefaults()
		if err := template.Check(); err != nil {
			t.Fatal(err)
		}
		got, err := template.Fill(values)
		if err != nil || c.read(got.Body) != text {
			t.Errorf("%s: %s, %v", c.contentType, got.Body, err)
		}
		u, err := url.Parse(got.URL)
		if err != nil || u.Host != "sms.example.com" || u.Path != "/"+text || strings.Count(u.EscapedPath(), "/") != 1 || u.Query().Get("to") != text {
			t.Errorf("the URL is %s, %v", got.URL, err)
		}
	}
	template := Template{URL: "https://sms.example.com/sims/{{endpoint}}/wake", Headers: map[string]string{"X-Device": "{{endpoint}}"}}
	for _, endpoint := range []string{"..", "a\r\nX-Other: b"} {
		if got, err := template.Fill(&Values{Endpoint: endpoint}); err == nil {
			t.Errorf("%q yields %+v", endpoint, got)
		}
	}
}

func TestTemplatesThatAreRejected(t *testing.T) {
	const base = "https://sms.example.com"
	for _, c := range []struct {
		template Template
		says     string
	}{
		{Template{}, "url: must begin"},
		{Template{URL: "{{endpoint}}://sms.example.com"}, "url: must begin"},
		{Template{URL: "https://{{endpoint}}.example.com/"}, "url: must begin"},
		{Template{URL: base + "{{endpoint}}"}, "url: must begin"},
		{Template{URL: base + ":{{digits}}/"}, "url: must begin"},
		{Template{URL: base + "/?text=wake up"}, "url: must not contain spaces"},
		{Template{URL: base + "/{{sms}}"}, "not a known placeholder"},
		{Template{URL: base + "/{{number}"}, "does not begin a placeholder"},
		{Template{URL: base + "/?api_key=abc"}, "must name its secret"},
		{Template{URL: base, Body: `{"password": "abc"}`}, "must name its secret"},
		{Template{URL: base, Headers: map[string]string{"Authorization": "Bearer abc"}}, "must name its secret"},
		{Template{URL: base, Body: `{"to":{{digits}}}`}, "inside a string"},
		{Template{URL: base, Body: `{"to":"\{{endpoint}}"}`}, "inside a string"},
		{Template{URL: base, Body: "a", ContentType: "multipart/form-data"}, "contentType"},
		{Template{URL: base, Body: "{}", Method: "get"}, "must be empty"},
		{Template{URL: base, Method: "DELETE"}, "method"},
	} {
		template := c.template.WithDefaults()
		if err := template.Check(); err == nil || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "abc") {
			t.Errorf("%+v: %v", c.template, err)
		}
	}
}

func TestConfidentialCoversWhatProvidersSendBack(t *testing.T) {
	values := &Values{Number: "+4917", Secrets: map[string]string{
		"token": `a/b "c"&d`, "basic": "dXNlcjpodW50ZXIy", "key": "a2V5LTE6", // user:hunter2 and key-1:
	}}
	texts := values.Confidential()
	for _, echo := range []string{"4917", `a/b "c"&d`, `a/b \"c\"&d`, `a\/b \"c\"&d`, "a%2Fb+%22c%22%26d", "dXNlcjpodW50ZXIy", "hunter2", "key-1"} {
		if !slices.Contains(texts, echo) {
			t.Errorf("%s is not among %q", echo, texts)
		}
	}
}

func TestASecretThatMovesIsNoticed(t *testing.T) {
	const bearer, body = "Bearer {{secret.token}}", "key={{secret.key}}\n&text=wake\n"
	old := &Template{Headers: map[string]string{"Authorization": bearer}, Body: body}
	for _, c := range []struct {
		template Template
		secret   string
		isLike   bool
	}{
		{Template{Headers: old.Headers, Body: "text=other"}, "token", true},
		{Template{Headers: old.Headers, Body: "text={{ secret.token }}"}, "token", false},
		{Template{Headers: map[string]string{"X-Text": bearer}}, "token", false},
		{Template{Body: "key={{secret.key}}\r\n&text=wake"}, "key", true},
		{Template{Body: "key={{secret.key}}\n&text={{secret.key}}"}, "key", false},
	} {
		if got := c.template.UsesSecretLike(old, c.secret); got != c.isLike {
			t.Errorf("%s in %+v: %v", c.secret, c.template, got)
		}
	}
}

func TestAContentTypeWaitsForItsBody(t *testing.T) {
	template := Template{URL: "https://sms.example.com/", ContentType: "application/json"}.WithDefaults()
	filled, err := template.Fill(new(Values))
	if template.Check() != nil || template.ContentType != "application/json" || err != nil || filled.ContentType != "" {
		t.Errorf("the template %+v gives the request %+v: %v", template, filled, err)
	}
}
