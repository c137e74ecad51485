package devicetype

import (
	"encoding/hex"
	"slices"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/senml"
	"dormouse/codec/wire"
)

func TestDeviceContradictsUnit(t *testing.T) {
	celsius := Mapping{Measurement: &Measurement{Type: "t", Fragment: "f", Series: "T", Unit: "C"}}
	object := &model.Object{ID: 3303, Resources: []model.Resource{{ID: 5700, Type: lwm2m.KindFloat}, {ID: 5821, Type: lwm2m.KindFloat}}}
	d := &Device{Protocols: NewSet(&Uploads{
		Objects: []*model.Object{object},
		Mappings: map[Key]Mappings{
			KeyOf(object): {{Resource: 5700, Mapping: celsius}, {Resource: 5821, Mapping: celsius}},
		},
	}, nil)}
	d.Last = known(map[string]lwm2m.Value{"/3303/1/5701": lwm2m.String("Far")})
	for pack, want := range map[string]string{
		`[{"n":"/3303/0/5700","v":70}]`:                                  "C",
		`[{"n":"/3303/0/5700","v":70},{"n":"/3303/0/5701","vs":"degF"}]`: "°F",
		`[{"n":"/3303/0/5700","v":70},{"n":"/3303/0/5701","vs":"Cel"}]`:  "C",
		`[{"n":"/3303/0/5700","v":70},{"n":"/3303/0/5701","vs":"unit"}]`: "C",
		`[{"n":"/3303/1/5700","v":70}]`:                                  "°F",
		`[{"n":"/3303/1/5821","v":70}]`:                                  "C",
		`[{"n":"/3303/1/5700","v":70,"u":"Cel"}]`:                        "C",
		`[{"n":"/3303/0/5821","v":70,"u":"degF"}]`:                       "°F",
		`[{"bu":"K"},{"n":"/3303/0/5700","v":70}]`:                       "K",
		`[{"bu":"K","n":"/3303/0/5700","v":70,"u":"ticks"}]`:             "C",
	} {
		values, err := senml.DecodeJSON(lwm2m.Path{}, []byte(pack), "", nil)
		if err != nil {
			t.Fatal(err)
		}
		var out MappingResult
		Map(noon, d, values, MappingState{}, &out)
		if len(out.Measurements) != 1 || out.Measurements[0].Shape.Series[0].Unit != want {
			t.Errorf("%s: %v, want the unit %s", pack, out.Measurements, want)
		}
	}
}

func TestStatedUnitsAreStored(t *testing.T) {
	stated := Stated{lwm2m.NewPath(3303, 0, 5700), lwm2m.ParseUnit("degF"), true}
	units := Units{stated}
	b := units.Append(nil)
	if got := hex.EncodeToString(b); got != "030ce700001644"+"03c2b046"+"01" {
		t.Errorf("stored as %s", got)
	}
	f := wire.NewFields(b)
	got := ParseUnits(&f)
	if f.Err() != nil || !slices.Equal(got, units) {
		t.Errorf("%+v, %v", got, f.Err())
	}
	d := &Device{Protocols: NewSet(nil, nil), StatedUnits: units}
	var out MappingResult
	for _, unit := range []lwm2m.Unit{0, stated.Unit} {
		Map(noon, d, []lwm2m.Node{{Path: stated.Path, Unit: unit, Value: lwm2m.Float(1)}}, MappingState{}, &out)
		if !slices.Equal(out.Units, units) {
			t.Errorf("a value with the unit %q changes the list to %v", unit, out.Units)
		}
	}
}
