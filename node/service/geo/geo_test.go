package geo

import (
	"encoding/json"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/domain/checkin"
)

func at(lat, lng float64) Point {
	return Point{int32(math.Round(lat * unitsPerDegree)), int32(math.Round(lng * unitsPerDegree))}
}

func mustParseBox(t *testing.T, text string) Box {
	t.Helper()
	b, err := ParseBox(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

var positions = map[string]Point{
	`{"lat":54.32,"lng":10.13,"alt":4}`:     at(54.32, 10.13),
	`{ "lng" : "-070.5", "lat" : " 1e1 " }`: at(10, -70.5),
	`{"lat":-90,"lng":180}`:                 at(-90, 180),
	`{"lat":0,"lng":6.7}`:                   at(0, 6.7),
	`{"lat":0,"lng":0}`:                     {},
	`{"lat":"0.0","lng":-0}`:                {},
	`{"lat":90.1,"lng":1}`:                  {},
	`{"lat":1,"lng":-180.1}`:                {},
	`{"lat":"NaN","lng":1}`:                 {},
	`{"lat":1e400,"lng":1}`:                 {},
	`{"lat":"0x1p2","lng":1}`:               {},
	`{"lat":"54,3","lng":1}`:                {},
	`{"lat":null,"lng":1}`:                  {},
	`{"lat":[1],"lng":1}`:                   {},
	`{"lng":1,"other":{"lat":1}}`:           {},
	`[54.32,10.13]`:                         {},
	`"54.32,10.13"`:                         {},
}

func TestParsePosition(t *testing.T) {
	for raw, want := range positions {
		if got := ParsePosition([]byte(raw)); got != want {
			t.Errorf("%s: %v, want %v", raw, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for raw := range positions {
		f.Add(raw)
	}
	f.Add("170,-20,-170,1e1")
	f.Fuzz(func(t *testing.T, text string) {
		if p := ParsePosition([]byte(text)); !World.Contains(p) {
			t.Errorf("%v is not on Earth", p)
		}
		if b, err := ParseBox(text); err == nil && mustParseBox(t, b.Degrees().String()) != b {
			t.Errorf("%v changes when it is written and read", b)
		}
	})
}

func TestBoxes(t *testing.T) {
	for _, text := range []string{"", "1,2,3", "1,2,3,4,5", "1,4,3,2", "181,0,1,1", "0,-91,1,1", "a,0,1,1", "NaN,0,1,1", "0,,1,1"} {
		if b, err := ParseBox(text); err == nil {
			t.Errorf("%q is read as %v", text, b)
		}
	}
	for _, c := range []struct {
		box  string
		p    Point
		want bool
	}{
		{"1,2,3,4", at(2, 3), true}, {"1,2,3,4", at(4.0000001, 2), false}, {"1,2,1,2", at(2, 1), true},
		{"170,-20,-170,20", at(0, 179), true}, {"170,-20,-170,20", at(0, -179), true}, {"170,-20,-170,20", at(1, 0), false},
		{"170,-20,180,20", at(0, -180), true}, {"-180,-20,-170,20", at(0, 180), true}, {"0,80,10,90", at(90, 5), true},
	} {
		if got := mustParseBox(t, c.box).Contains(c.p); got != c.want {
			t.Errorf("%s contains %v: %v", c.box, c.p, got)
		}
	}
}

type device struct {
	id ids.Object
	at Point
}

func (d device) ID() ids.Object              { return d.id }
func (d device) Name() string                { return "device " + d.id.String() }
func (d device) Position() Point             { return d.at }
func (d device) WorstAlarm() series.Severity { return 0 }
func (d device) State() checkin.State        { return checkin.States[d.id%8] }

func mapOf(v View, points ...Point) Map {
	g := NewGrid()
	for i, p := range points {
		g.Add(&v, device{ids.Object(i), p})
	}
	return g.Map(v)
}

// For any view, every device is counted once, the clusters are bounded in number, and three nodes
// give the same map as one.
func TestClustersAddUp(t *testing.T) {
	const seed = 5
	r := rand.New(rand.NewPCG(seed, 0))
	points := []Point{{}, {}, at(90, 0), at(-90, 17), at(3, 180), at(3, -180), at(54, 10), at(54, 10)}
	for range 3000 {
		points = append(points, at(r.Float64()*180-90, r.Float64()*360-180))
	}
	for _, text := range []string{"-180,-90,180,90", "170,-90,-170,90", "10,-90,9,90", "10,54,10,54", "-180,86,180,90", "0,0,60,60"} {
		for _, zoom := range []int{-1, 0, 3, MaxZoom} {
			v := NewView(mustParseBox(t, text), zoom)
			m := mapOf(v, points...)
			var inBox, inClusters int64
			nodes := []*Grid{NewGrid(), NewGrid(), NewGrid()}
			for i, p := range points {
				if nodes[r.IntN(3)].Add(&v, device{ids.Object(i), p}); p.Known() && v.Box.Contains(p) {
					inBox++
				}
			}
			for _, c := range m.Clusters {
				for _, n := range c.States {
					inClusters += n
				}
				if (c.Count == 1) != (c.ID != "") {
					t.Errorf("seed %d, %v: the cluster %+v", seed, v, c)
				}
			}
			if m.Count != inBox || inClusters != inBox || m.WithoutPosition != 2 || m.Count+m.Outside+2 != int64(len(points)) || len(m.Clusters) > MaxClusters {
				t.Errorf("seed %d, %v: %d in the box, but %d in %d clusters, count %d, outside %d", seed, v, inBox, inClusters, len(m.Clusters), m.Count, m.Outside)
			}
			nodes[0].Merge(nodes[1])
			nodes[0].Merge(nodes[2])
			if !reflect.DeepEqual(nodes[0].Map(v), m) {
				t.Errorf("seed %d, %v: three nodes give another map", seed, v)
			}
		}
	}
}

func TestZoomIsBounded(t *testing.T) {
	for _, c := range []struct {
		box        string
		zoom, want int
	}{{"-180,-90,180,90", MaxZoom, 3}, {"-180,-90,180,90", -1, 1}, {"10,54,10,54", -1, MaxZoom}, {"179,0,-179,1", 9, 9}, {"179,0,-179,1", -1, 9}} {
		if got := NewView(mustParseBox(t, c.box), c.zoom).Zoom; got != c.want {
			t.Errorf("%s at zoom %d: %d, want %d", c.box, c.zoom, got, c.want)
		}
	}
}

func TestNeighboursShareAMarker(t *testing.T) {
	const cellEdge = -180 + 360*cellPixels/256.0 // at zoom 0
	if m := mapOf(View{World, 0}, at(1, cellEdge-1), at(1, cellEdge+1), at(1, 100)); len(m.Clusters) != 2 || m.Clusters[0].Count != 2 {
		t.Errorf("%+v", m.Clusters)
	}
}

func TestClusterAcrossTheAntimeridian(t *testing.T) {
	for zoom := range 7 {
		m := mapOf(View{World, zoom}, at(1, 179.5), at(1, -179.6), at(1, 180))
		if len(m.Clusters) != 1 || m.Clusters[0].Bounds.String() != "179.5,1,-179.6,1" {
			t.Errorf("zoom %d: %+v", zoom, m.Clusters)
		}
	}
}

func TestBoundsAreNarrowest(t *testing.T) {
	for want, points := range map[string][]Point{
		"10,54,10,54":      {at(54, 10), {}},
		"-74,40,10,54":     {at(54, 10), at(40, -74)},
		"174,-41,-172,-13": {at(-41, 174), at(-13, -172), at(-18, 178)},
	} {
		if got := mapOf(NewView(World, -1), points...).Bounds.String(); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	if m := mapOf(View{World, 0}, Point{}); m.Bounds != nil || m.Clusters == nil {
		t.Errorf("without positions: %+v", m)
	}
}

// Nodes exchange views and grids (docs/formats/calls.md).
func TestGridIsGolden(t *testing.T) {
	v, g := View{Box{1, 2, 3e8, 6e8}, 4}, NewGrid()
	for _, p := range []Point{at(54, 10), {}, at(-1, -1)} {
		g.Add(&v, device{1<<63 + 1, p})
	}
	const want = `[{"box":{"West":1,"South":2,"East":300000000,"North":600000000},"zoom":4},{"cells":{"68719476763":{"count":1,"states":[0,1,0,0,0,0,0,0,0],` +
		`"sumLat":540000000,"sumLng":100000000,"box":{"West":100000000,"South":540000000,"East":100000000,"North":540000000},"id":9223372036854775809,` +
		`"name":"device 9223372036854775809"}},"withoutPosition":1,"outside":1}]`
	if got, err := json.Marshal([]any{v, g}); err != nil || string(got) != want {
		t.Errorf("%s, %v", got, err)
	}
	if len(Cell{}.States) != len(checkin.States) {
		t.Error("a cell does not count every state")
	}
}

func TestTileOrigin(t *testing.T) {
	for template, want := range map[string]string{
		"https://tiles.example.com/{z}/{x}/{y}{r}.png?key=a;b": "https://tiles.example.com",
		"http://127.0.0.1:8000/t?z={z}&x={x}&y={-y}":           "http://127.0.0.1:8000",
		"https://{s}.example.com/{z}/{x}/{y}":                  "{s} is not",
		"https://example.com/{z}/{x}":                          "the URL must contain {z}",
		"https://example.com/{z}/{x}/{y}?k={key}":              "the URL must not contain placeholders other than",
		"https://t{z}.example.com/{x}/{y}":                     "the URL must",
		"https://me:secret@example.com/{z}/{x}/{y}":            "the URL must",
		"https://example.com;script-src/{z}/{x}/{y}":           "the URL must",
		"https://*.example.com/{z}/{x}/{y}":                    "the URL must",
		"http://[::1]/{z}/{x}/{y}":                             "the URL must",
		"example.com/{z}/{x}/{y}":                              "the URL must",
	} {
		if got, err := TileOrigin(template); err == nil && got != want || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %q, %v; want %s", template, got, err, want)
		}
	}
}

type alarmed struct{ device }

func (d alarmed) WorstAlarm() series.Severity { return series.Severity(d.id % 5) }

func TestClustersCountAlarms(t *testing.T) {
	v, grids := NewView(World, 0), [2]*Grid{NewGrid(), NewGrid()}
	for id := range ids.Object(7) { // IDs 0 and 5 have no alarm
		grids[id%2].Add(&v, alarmed{device{id, Point{1, 1}}})
	}
	if text, _ := json.Marshal(grids[1]); !strings.Contains(string(text), `"alarms":[1,0,1,0]`) {
		t.Errorf("nodes send %s", text)
	}
	grids[0].Merge(grids[1])
	m, want := grids[0].Map(v), map[string]int64{"critical": 2, "major": 1, "minor": 1, "warning": 1}
	if !maps.Equal(m.Alarms, want) || !maps.Equal(m.Clusters[0].Alarms, want) {
		t.Errorf("%+v", m)
	}
}
