package login

import (
	"encoding/json"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// TestAccessArgumentsAreGolden, and read as they were written, secrets included.
func TestAccessArgumentsAreGolden(t *testing.T) {
	yes, quota, suspended := true, access.Quotas{Devices: 1}, byte(access.Suspended)
	roles := access.RoleReader | access.RoleOperator
	by := &system.Caller{Tenant: "acme", Home: "management", User: "ann", Permissions: 1 << 18, Token: 1<<64 - 1, Source: netip.MustParseAddr("::1")}
	for want, args := range map[string]any{
		`{"by":{"tenant":"acme","home":"management","user":"ann","permissions":262144,"token":18446744073709551615,"source":"::1"},"want":{"name":"bob","firstName":"B","lastName":"C","email":"b@c","phone":"1","roles":3,"disabled":true,"password":"planted"}}`: system.Args[newUserShape]{
			By: by, Want: newUserShape{access.NewUser{Name: "bob", FirstName: "B", LastName: "C", Email: "b@c", Phone: "1", Roles: roles, Disabled: true}, "planted"}},
		`{"want":{"user":"bob","revision":7,"firstName":"","roles":3,"enabled":true,"password":"planted"}}`: system.Args[userChangeShape]{
			Want: userChangeShape{"bob", 7, access.UserChange{FirstName: pointer(""), Roles: &roles, Enabled: &yes}, pointer("planted")}},
		`{"want":{"id":"acme","name":"A","quotas":{"devices":1,"operations":0,"storedBytes":0,"requestsPerSecond":0},"status":2}}`: system.Args[tenantChangeShape]{
			Want: tenantChangeShape{ID: "acme", TenantChange: access.TenantChange{Name: pointer("A"), Quotas: &quota}, Becomes: &suspended}},
		`{"want":{"id":"acme","quotas":{"devices":1,"operations":0,"storedBytes":0,"requestsPerSecond":0}}}`: system.Args[access.NewTenant]{Want: access.NewTenant{ID: "acme", Quotas: quota}},
		`{"want":{"name":"bob","revision":7}}`:                                  system.Args[namedShape]{Want: namedShape{"bob", 7}},
		`{"want":{"old":"a","new":"b"}}`:                                        system.Args[passwordShape]{Want: passwordShape{Old: "a", New: "b"}},
		`{"want":{"label":"l","scope":3,"expires":"2027-01-15T08:00:00.001Z"}}`: system.Args[newTokenShape]{Want: newTokenShape{"l", 3, time.UnixMilli(1_800_000_000_001).UTC()}},
		`{"want":{"identity":{"issuer":"i","subject":"s"},"tenant":"acme","roles":1,"name":"a@i","firstName":"A","lastName":"N","email":"a@n","browser":"B","source":"::1","life":1000000000}}`: system.Args[access.ExternalSignIn]{
			Want: access.ExternalSignIn{Identity: access.Identity{Issuer: "i", Subject: "s"}, Tenant: "acme", Roles: 1, Name: "a@i", FirstName: "A", LastName: "N", Email: "a@n", Browser: "B", Source: by.Source, Life: time.Second}},
		`{"want":{"identity":{"issuer":"i","subject":"s"},"previousIssuers":"g h","source":"::1"}}`: system.Args[access.ExternalSignIn]{
			Want: access.ExternalSignIn{Identity: access.Identity{Issuer: "i", Subject: "s"}, PreviousIssuers: "g h", Source: by.Source}},
		`{"want":18446744073709551615}`:                                         system.Args[access.TokenID]{Want: 1<<64 - 1},
		`{"want":[{"by":null,"activity":"a","what":"w","before":{"x":1}}]}`:     system.Args[[]deedShape]{Want: []deedShape{{nil, "a", "w", json.RawMessage(`{"x":1}`), nil}}},
		`{"want":{"tenant":"t","user":"u","before":"$a","after":"$b"}}`:         system.Args[upgradeShape]{Want: upgradeShape{"t", "u", "$a", "$b"}},
		`{"want":{"subject":"AQ==","count":"Ag=="}}`:                            system.Args[lockShape]{Want: lockShape{[]byte{1}, []byte{2}}},
		`{"result":{"token":1,"record":"AQ==","text":"dm_"},"mark":{"acme":4}}`: system.Result[recordShape]{Result: recordShape{Token: 1, Record: []byte{1}, Text: "dm_"}, Mark: system.Mark{"acme": 4}},
	} {
		got, err := owner.Encode(nil, args)
		if err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
		again := reflect.New(reflect.TypeOf(args))
		if err := json.Unmarshal(got, again.Interface()); err != nil || !reflect.DeepEqual(again.Elem().Interface(), args) {
			t.Errorf("%s\nbecame %+v, %v", got, again.Elem(), err)
		}
	}
}

func pointer(s string) *string { return &s }
