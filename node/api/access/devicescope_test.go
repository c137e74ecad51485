package access

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

func TestLimitedUserRecord(t *testing.T) {
	u := User{Tenant: "acme", Name: "ann", Roles: RoleOperator, Enabled: true, Scope: LimitTo(ScopeGroup{9, 0x20}, ScopeGroup{7, 0x10})}
	const want = "04 01 02 0000000000 00 00 00 000000 20 0000000000000007 0000000000000010 0000000000000009 0000000000000020"
	stored := u.Append(nil)
	if got := hex.EncodeToString(stored); got != strings.ReplaceAll(want, " ", "") {
		t.Errorf("the record is %s", got)
	}
	for n := range len(stored) {
		if _, err := ParseUser(u.Tenant, u.Name, stored[:n]); !errors.Is(err, ErrRecord) {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
	external := User{Tenant: "acme", Name: "bob", Custom: `{"a":1}`, Identity: Identity{"https://a", "b"}, Scope: LimitTo()}
	for _, u := range []User{u, external} {
		if got, err := ParseUser(u.Tenant, u.Name, u.Append(nil)); got != u || err != nil {
			t.Errorf("%s was read as %+v, %v", u.Name, got, err)
		}
	}
}

func TestScopeTravelsBetweenNodes(t *testing.T) {
	for want, scope := range map[string]*DeviceScope{
		`{}`:                                 nil,
		`{"deviceScope":"all"}`:              {},
		`{"deviceScope":"groups"}`:           new(LimitTo()),
		`{"deviceScope":"groups 7@16 9@32"}`: new(LimitTo(ScopeGroup{9, 32}, ScopeGroup{7, 16}, ScopeGroup{9, 32})),
	} {
		var got UserChange
		text, _ := json.Marshal(UserChange{Scope: scope})
		err := json.Unmarshal(text, &got)
		if string(text) != want || err != nil || (got.Scope == nil) != (scope == nil) || scope != nil && *got.Scope != *scope {
			t.Errorf("%s: got %s, %+v, %v", want, text, got.Scope, err)
		}
	}
	for _, text := range []string{"", "none", "groups 7", "groups x@1"} {
		if err := new(DeviceScope).UnmarshalText([]byte(text)); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestActWithholdsThePermissionsOfALimitedUser(t *testing.T) {
	u := User{Tenant: "acme", Name: "ann", Roles: RoleOperator, Scope: LimitTo()}
	p, err := Act(&u, "acme", DataRead|DeviceAdmin)
	if err != nil || p.Permissions != 0 || !errors.Is(p.Must(DataRead), ErrForbidden) {
		t.Errorf("the principal has %v, %v", p.Permissions, err)
	}
	if restored := p.InScope(); restored.Permissions != DataRead || !restored.Scope.Limited() {
		t.Errorf("in its scope, the principal is %+v", restored)
	}
}
