package feed

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

func TestGoldenFacts(t *testing.T) {
	f := facts{form: ofDevice, Device: search.Device{
		ID: 7, Name: "n", Endpoint: "e", Type: "t", Cell: "c", Groups: []ids.Object{9}, Predecessors: search.Predecessors{{ID: 6, Endpoint: "a", Serial: "s"}},
	}}
	if got, want := fmt.Sprintf("%x", f.encode()), "0100016e0165000174000000016300010000000000000006016101730000000000000009"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, err := parseFacts(7, f.encode()); err != nil || !reflect.DeepEqual(got, f) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestConditionsFollowTheLine(t *testing.T) {
	successor := search.Device{ID: 7, Endpoint: "new", Predecessors: search.Predecessors{{ID: 6, Endpoint: "o'ld"}}}
	m := Message{Kind: changelog.Events, Device: 7, Endpoint: "new", Line: successor.Predecessors, Data: []byte(`{"source":{"id":"7"}}`)}
	for text, want := range map[string]bool{
		"deviceId eq '6'": true, "deviceId eq 6": true, "source.id eq '6'": true, "source.id eq 7": true, "endpoint eq 'o''ld'": true,
		"endpoint eq 'new'": true, "deviceId ne 6": false, "source.id ne '6'": false, "endpoint ne 'o''ld'": false,
		"endpoint eq 'o*'": false, "deviceId ne 5": true,
	} {
		f, err := ParseFilter(text)
		if err != nil || f.Passes(&m) != want || f.Covers(&successor) != want {
			t.Errorf("%s: passes %t, covers %t, %v", text, f.Passes(&m), f.Covers(&successor), err)
		}
	}
}

func TestConditionsOnGroupsAndAttributesAreRejected(t *testing.T) {
	for text, isRejected := range map[string]bool{
		"group eq 'North'": true, "dormouse_Attributes.customer eq 'C1'": true, "attr.customer ne 'C1'": true, "bygroupid(5)": true,
		"has(dormouse_Attributes.customer)": true, "group eq 'North' and has(group)": false, "type eq 'dormouse_Attributes'": false,
	} {
		f, err := ParseFilter(text)
		if err == nil {
			err = f.CheckFor(changelog.Measurements)
		}
		if (err != nil) != isRejected || isRejected && !strings.Contains(err.Error(), "--select") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestEndpointNamesAreEncoded(t *testing.T) {
	for name, want := range map[string][2]string{
		"urn:imei:1": {"urn:imei:1", "urn:imei:1"}, "ä \"5%": {"ä \"5%25", "%C3%A4%20%225%25"}, "a\r\n\xff": {"a%0D%0A%FF", "a%0D%0A%FF"},
	} {
		if got := [2]string{EncodeEndpoint(name, false), EncodeEndpoint(name, true)}; got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}

func TestChoiceIsChecked(t *testing.T) {
	for _, c := range []Choice{{Selection: "state:late"}, {Attributes: []string{"A b"}}, {Attributes: make([]string, maxAttributes+1)}} {
		if c.Check(format.Ninth) == nil {
			t.Errorf("%+v is accepted", c)
		}
	}
	if c := (Choice{Selection: "type:a"}); c.Check(format.Eighth) == nil || c.Check(format.Ninth) != nil || new(Choice).Check(format.Eighth) != nil {
		t.Error("a selection must need format level 9")
	}
}

func TestUndatedChangesBecomeOneGap(t *testing.T) {
	n := newLogNode(t, Retention{})
	old := Message{Kind: changelog.Alarms, Device: 7, Endpoint: "e", IsUndated: true, Cursor: changelog.Cursor{Number: 5, Place: 1}}
	selector := NewSelector(Choice{Selection: "-type:a"}, nil, nil)
	got, err := n.Select(n.ctx, "", &selector, Filter{}, []Message{old, old})
	if err != nil || len(got) != 1 || got[0].Type != TypeGap || !strings.Contains(string(got[0].Data), `"reason":"undated"`) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestRelationsGetNoAttributes(t *testing.T) {
	selector := NewSelector(Choice{Attributes: []string{"customer"}}, nil, nil)
	for typ, want := range map[string]bool{typeRelationAdded: false, typeRelationRemoved: false, "dormouse.device.updated": true} {
		got, _ := selector.Apply(&Message{Kind: changelog.Devices, Type: typ, Data: []byte("{}")}, &Origin{device: &search.Device{}}, Filter{})
		if strings.Contains(string(got.Data), deviceField) != want {
			t.Errorf("%s: %s", typ, got.Data)
		}
	}
}
