package demo

import (
	"encoding/xml"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestMetersStandOnTheirHouses(t *testing.T) {
	const zoom = 18
	for _, d := range districts {
		latitude, longitude := d.position(0, 9)
		x, right := math.Modf((longitude + 180) / 360 * (1 << zoom))
		y, down := math.Modf((1 - math.Log(math.Tan(math.Pi/4+latitude*math.Pi/360))/math.Pi) / 2 * (1 << zoom))
		corner, side := tileSquare(zoom, uint(x), uint(y))
		house := d.plot(0, 9)
		if off := math.Hypot(corner.east+right*side-house.east, corner.north-down*side-house.north); off > 1 {
			t.Errorf("a meter in %s is %.1f m from its house", d.name, off)
		}
	}
}

func TestTiles(t *testing.T) {
	get := func(path string) *httptest.ResponseRecorder {
		response := httptest.NewRecorder()
		serveTile(response, httptest.NewRequest(http.MethodGet, path, nil))
		return response
	}
	for path, hasNames := range map[string]bool{"/0/0/0.svg": false, "/12/2158/1335.svg": false, "/16/34537/21369.svg": true} {
		var tile struct {
			Labels []string `xml:"text"`
		}
		err := xml.Unmarshal(get(path).Body.Bytes(), &tile)
		if err != nil || slices.Contains(tile.Labels, "Mill Lane") != hasNames {
			t.Errorf("%s has the labels %v: %v", path, tile.Labels, err)
		}
	}
	for _, path := range []string{"/", "/1/2/0.svg", "/-1/0/0.svg", "/99/0/0.svg", "/1/0/0.png"} {
		if status := get(path).Code; status != http.StatusNotFound {
			t.Errorf("%s: status %d", path, status)
		}
	}
}
