package feed

import (
	"testing"

	"dormouse/actors/access"
	"dormouse/internal/changelog"
)

func TestFilterPasses(t *testing.T) {
	alarm := Message{
		Kind: changelog.Alarms, Action: changelog.Created, Device: 1<<64 - 1, Endpoint: "meter/7",
		Data: []byte(`{"severity":"MAJOR","count":3,"kind":"own","source":{"id":"5"},"\u0061t":1}`),
	}
	gap := Message{Type: TypeGap, Data: []byte(`{}`)}
	for text, want := range map[string]bool{
		"":                                   true,
		"severity eq 'MAJOR' and count gt 2": true,
		"severity eq 'MINOR'":                false,
		"source.id eq '5' and at eq 1":       true,
		"has(missing)":                       false,
		"endpoint eq 'meter/*'":              true,
		"endpoint eq 'valve*'":               false,
		"kind eq 'alarms' and action eq 'created'": true,
		"kind eq 'event*' or action eq 'updated'":  false,
		"deviceId eq '18446744073709551615'":       true,
		"deviceId eq 18446744073709551615":         true,
		"deviceId eq 18446744073709551614":         false,
		"deviceId ne '18446744073709551615'":       false,
	} {
		f, err := ParseFilter(text)
		if err != nil || f.Passes(&alarm) != want || !f.Passes(&gap) {
			t.Errorf("%s: the alarm passes %t, the gap %t: %v", text, f.Passes(&alarm), f.Passes(&gap), err)
		}
	}
	for _, text := range []string{
		"severity = 'MAJOR'", "$orderby=time", "bygroupid(1)",
		"kind eq 'alarm'", "kind eq 'own'", "action eq 'create'", "a eq 1 or not(b eq 2 and kind ne 'Alarms')", "action eq null", "kind eq 'x*'", "kind.a eq 'alarms'",
	} {
		if _, err := ParseFilter(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

func TestEveryKindNeedsAPermission(t *testing.T) {
	for kind := changelog.Kinds(1); kind&changelog.AllKinds != 0; kind <<= 1 {
		if ReadPermissions(kind) == 0 {
			t.Errorf("anybody may read %s", kind)
		}
	}
	if got := ReadPermissions(changelog.Alarms | changelog.Operations); got != access.DataRead|access.OperationRead {
		t.Errorf("alarms and operations need %s", got)
	}
}
