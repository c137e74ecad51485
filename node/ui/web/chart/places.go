package chart

import (
	"math"
	"strconv"
)

// Place is a point on Earth, in degrees.
type Place struct{ Lat, Lng float64 }

// Map draws a track through some places, north up, in a box of MapWidth by MapHeight. It needs no
// map service: a scale bar and a grid show the distances.
type Map struct {
	Way     string // through all places, the oldest first
	Dots    string // a dot for each place but the last
	X, Y    float64
	Radius  float64 // accuracy of the last place, or 0 if unknown
	Bar     float64 // length of the bar
	BarText string
	Grid    string
}

// MapWidth and MapHeight are the size of a Map.
const (
	MapWidth  = 1000
	MapHeight = 560
	// mapMargin is the empty margin around the track.
	mapMargin = 60
	// minMapMetres is the smallest width that a map shows, because positions are not more accurate.
	minMapMetres = 200
	// degree is the length of one degree of latitude, in metres.
	degree = 111_195
)

// MapOf draws places, which are given oldest first. The accuracy is that of the last place in
// metres, or 0 if unknown. Without any place, ok is false.
func MapOf(places []Place, accuracy float64) (m Map, ok bool) {
	if len(places) == 0 {
		return m, false
	}
	last := places[len(places)-1]
	longitudeFactor := math.Cos(last.Lat * math.Pi / 180) // how much shorter a degree of longitude is
	xs := make([]float64, len(places))
	ys := make([]float64, len(places))
	left := -accuracy
	right := accuracy
	low := -accuracy
	high := accuracy
	for i, p := range places { // metres from the last one
		xs[i] = math.Remainder(p.Lng-last.Lng, 360) * degree * longitudeFactor
		ys[i] = (p.Lat - last.Lat) * degree
		left = min(left, xs[i])
		right = max(right, xs[i])
		low = min(low, ys[i])
		high = max(high, ys[i])
	}
	widthMetres := max(right-left, minMapMetres)
	heightMetres := max(high-low, minMapMetres*MapHeight/MapWidth)
	scale := min((MapWidth-2*mapMargin)/widthMetres, (MapHeight-2*mapMargin)/heightMetres) // units of the drawing per metre
	x := func(metres float64) float64 { return MapWidth/2 + (metres-(left+right)/2)*scale }
	y := func(metres float64) float64 { return MapHeight/2 - (metres-(low+high)/2)*scale }
	var way, dots []byte
	for i := range places {
		way = appendXY(way, pathCommand(i), x(xs[i]), y(ys[i]))
		if i < len(places)-1 {
			dots = append(appendXY(dots, 'M', x(xs[i]), y(ys[i])), "h0"...)
		}
	}
	m = Map{Way: string(way), Dots: string(dots), X: math.Round(x(0)), Y: math.Round(y(0)), Radius: math.Round(accuracy * scale)}
	metres := roundDownToStep(MapWidth / 5 / scale)
	m.Bar = math.Round(metres * scale)
	m.BarText = Metres(metres)
	m.Grid = grid(m.X, m.Y, metres*scale)
	return m, true
}

// roundDownToStep returns the largest of 1, 2, 5, 10, 20, … that is not above v.
func roundDownToStep(v float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(v)))
	for _, digit := range []float64{5, 2} {
		if digit*unit <= v {
			return digit * unit
		}
	}
	return unit
}

// grid returns the SVG path of a square grid through x, y.
func grid(x, y, step float64) string {
	var b []byte
	for at := math.Mod(x, step); at < MapWidth; at += step {
		b = append(appendNumber(append(b, 'M'), at), " 0V560"...)
	}
	for at := math.Mod(y, step); at < MapHeight; at += step {
		b = append(appendNumber(append(b, "M0 "...), at), "H1000"...)
	}
	return string(b)
}

// Metres formats a length in m or km.
func Metres(v float64) string {
	if v >= 1000 {
		return strconv.FormatFloat(math.Round(v/100)/10, 'f', -1, 64) + " km"
	}
	return strconv.FormatFloat(math.Round(v), 'f', -1, 64) + " m"
}
