package data

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
)

// Instances of a resource share a chart, unless their units differ or they are too many.
func TestGroupSeries(t *testing.T) {
	origins := &deviceview.SeriesSources{Known: map[string]deviceview.SeriesSource{}}
	origins.Add(objectview.ObjectType{Object: 3303, Name: "Temperature", Instances: []string{"/3303/0"},
		Resources: []objectview.TypeResource{{ResourceJSON: devicetype.ResourceJSON{ID: 5700}, Mapping: &api.ResourceMapping{Measurement: &api.MappedSeries{Series: "t.v"}}}}})
	names := []string{"t.v_10", "x.a", "t.v", "t.v_1", "t.v_2", "t.v_3", "t.v_4", "x.b"}
	origins.Sort(names)
	table := &seriesTable{names: names, rows: []seriesLine{{at: noon.Now}}}
	for _, name := range names {
		unit := map[bool]string{false: "Cel", true: "K"}[name == "t.v_2"]
		table.Series = append(table.Series, platform.SeriesName{Unit: unit})
		table.rows[0].cells = append(table.rows[0].cells, map[string]json.Number{"min": "1", "max": "1"})
	}
	var got []string
	for _, row := range groupSeries(origins, names, table) {
		row.draw(web.FittedRange(noon.Now, noon.Now), time.Time{}, noon)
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
