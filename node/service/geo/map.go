package geo

import (
	"context"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// MapPath is the API path that returns a Map of devices.
const MapPath = platform.DevicesPath + "/map"

// Source computes device maps for one tenant. If the page size is 0, the map contains only clusters and
// no list of devices.
type Source interface {
	Map(ctx context.Context, s search.Search, v View, p api.Page) (Map, error)
}

// Map is the API response that shows the devices matching a search as clusters on a map. Each device is
// counted in exactly one of the fields Count, Outside and WithoutPosition.
type Map struct {
	Zoom            int               `json:"zoom"`
	Count           int64             `json:"count"`
	Outside         int64             `json:"outside"`
	WithoutPosition int64             `json:"withoutPosition"`
	States          map[string]int64  `json:"states"`
	Alarms          map[string]int64  `json:"alarms,omitempty"`
	Bounds          *Bounds           `json:"bbox,omitempty"`
	Clusters        []Cluster         `json:"clusters"`
	Devices         []api.FoundDevice `json:"devices,omitempty"`
	Cursor          string            `json:"cursor,omitempty"`
	AsOf            time.Time         `json:"asOf,omitzero"`
	api.Gaps
}

// Cluster is one marker on a map. It represents a single device, or several devices that are close
// together.
type Cluster struct {
	api.Position
	Count  int64            `json:"count"`
	States map[string]int64 `json:"states"`
	Alarms map[string]int64 `json:"alarms,omitempty"` // devices by their highest open severity
	Bounds Bounds           `json:"bbox"`
	ID     string           `json:"id,omitempty"` // ID and Name are set if Count is 1
	Name   string           `json:"name,omitempty"`
}

// ForAPI returns the position in degrees, as the API shows it. It returns nil for the zero Point, which
// means that the position is unknown.
func (p Point) ForAPI() *api.Position {
	if !p.Known() {
		return nil
	}
	lat, lng := p.Degrees()
	return &api.Position{Lat: lat, Lng: lng}
}

func newCluster(c *Cell, centre Point) Cluster {
	cluster := Cluster{Count: c.Count, Alarms: bySeverity(c.Alarms), States: map[string]int64{}, Bounds: c.Box.Degrees()}
	cluster.Lat, cluster.Lng = centre.Degrees()
	for i, n := range c.States {
		if n > 0 {
			cluster.States[string(checkin.States[i])] = n
		}
	}
	if c.Count == 1 {
		cluster.ID = c.ID.String()
		cluster.Name = c.Name
	}
	return cluster
}

// bySeverity returns the non-zero alarm counts, keyed by severity name. It returns nil if all counts
// are zero.
func bySeverity(counts [4]int64) (named map[string]int64) {
	for i, n := range counts {
		if n == 0 {
			continue
		}
		if named == nil {
			named = map[string]int64{}
		}
		named[search.Severities[i]] = n
	}
	return named
}

// Map converts the grid to the API's counts and clusters. v must be the view for which the grid was
// built.
func (g *Grid) Map(v View) Map {
	m := Map{Zoom: v.Zoom, Outside: g.Outside, WithoutPosition: g.WithoutPosition, States: map[string]int64{}, Clusters: g.clusters(v)}
	for _, c := range m.Clusters {
		m.Count += c.Count
		for state, n := range c.States {
			m.States[state] += n
		}
	}
	var all Cell
	for _, c := range g.Cells {
		all.add(c)
	}
	m.Alarms = bySeverity(all.Alarms)
	if m.Count > 0 {
		m.Bounds = new(g.bounds().Degrees())
	}
	return m
}
