package devicetype

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/rule"
)

func event(name string) Mapping { return Mapping{Event: &Event{name, name}} }

// definition is an object of some readable resources.
func definition(id uint16, version, name string, resources ...uint16) *model.Object {
	v, err := lwm2m.ParseVersion(version)
	if err != nil {
		panic(err)
	}
	o := &model.Object{ID: id, Version: v, LwM2MVersion: lwm2m.V1_0, Name: name, Multiple: true}
	for _, r := range resources {
		o.Resources = append(o.Resources, model.Resource{ID: r, Name: fmt.Sprint(name, " ", r), Operations: model.Read, Type: lwm2m.KindFloat})
	}
	return o
}

func key(o *model.Object) Key { return KeyOf(o) }

// Whose definition and whose mapping is in force.
func TestInheritance(t *testing.T) {
	inherited, mine := definition(40000, "1.0", "Inherited", 0, 1, 2), definition(40000, "1.0", "Mine", 0, 1, 3)
	other := definition(40001, "1.0", "Other", 0)
	management := &Uploads{
		Objects:  []*model.Object{inherited, other},
		Mappings: map[Key]Mappings{key(inherited): Mappings{}.Set(0, event("m0")).Set(1, event("m1")).Set(2, event("m2"))},
	}
	mapping := map[Key]Mappings{key(inherited): Mappings{}.Set(1, event("t1")).Set(2, Mapping{})}
	for _, c := range []struct {
		name string
		own  *Uploads
		want string // origin, name, event of each resource
	}{
		{"nothing of its own", nil, "1 Inherited 0:m0 1:m1 2:m2"},
		{"its own mapping over an inherited definition", &Uploads{Mappings: mapping}, "1 Inherited 0:m0 1:t1 2:nothing"},
		{"its own definition", &Uploads{Objects: []*model.Object{mine}}, "2 Mine 0:m0 1:m1 3:-"},
		{"both", &Uploads{Objects: []*model.Object{mine}, Mappings: mapping}, "2 Mine 0:m0 1:t1 3:-"},
	} {
		s := NewSet(c.own, management)
		if got := describe(s.Protocol(40000, lwm2m.V1_0)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
		if got := describe(s.Protocol(40001, lwm2m.V1_0)); got != "1 Other 0:-" {
			t.Errorf("%s: the other object is %s", c.name, got)
		}
		if o := s.Registry().Object(40000, lwm2m.V1_0); o != s.Protocol(40000, lwm2m.V1_0).Object || s.Registry().Object(3303, lwm2m.V1_0) == nil {
			t.Errorf("%s: the registry has %v", c.name, o)
		}
	}
}

func describe(p *Protocol) string {
	if p == nil {
		return "none"
	}
	s := fmt.Sprintf("%d %s", p.Origin, p.Object.Name)
	for _, r := range p.list {
		what := "-"
		switch {
		case r.Mapping != nil && r.Mapping.Event != nil:
			what = r.Mapping.Event.Type
		case r.Mapping != nil:
			what = "nothing"
		}
		s += fmt.Sprintf(" %d:%s", r.ID, what)
	}
	return s
}

// Versions stand side by side, and a mapping holds for the versions without one.
func TestVersions(t *testing.T) {
	v10, v12, v20 := definition(40000, "1.0", "a", 0), definition(40000, "1.2", "b", 0, 1), definition(40000, "2.0", "c", 0)
	s := NewSet(&Uploads{Objects: []*model.Object{v20, v10, v12}, Mappings: map[Key]Mappings{key(v10): Mappings{}.Set(0, event("old"))}}, nil)
	for version, want := range map[string]string{
		"1.0": "2 a 0:old", "1.1": "2 a 0:old", "1.2": "2 b 0:old 1:-", "1.9": "2 b 0:old 1:-", "2.0": "2 c 0:-", "2.3": "2 c 0:-", "3.0": "none", "0.0": "2 a 0:old",
	} {
		v, _ := lwm2m.ParseVersion(version)
		if got := describe(s.Protocol(40000, v)); got != want {
			t.Errorf("%s: %s, want %s", version, got, want)
		}
	}
	// A resource that the announced version lacks.
	if r := s.Resource(lwm2m.NewPath(40000, 0, 1), lwm2m.V1_0); r == nil || r.Name != "b 1" {
		t.Errorf("%+v", r)
	}
	for _, path := range []lwm2m.Path{lwm2m.NewPath(40000, 0, 9), lwm2m.NewPath(40001, 0, 0), lwm2m.NewPath(40000, 0), lwm2m.NewPath(3303, 0, 5700)} {
		if r := s.Resource(path, lwm2m.V1_0); r != nil {
			t.Errorf("%s is %+v", path, r)
		}
	}
}

// The built-in objects have a protocol without any upload, and can be mapped.
func TestBuiltIn(t *testing.T) {
	s := NewSet(&Uploads{Mappings: map[Key]Mappings{{3, lwm2m.V1_0}: Mappings{}.Set(9, event("battery"))}}, nil)
	for _, v := range []lwm2m.Version{lwm2m.V1_0, lwm2m.V1_1, lwm2m.V1_2} {
		for _, id := range builtIn {
			if p := s.Protocol(id, v); p == nil || p.Origin != BuiltIn {
				t.Errorf("object %d %s has no protocol", id, v)
			}
		}
		if r := s.Resource(lwm2m.NewPath(3, 0, 9), v); r.Mapping == nil || r.Mapping.Event.Type != "battery" {
			t.Errorf("version %s: %+v", v, r)
		}
	}
	for _, id := range []uint16{0, 1, 2, 7, 3303} {
		if s.Protocol(id, lwm2m.V1_0) != nil {
			t.Errorf("object %d has a protocol", id)
		}
	}
	// An upload holds for all versions; what it lacks is still known.
	s = NewSet(&Uploads{Objects: []*model.Object{definition(3, "1.0", "Device", 0)}}, nil)
	if p := s.Protocol(3, lwm2m.V1_1); p.Origin != Own {
		t.Errorf("%s", describe(p))
	}
	if r := s.Resource(lwm2m.NewPath(3, 0, 9), lwm2m.V1_1); r == nil || r.Name != "Battery Level" {
		t.Errorf("%+v", r)
	}
	if all := s.Protocols(); all[0].Object.ID != 3 || all[0].Origin != Own || all[len(all)-1].Object.ID != 6 {
		t.Error("the protocols are not in order")
	}
}

func TestPlan(t *testing.T) {
	stored := pump()
	s := NewSet(&Uploads{Objects: []*model.Object{stored}, Mappings: map[Key]Mappings{key(stored): Mappings{}.Set(0, event("a")).Set(1, event("b"))}}, nil)
	changed := pump()
	changed.Name, changed.Description = "PUMP", "Moves oil"
	changed.Resources = append(changed.Resources[1:], model.Resource{ID: 7, Name: "Flow", Operations: model.Read})
	changed.Resources[0].Type, changed.Resources[0].Operations = lwm2m.KindFloat, model.Read
	newer := pump()
	newer.Version = lwm2m.V1_1
	plan := s.Plan([]*model.Object{changed, newer, definition(40000, "1.0", "Lamp", 0, 1), definition(3303, "1.0", "Valve", 0), definition(41000, "1.0", "Fresh", 0), pump()})

	want := []Change{
		{"", "name", "Pump", "PUMP"}, {"", "description", "Moves water", "Moves oil"},
		{`0 "Pressure"`, "", "Pressure", ""},
		{`1 "Set Point"`, "operations", "RW", "R"}, {`1 "Set Point"`, "type", "Integer", "Float"},
		{`7 "Flow"`, "", "", "Flow"},
	}
	if u := plan[0]; u.Stored == nil || !reflect.DeepEqual(u.Changes, want) || !reflect.DeepEqual(u.Unused, []uint16{0}) || u.Other != "" {
		t.Errorf("changed: %+v", u)
	}
	for i, c := range []struct {
		other  string
		stored bool
	}{{"", true}, {"", false}, {"Pump", true}, {"Temperature", false}, {"", false}, {"", true}} {
		if u := plan[i]; u.Other != c.other || (u.Stored != nil) != c.stored {
			t.Errorf("%s: other %q, stored %+v", u.Object.Name, u.Other, u.Stored)
		}
	}
	if len(plan[5].Changes) != 0 {
		t.Errorf("the same again: %v", plan[5].Changes)
	}
	// The registry's own versions of an object are the same object.
	for _, o := range model.Core().Objects() {
		if u := s.Plan([]*model.Object{o}); u[0].Other != "" {
			t.Errorf("object %d %s %q is taken for %q", o.ID, o.Version, o.Name, u[0].Other)
		}
	}
}

func TestObserved(t *testing.T) {
	auto := func(name string) Mapping {
		m := event(name)
		m.AutoObserve = true
		return m
	}
	one, two := definition(40000, "1.0", "One", 0, 1), definition(40001, "1.0", "Two", 0, 1)
	s := NewSet(&Uploads{Objects: []*model.Object{one, two}, Mappings: map[Key]Mappings{
		key(one): Mappings{}.Set(0, event("a")).Set(1, auto("b")), key(two): Mappings{}.Set(0, auto("a")).Set(1, auto("b")),
	}}, nil)
	for list, want := range map[string]string{
		"</3/0>,</40000/3>,</40001/0>":           "/40000/3/1 /40001/0",
		"</40000/0>,</40000/1>,</40001>":         "/40000",
		"</40000>;ver=2.0,</40000/0>,</40001/5>": "/40001/5",
		"</40001>;ver=\"1.3\",</40001/0>,</1/0>": "/40001/0",
		"</3/0>":                                 "",
	} {
		objects, err := link.ParseObjects([]byte(list))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, p := range s.Observed(objects, lwm2m.V1_1) {
			got = append(got, p.Path.String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", list, got, want)
		}
	}
}

func TestCheck(t *testing.T) {
	o := pump()
	m, err := ParseMappings([]byte(`{"1":{"validation":[[{"type":"number","rule":"lower","value":10}]]}}`), o)
	if err != nil {
		t.Fatal(err)
	}
	s := NewSet(&Uploads{Objects: []*model.Object{o}, Mappings: map[Key]Mappings{key(o): m}}, nil)
	write := func(value int64) error {
		return s.Check([]lwm2m.Node{
			{Path: lwm2m.NewPath(1, 0, 1), Value: lwm2m.Integer(99)}, {Path: lwm2m.NewPath(40000, 0, 3), Value: lwm2m.String("x")}, {Path: lwm2m.NewPath(40000, 0, 1)},
			{Path: lwm2m.NewPath(40000, 0, 1), Value: lwm2m.Integer(value)},
		}, nil, nil)
	}
	if err := write(9); err != nil {
		t.Error(err)
	}
	const says = `/40000/0/1 "Set Point": the value 10 breaks the validation rule: number lower than "10"`
	var broken *rule.Broken
	if err := write(10); !errors.As(err, &broken) || err.Error() != says {
		t.Errorf("%v", err)
	}
}
