package auditlog

import (
	"dormouse/codec/platform"
	"encoding/json"
	"testing"
)

const failedLogins = `{"activity":"login.failed","dormouse_Details":{"name":"ann"},"changes":[
	{"attribute":"sources","newValue":["192.0.2.1","192.0.2.2"]},{"attribute":"wrongPasswords","newValue":3}]}`

func parseRecord(t *testing.T, entry string) *Record {
	t.Helper()
	r := new(Record)
	err := json.Unmarshal([]byte(entry), r)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestFailedLoginsHaveTheirCountAndAddresses(t *testing.T) {
	line := parseRecord(t, failedLogins).sentence(nil, "acme", &platform.ManagedObjectJSON{})
	if line.Detail != "3 wrong passwords" || line.From != "192.0.2.1, 192.0.2.2" {
		t.Errorf("the line is %+v", line)
	}
}

func TestSearchFindsTheWordsOfTheSentence(t *testing.T) {
	const (
		signIn = `{"activity":"token.created","user":"acme/ann","changes":[{"attribute":"session","newValue":true}]}`
		change = `{"activity":"object.changed","source":{"id":"7"},"changes":[{"attribute":"floor","newValue":3}]}`
	)
	for _, c := range []struct {
		entry, typed string
		want         bool
	}{
		{failedLogins, "Failed logins of ann: 3 wrong passwords", true},
		{failedLogins, "192.0.2.2", true},
		{failedLogins, "signed in", false},
		{signIn, "ann signed in", true},
		{signIn, "token.created", true},
		{change, "changed the device valve", true},
		{change, "pump", false},
	} {
		s := Search{tenant: "acme", words: searchWords(c.typed), names: map[string]string{"7": "device valve"}}
		if got := s.Matches(parseRecord(t, c.entry)); got != c.want {
			t.Errorf("%q matches %s: %t", c.typed, c.entry, got)
		}
	}
}
