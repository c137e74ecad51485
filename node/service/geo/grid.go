package geo

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/domain/checkin"
)

const (
	// MaxZoom is the highest zoom level. As on web maps, the world is 256 × 2^z pixels wide at zoom
	// level z.
	MaxZoom = 19
	// MaxClusters is the maximum number of device clusters on one map.
	MaxClusters = 2000

	// cellPixels is the width and height of a Grid cell, in pixels.
	cellPixels = 80
	// minDistance is the minimum distance between two clusters in pixels, so that their markers do not
	// overlap. It must not exceed cellPixels.
	minDistance = 60
	// fitPixels is the map size in pixels that is assumed if a request specifies no zoom level.
	fitPixels = 800
)

// View is the area of the world that a map shows, and the zoom level at which it is shown.
type View struct {
	Box  Box `json:"box"`
	Zoom int `json:"zoom"`
}

// NewView returns the map view of a geographic box at the given zoom level. It lowers the zoom level as
// needed, so that the box covers at most MaxClusters grid cells. If zoom is negative, NewView starts from the
// highest level at which the box fits a small screen.
func NewView(box Box, zoom int) View {
	v := View{box, zoom}
	if zoom < 0 {
		for v.Zoom = MaxZoom; v.Zoom > 0 && max(v.size()) > fitPixels; {
			v.Zoom--
		}
	}
	for v.Zoom > 0 && v.maxCells() > MaxClusters {
		v.Zoom--
	}
	return v
}

// size returns the width and the height of the box in pixels.
func (v View) size() (width, height float64) {
	left, top := v.project(Point{v.Box.North, v.Box.West})
	right, bottom := v.project(Point{v.Box.South, v.Box.East})
	if v.Box.West > v.Box.East {
		right += v.worldPixels()
	}
	return right - left, bottom - top
}

// maxCells returns an upper limit on the number of grid cells that the view's box overlaps. It allows
// for partial cells at the box's edges and on both sides of the antimeridian.
func (v View) maxCells() float64 {
	width, height := v.size()
	return (width/cellPixels + 4) * (height/cellPixels + 2)
}

func (v View) worldPixels() float64 { return float64(int64(256) << v.Zoom) }

// maxSine is the sine of latitude 85.05°, where the square map of the Web Mercator projection ends.
// Positions closer to a pole are drawn on the map's edge.
const maxSine = 0.99627207622075

// project returns the pixel coordinates of a point in the Web Mercator projection, at the view's zoom
// level.
func (v View) project(p Point) (x, y float64) {
	lat, lng := p.Degrees()
	sine := min(max(math.Sin(lat*math.Pi/180), -maxSine), maxSine)
	world := v.worldPixels()
	return (lng + 180) / 360 * world, (0.5 - math.Log((1+sine)/(1-sine))/(4*math.Pi)) * world
}

// Grid counts the devices in a map view by square cells. Nodes exchange grids as JSON
// (docs/formats/calls.md).
type Grid struct {
	Cells           map[uint64]*Cell `json:"cells,omitempty"` // keyed by cellKey
	WithoutPosition int64            `json:"withoutPosition,omitempty"`
	Outside         int64            `json:"outside,omitempty"` // devices with a position outside the box
}

// Cell aggregates the positions, check-in states and alarms of the devices in one cell of a Grid.
type Cell struct {
	Count  int64      `json:"count"`
	States [9]int64   `json:"states"`          // in the order of checkin.States
	Alarms [4]int64   `json:"alarms,omitzero"` // devices by their highest open severity, from critical to warning
	SumLat int64      `json:"sumLat"`
	SumLng int64      `json:"sumLng"`
	Box    Box        `json:"box"`
	ID     ids.Object `json:"id"` // ID and Name belong to one of the cell's devices
	Name   string     `json:"name"`
}

// Device provides the properties of a device that a Grid aggregates. searchindex.Entry implements it.
type Device interface {
	ID() ids.Object
	Name() string
	Position() Point
	State() checkin.State
	WorstAlarm() series.Severity // 0 if the device has no open alarm
}

func cellKey(column, row int) uint64 { return uint64(uint32(row))<<32 | uint64(uint32(column)) }

// NewGrid returns an empty Grid.
func NewGrid() *Grid { return &Grid{Cells: map[uint64]*Cell{}} }

// Add counts a device in the grid, and reports whether its position lies within the view. A device outside
// the view is counted in g.Outside, and a device without a position in g.WithoutPosition.
func (g *Grid) Add(v *View, d Device) bool {
	p := d.Position()
	switch {
	case !p.Known():
		g.WithoutPosition++
		return false
	case !v.Box.Contains(p):
		g.Outside++
		return false
	}
	x, y := v.project(p)
	key := cellKey(int(x/cellPixels), int(y/cellPixels))
	spot := Box{p.Lng, p.Lat, p.Lng, p.Lat}
	c := g.Cells[key]
	if c == nil {
		c = &Cell{Box: spot, ID: d.ID(), Name: d.Name()}
		g.Cells[key] = c
	}
	c.Count++
	c.States[slices.Index(checkin.States, d.State())]++
	if worst := d.WorstAlarm(); worst != 0 {
		c.Alarms[worst-series.Critical]++
	}
	c.SumLat += int64(p.Lat)
	c.SumLng += int64(p.Lng)
	c.Box = c.Box.union(spot)
	return true
}

// Merge adds another node's grid for the same view to g. It takes ownership of the other grid's cells,
// so other must not be used afterwards.
func (g *Grid) Merge(other *Grid) {
	g.WithoutPosition += other.WithoutPosition
	g.Outside += other.Outside
	for key, c := range other.Cells {
		if own := g.Cells[key]; own != nil {
			own.add(c)
		} else {
			g.Cells[key] = c
		}
	}
}

func (c *Cell) add(other *Cell) {
	c.Count += other.Count
	for i, n := range other.States {
		c.States[i] += n
	}
	for i, n := range other.Alarms {
		c.Alarms[i] += n
	}
	c.SumLat += other.SumLat
	c.SumLng += other.SumLng
	c.Box = c.Box.union(other.Box)
}

// centre returns the mean position of the cell's devices.
func (c *Cell) centre() Point { return Point{int32(c.SumLat / c.Count), int32(c.SumLng / c.Count)} }

// clusters converts the grid's cells to map markers, largest first. Each cell absorbs the smaller
// neighbouring cells whose centres are closer than minDistance, and keeps its own centre.
func (g *Grid) clusters(v View) []Cluster {
	keys := slices.SortedFunc(maps.Keys(g.Cells), func(a, b uint64) int {
		return cmp.Or(cmp.Compare(g.Cells[b].Count, g.Cells[a].Count), cmp.Compare(a, b))
	})
	list := []Cluster{}
	used := map[uint64]bool{}
	for _, key := range keys {
		if used[key] {
			continue
		}
		used[key] = true
		sum := *g.Cells[key]
		centre := sum.centre()
		x, y := v.project(centre)
		west, east := int64(sum.Box.West), int64(sum.Box.East) // these may extend beyond the antimeridian
		for _, neighbour := range v.neighbours(key) {
			c := g.Cells[neighbour]
			if c == nil || used[neighbour] {
				continue
			}
			nx, ny := v.project(c.centre())
			turns := math.Round((x - nx) / v.worldPixels())
			if math.Hypot(nx+turns*v.worldPixels()-x, ny-y) < minDistance {
				used[neighbour] = true
				sum.add(c)
				shift := int64(turns) * 2 * halfTurn
				west = min(west, int64(c.Box.West)+shift)
				east = max(east, int64(c.Box.East)+shift)
			}
		}
		sum.Box.West, sum.Box.East = wrapLongitudes(west, east)
		list = append(list, newCluster(&sum, centre))
	}
	slices.SortStableFunc(list, func(a, b Cluster) int { return cmp.Compare(b.Count, a.Count) })
	return list
}

// neighbours returns the keys of the grid cells that may be close to the given cell. These are the
// surrounding cells and, because the map wraps at the antimeridian, the cells at the map's left and right
// edges in the same three rows. At the right edge it takes two columns, because the last column may be
// narrower than minDistance.
func (v View) neighbours(key uint64) (keys []uint64) {
	column := int(uint32(key))
	row := int(key >> 32)
	last := int(v.worldPixels() / cellPixels)
	for _, c := range []int{column - 1, column, column + 1, 0, last - 1, last} {
		keys = append(keys, cellKey(c, row-1), cellKey(c, row), cellKey(c, row+1))
	}
	return keys
}

// wrapLongitudes converts a longitude range that may extend beyond the antimeridian to the west and
// east edges of a Box.
func wrapLongitudes(west, east int64) (int32, int32) {
	switch {
	case east-west >= 2*halfTurn:
		return World.West, World.East
	case west < -halfTurn:
		west += 2 * halfTurn
	case east > halfTurn:
		east -= 2 * halfTurn
	}
	return int32(west), int32(east)
}

// bounds returns the narrowest box that contains all devices in the grid. It omits the widest range of
// longitudes that has no device, so the box may cross the antimeridian. The grid must not be empty.
func (g *Grid) bounds() Box {
	var boxes []Box
	for _, c := range g.Cells {
		boxes = append(boxes, c.Box)
	}
	slices.SortFunc(boxes, func(a, b Box) int { return cmp.Compare(a.West, b.West) })
	all := boxes[0]
	for _, b := range boxes {
		all = all.union(b)
	}
	widestGap := 2*halfTurn - (int64(all.East) - int64(all.West))
	reached := boxes[0].East
	for _, b := range boxes[1:] {
		if gap := int64(b.West) - int64(reached); gap > widestGap {
			widestGap = gap
			all.West = b.West
			all.East = reached
		}
		reached = max(reached, b.East)
	}
	return all
}
