package deviceview

import (
	"testing"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/ui/parts/objectview"
)

func TestRefusedValuesAreNotAwaited(t *testing.T) {
	types := []objectview.ObjectType{{Object: 3303, Name: "Temperature", Resources: []objectview.TypeResource{
		{ResourceJSON: devicetype.ResourceJSON{ID: 5700}, Mapping: &api.ResourceMapping{Measurement: &api.MappedSeries{Series: "t.v"}}},
		{ResourceJSON: devicetype.ResourceJSON{ID: 5750}},
	}}}
	for second, awaited := range map[string]int{"PENDING": 1, "REFUSED": 0, "NO_ROOM": 0} {
		names, failed := SplitAwaited(types, []api.AutoObserved{
			{Path: "/3303/0/5700", State: "REFUSED"}, {Path: "/3303/1/5700", State: second},
			{Path: "/3303/0/5750"}, {Path: "/3304/0/5700"},
		})
		if len(names) != awaited || len(failed) != 2-awaited {
			t.Errorf("with a second sensor that is %s: awaited %v, failed %v", second, names, failed)
		}
	}
}

func TestOrigins(t *testing.T) {
	all := objectview.ParseRegisteredObjects([]string{
		"/1/0", "/3303/0;ver=1.1", "/3303/1;ver=1.1", "/3424", "/33000/0", "/33000/1", "/33000/2", "nonsense",
	})
	if len(all) != 4 || all[1].Version != "1.1" {
		t.Fatalf("%+v", all)
	}
	o := &SeriesSources{Known: map[string]SeriesSource{}}
	mapped := func(series string) *api.ResourceMapping {
		return &api.ResourceMapping{Measurement: &api.MappedSeries{Series: series}}
	}
	for i, name := range []string{"LwM2M Server", "Temperature", "Water meter", "Pump"} {
		all[i].Name = name
		all[i].Resources = []objectview.TypeResource{
			{ResourceJSON: devicetype.ResourceJSON{ID: 5700, Name: "Sensor Value"}, Mapping: mapped(name + ".a")},
			{ResourceJSON: devicetype.ResourceJSON{ID: 1, Name: "Volume"}, Mapping: mapped(name + ".b")},
			{ResourceJSON: devicetype.ResourceJSON{ID: 5601, Name: "Min Measured Value"}, Mapping: mapped(name + ".c")},
		}
		o.Add(all[i])
	}
	for series, want := range map[string]SeriesSource{
		"Temperature.a": {Name: "Temperature", Path: "/3303/0/5700, /3303/1/5700"},
		"Water meter.b": {Name: "Volume", Path: "/3424/0/1"},
		"Pump.c":        {Name: "Pump, Min Measured Value", Path: "/33000/0/5601 and 2 others"},
		"c8y_Other.x":   {Name: "Other, x", Path: "c8y_Other.x"},
	} {
		if got := o.SourceOf(series); got.Name != want.Name || got.Path != want.Path {
			t.Errorf("%s: %+v", series, got)
		}
	}
	o.Add(objectview.ObjectType{Object: 33001, Name: "Valve", Resources: []objectview.TypeResource{
		{ResourceJSON: devicetype.ResourceJSON{ID: 2, Name: "Flow"}, Mapping: mapped("valve{instance}.flow")},
	}})
	o.ExcludeNamedInstances([]string{"Temperature.a", "Temperature.a_1"})
	for series, want := range map[string]SeriesSource{
		"Temperature.a":                {Name: "Temperature", Path: "/3303/0/5700"},
		"Temperature.a_1":              {Name: "Temperature 1", Path: "/3303/1/5700"},
		"Temperature.a_2_of_3303_5700": {Name: "Temperature 2", Path: "/3303/2/5700"},
		"Temperature.a_x":              {Name: "Temperature, a_x", Path: "Temperature.a_x"},
		"Water meter.b_0_3":            {Name: "Volume 0/3", Path: "/3424/0/1/3"},
		"valve12.flow_4":               {Name: "Flow 12/4", Path: "/33001/12/2/4"},
	} {
		if got := o.SourceOf(series); got.Name != want.Name || got.Path != want.Path {
			t.Errorf("%s: %+v", series, got)
		}
	}
	series := []string{"c8y_Other.x", "LwM2M Server.a", "Water meter.b", "Temperature.a"}
	o.Sort(series)
	if series[0] != "Temperature.a" || series[3] != "c8y_Other.x" {
		t.Errorf("%v", series)
	}
}
