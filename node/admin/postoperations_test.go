package admin_test

import (
	"context"
	"strings"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// commands stores post-operations. It refuses a text that contains the word "wrong".
type commands struct{ text string }

func (c *commands) PostOperations(*access.Principal) (string, error) { return c.text, nil }

func (c *commands) SetPostOperations(_ context.Context, _ *access.Principal, text string) error {
	if strings.Contains(text, "wrong") {
		return api.Refuse(api.ErrUnprocessable, "line 2 is wrong")
	}
	c.text = text
	return nil
}

func (c *commands) CheckPostOperations(text string) (faults []api.LineFault) {
	for i, line := range strings.Split(text, "\n") {
		if strings.Contains(line, "wrong") {
			faults = append(faults, api.LineFault{Line: i + 1, Text: "it is wrong"})
		}
	}
	return faults
}

func TestPostOperations(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.PostOperations = new(commands) })
	const path = "/service/lwm2m-agent/postOperations"
	want := func(text string) {
		t.Helper()
		if got := w.want(200, "GET", path, "").body; got != text {
			t.Errorf("%s, want %s", got, text)
		}
	}
	want(`{"text":""}`)
	w.want(200, "PUT", path, `{"text":"read /3/0\nread /4/0"}`)
	for _, body := range []string{`{}`, `{"text":null}`, `{"text":5}`, `["read /3/0"]`, `{"text":"read /3/0\nwrong"}`} {
		w.want(422, "PUT", path, body)
	}
	if got := w.want(200, "PUT", path+"?dryRun=true", `{"text":"read /3/0\nwrong"}`).body; got != `{"text":"read /3/0\nwrong","faults":[{"line":2,"text":"it is wrong"}]}` {
		t.Errorf("a dry run says %s", got)
	}
	want(`{"text":"read /3/0\nread /4/0"}`)
	w.want(200, "PUT", path, `{"text":""}`)
	want(`{"text":""}`)
}
