package alarmrule

import "math"

// Point is a geographic position in WGS 84 degrees.
type Point struct {
	Lat float64 `json:"lat"`
	Lng float64 `json:"lng"`
}

// Area is a geofence: either a circle, or a polygon whose edges are straight lines in latitude and
// longitude.
type Area struct {
	*Point          // the centre of the circle; nil for a polygon
	Radius  float64 `json:"radius,omitzero"` // in metres
	Polygon []Point `json:"polygon,omitempty"`
}

const (
	earthRadius = 6_371_008.8 // the mean radius, in metres
	radian      = math.Pi / 180
)

// Distance returns the distance from p to the boundary of the area in metres, rounded to a tenth. The
// result is positive outside the area and negative inside.
func (a *Area) Distance(p Point) float64 {
	var metres float64
	if a.Point != nil {
		metres = a.metresTo(p) - a.Radius
	} else {
		metres = a.polygonDistance(p)
	}
	return math.Round(metres*10)/10 + 0 // adding 0 turns -0 into 0
}

// metresTo returns the great-circle distance from p to q in metres, using the haversine formula.
func (p Point) metresTo(q Point) float64 {
	north := math.Sin((q.Lat - p.Lat) * radian / 2)
	east := math.Sin((q.Lng - p.Lng) * radian / 2)
	return 2 * earthRadius * math.Asin(min(1, math.Sqrt(north*north+math.Cos(p.Lat*radian)*math.Cos(q.Lat*radian)*east*east)))
}

// unwrap returns p with its longitude shifted to within 180° of the polygon's first corner, so that
// polygons that cross the date line are handled correctly.
func (a *Area) unwrap(p Point) Point {
	return Point{p.Lat, a.Polygon[0].Lng + math.Remainder(p.Lng-a.Polygon[0].Lng, 360)}
}

// polygonDistance returns the distance in metres from p to the nearest edge of the polygon. The result
// is negative if p is inside, which is the case if an odd number of edges lie east of p.
func (a *Area) polygonDistance(p Point) float64 {
	p = a.unwrap(p)
	nearest := math.Inf(1)
	sign := 1.0
	squeeze := math.Pow(math.Cos(p.Lat*radian), 2)
	for i := range a.Polygon {
		from := a.unwrap(a.Polygon[i])
		to := a.unwrap(a.Polygon[(i+1)%len(a.Polygon)])
		north := to.Lat - from.Lat
		east := to.Lng - from.Lng
		along := 0.0
		if length := north*north + east*east*squeeze; length > 0 {
			along = min(max(((p.Lat-from.Lat)*north+(p.Lng-from.Lng)*east*squeeze)/length, 0), 1)
		}
		nearest = min(nearest, p.metresTo(Point{from.Lat + along*north, from.Lng + along*east}))
		if (from.Lat > p.Lat) != (to.Lat > p.Lat) && p.Lng < from.Lng+east*(p.Lat-from.Lat)/north {
			sign = -sign
		}
	}
	return sign * nearest
}

// hasCrossingEdges reports whether any two edges of the polygon intersect, which happens when its
// corners are listed in the wrong order. Half of the intended area would then count as outside.
func (a *Area) hasCrossingEdges() bool {
	corner := func(i int) Point { return a.unwrap(a.Polygon[i%len(a.Polygon)]) }
	side := func(edge, i int) float64 {
		from := corner(edge)
		to := corner(edge + 1)
		p := corner(i)
		return float64((to.Lng-from.Lng)*(p.Lat-from.Lat)) - float64((to.Lat-from.Lat)*(p.Lng-from.Lng)) // the conversions prevent fused multiply-add, so an endpoint of the edge gives exactly 0
	}
	for i := range a.Polygon {
		for k := range i {
			if side(i, k)*side(i, k+1) < 0 && side(k, i)*side(k, i+1) < 0 {
				return true
			}
		}
	}
	return false
}
