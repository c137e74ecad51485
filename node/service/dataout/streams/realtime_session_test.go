package streams

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/node/service/dataout/feed"
)

func at(number uint64) cursors {
	return packPosition(feed.Position{changelog.Cursor{Number: number, Place: 1}})
}

func TestGoldenSession(t *testing.T) {
	const golden = "\x01" + `{"grant":{"tenant":"acme","tenantCreated":1,"home":"acme","user":"ann","userCreated":2,"scope":128,"token":3},` +
		`"agent":true,"socket":true,"holder":4,"revision":5,"seen":6,"channels":["/7"],"position":"AAAAAAAAAAgAAQ==",` +
		`"starts":[{"position":"AAAAAAAAAAkAAQ==","channels":["/7"]}],` +
		`"former":[{"position":null,"channels":["/6"],"until":"AAAAAAAAAAkAAQ=="}]}`
	want := &session{
		Grant: Grant{Identity: Identity{Tenant: "acme", TenantCreated: 1, Home: "acme", User: "ann", UserCreated: 2}, Scope: 128, Token: 3},
		Agent: true, Socket: true, Holder: 4, Revision: 5, Seen: 6, Channels: []string{"/7"}, Position: at(8), Starts: []start{{at(9), []string{"/7"}}},
		Former: []former{{start{nil, []string{"/6"}}, at(9)}},
	}
	if got := string(want.marshal()); got != golden {
		t.Errorf("written as %s", got)
	}
	if got, err := parseSession([]byte(golden)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("read as %+v, %v", got, err)
	}
	for cut := range len(golden) {
		if _, err := parseSession([]byte(golden[:cut])); err == nil {
			t.Errorf("%d bytes are read as a session", cut)
		}
	}
	id, err := parseClientID("0000000000000005" + strings.Repeat("00", secretLen) + "61636d65")
	if got := fmt.Sprintf("%d %x", id.shard(4), id.key()); err != nil || got != "1 61636d65000000000000000005374708fff7719dd5979ec875d56cd228" {
		t.Errorf("stored at %s, %v", got, err)
	}
}

func TestEditsOfASession(t *testing.T) {
	var s session
	apply := func(e edit) error { return s.apply(&e, time.Time{}) }
	for i := range uint64(maxChannels) {
		if err := apply(edit{Revision: i + 1, Subscribe: []string{fmt.Sprint("/alarms/", i+1)}, Position: at(i)}); err != nil {
			t.Fatal(err)
		}
	}
	if len(s.Starts) != maxStarts {
		t.Errorf("%d starts", len(s.Starts))
	}
	if err := apply(edit{Revision: 1000, Advance: 1, Position: at(1000)}); err != errChanged {
		t.Errorf("a poll that knows old channels gets %v", err)
	}
	for range 2 { // a call may be repeated
		if err := apply(edit{Revision: 1000, Advance: maxChannels, Position: at(1000)}); err != nil || len(s.Starts) != 0 {
			t.Errorf("%d starts are left: %v", len(s.Starts), err)
		}
	}
	if err := apply(edit{Revision: 1001, Subscribe: []string{"/events/*"}, Position: at(1000)}); err != errTooManyChannels {
		t.Errorf("one channel too many gets %v", err)
	}
}

func TestFormerChannelsAreBounded(t *testing.T) {
	var s session
	for i := range uint64(2 * maxChannels) {
		e := edit{Revision: i + 1, Subscribe: []string{fmt.Sprint("/alarms/", i+1)}, Unsubscribe: []string{fmt.Sprint("/alarms/", i)}, Position: at(i)}
		if err := s.apply(&e, time.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	if list, _ := s.subscriptions(); len(s.Former) != maxStarts || len(list) != 1+maxChannels {
		t.Errorf("%d entries have %d channels", len(s.Former), len(list)-1)
	}
	if err := s.apply(&edit{Revision: 5000, Advance: s.Revision, Position: at(5000)}, time.Time{}); err != nil || len(s.Former) != 0 {
		t.Errorf("%d entries are left: %v", len(s.Former), err)
	}
}

// Whatever is accepted can be answered with JSON, and names a channel or session in only one way.
func FuzzRequests(f *testing.F) {
	for _, seed := range []string{
		`[{"id":"1","channel":"/meta/subscribe","clientId":"00","subscription":["/alarms/*","/1"]}]`,
		`{"id":{"a":1},"channel":"/meta/connect","advice":{"timeout":1e300}}`, `[null]`, `[]`, `[{"channel":1}]`, `[{}] x`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		requests, _ := parseRequests(text)
		for _, q := range requests {
			if id, err := parseClientID(q.ClientID); err == nil && !strings.EqualFold(id.String(), q.ClientID) {
				t.Errorf("%q is read as %s", q.ClientID, id)
			}
			names, err := q.channels()
			for _, name := range names {
				if c, err := parseChannel(name, false); err == nil && c.source != 0 && name != "/"+c.Name+"/"+c.source.String() {
					t.Errorf("%q is read as %+v", name, c)
				}
			}
			if answer := q.answer(err); !json.Valid(answer) || q.hold() < 0 || q.hold() > maxHold {
				t.Errorf("answered with %s after %v", answer, q.hold())
			}
		}
	})
}
