package ui

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"
)

// Instances of a resource share a chart, unless their units differ or they are too many.
func TestGroupSeries(t *testing.T) {
	origins := &seriesSources{known: map[string]seriesSource{}}
	origins.add(objectType{Object: 3303, Name: "Temperature", instances: []string{"/3303/0"},
		Resources: []typeResource{{ID: 5700, Mapping: &resourceMapping{Measurement: &mappedSeries{Series: "t.v"}}}}})
	names := []string{"t.v_10", "x.a", "t.v", "t.v_1", "t.v_2", "t.v_3", "t.v_4", "x.b"}
	origins.sort(names)
	table := &seriesTable{names: names, rows: []seriesLine{{at: noon.Now}}}
	for _, name := range names {
		unit := map[bool]string{false: "Cel", true: "K"}[name == "t.v_2"]
		table.Series = append(table.Series, struct{ Type, Name, Unit string }{Unit: unit})
		table.rows[0].cells = append(table.rows[0].cells, &seriesCell{Min: new(1.0), Max: new(1.0)})
	}
	var got []string
	for _, row := range groupSeries(origins, names, table) {
		row.draw(fitted(noon.Now, noon.Now), time.Time{}, noon)
		text := row.Unit
		for _, l := range row.Lines {
			text += "|" + l.Name
		}
		if got = append(got, text); !json.Valid([]byte(row.Data)) {
			t.Errorf("%s has the points %s", text, row.Data)
		}
	}
	want := "°C|Temperature 0|Temperature 1|Temperature 3|Temperature 4 K|Temperature 2 °C|Temperature 10 °C|x, a °C|x, b"
	if strings.Join(got, " ") != want {
		t.Errorf("got  %s\nwant %s", strings.Join(got, " "), want)
	}
}

// Values of any age fill nearly the whole width of a fitted chart.
func TestFitted(t *testing.T) {
	for _, age := range []time.Duration{time.Minute, 5 * time.Minute, 61 * time.Minute, 7 * time.Hour, 300 * 24 * time.Hour} {
		first := noon.Now.Add(-age)
		if s := fitted(first, noon.Now); s.From.After(first) || !s.To.After(noon.Now) || s.To.Sub(s.From) > age+age/10 {
			t.Errorf("values of %v are shown from %v to %v", age, s.From, s.To)
		}
	}
}

func TestSuggestedFields(t *testing.T) {
	thermometer := &deviceType{listedType: listedType{Name: "Temperature"}, MultipleInstances: true,
		Resources: []typeResource{{ID: 5700, Name: "Sensor Value", Units: `Defined by "Units" resource.`}, {ID: 5701}}}
	value := &thermometer.Resources[0]
	f := suggestedFields(thermometer, value, true)
	if f.Get("m.unit") != "" || !f.Has("m.deviceUnit") || f.Get("a.text") != "Temperature {instance} is {value} (limit: {limit})" {
		t.Errorf("%v", f)
	}
	if old := suggestedFields(thermometer, value, false); strings.Contains(old.Encode(), "%7B") || old.Has("m.deviceUnit") {
		t.Errorf("a cluster that is being upgraded would refuse %v", old)
	}
	if text := describeResourceType(value) + formatUnit(value.Units); text != "" {
		t.Errorf("the unit is shown as %q", text)
	}
}

// The values of a multiple resource cannot be mistaken for the IDs of their instances.
func TestValuesOfSeveralInstances(t *testing.T) {
	var b strings.Builder
	row := resourceView{Values: []valueView{{Of: "0", Text: "1"}, {Of: "1", Text: "5"}}}
	if err := templates.ExecuteTemplate(&b, "object-value", partData{&frame{}, row}); err != nil {
		t.Fatal(err)
	}
	if text := strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(b.String(), " ")); strings.Join(text, " ") != "Instance 0: 1 Instance 1: 5" {
		t.Errorf("the row reads %q", text)
	}
}

func TestRefusedValuesAreNotAwaited(t *testing.T) {
	types := []objectType{{Object: 3303, Name: "Temperature", Resources: []typeResource{{ID: 5700, Mapping: &resourceMapping{Measurement: &mappedSeries{Series: "t.v"}}}, {ID: 5750}}}}
	for second, awaited := range map[string]int{"PENDING": 1, "REFUSED": 0, "NO_ROOM": 0} {
		names, failed := splitAwaited(types, []autoObserved{{Path: "/3303/0/5700", State: "REFUSED"}, {Path: "/3303/1/5700", State: second}, {Path: "/3303/0/5750"}, {Path: "/3304/0/5700"}})
		if len(names) != awaited || len(failed) != 2-awaited {
			t.Errorf("with a second sensor that is %s: awaited %v, failed %v", second, names, failed)
		}
	}
}
