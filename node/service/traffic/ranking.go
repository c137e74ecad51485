// Package traffic ranks devices by their traffic. Package fleet supplies the counts, and the API, the web interface
// and the command line share the counters' names and the export.
package traffic

import (
	"cmp"
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/domain/traffic"
)

// Source ranks the devices of one tenant.
type Source interface {
	RankTraffic(context.Context, search.Search, Query) (Ranking, error)
}

// A Counter is a number by which devices can be ranked.
type Counter struct {
	Name, Title string
	IsBytes     bool
	Of          func(*platform.Traffic) int64
}

// Counters lists all counters. The first is the default.
var Counters = []Counter{
	{"bytes", "Bytes", true, func(t *platform.Traffic) int64 { return t.BytesFromDevice + t.BytesToDevice }},
	{"bytesFromDevice", "Bytes from the device", true, func(t *platform.Traffic) int64 { return t.BytesFromDevice }},
	{"bytesToDevice", "Bytes to the device", true, func(t *platform.Traffic) int64 { return t.BytesToDevice }},
	{"datagrams", "Datagrams", false, func(t *platform.Traffic) int64 { return t.DatagramsFromDevice + t.DatagramsToDevice }},
	{"datagramsFromDevice", "Datagrams from the device", false, func(t *platform.Traffic) int64 { return t.DatagramsFromDevice }},
	{"datagramsToDevice", "Datagrams to the device", false, func(t *platform.Traffic) int64 { return t.DatagramsToDevice }},
	{"handshakes", "Handshakes", false, func(t *platform.Traffic) int64 { return t.Handshakes }},
	{"registers", "Registers", false, func(t *platform.Traffic) int64 { return t.Registers }},
	{"retransmissions", "Retransmissions", false, func(t *platform.Traffic) int64 { return t.Retransmissions }},
}

// ByID is the order in which all devices can be read page by page, because it does not change meanwhile.
const ByID = "id"

// CounterNames returns the names of Counters.
func CounterNames() (names []string) {
	for _, c := range Counters {
		names = append(names, c.Name)
	}
	return names
}

// MaxLimit is the largest Query.Limit.
const MaxLimit = 2000

// Query selects the order and the size of a ranking.
type Query struct {
	By          string        `json:"by"` // the name of a Counter, or ByID
	Limit       int           `json:"limit"`
	After       ids.Object    `json:"after,omitempty"` // only devices with a greater ID are ranked
	IsLastMonth bool          `json:"-"`
	Month       traffic.Month `json:"month"` // the node that has received the request sets it for all others
}

// Ranking is the response of the API.
type Ranking struct {
	Month   string   `json:"month"`
	Count   int64    `json:"count"`
	Devices []Device `json:"devices"`
}

// Device is one entry of a Ranking.
type Device struct {
	ID       string           `json:"id"`
	Name     string           `json:"name"`
	Endpoint string           `json:"endpoint"`
	Traffic  platform.Traffic `json:"traffic"`
}

// Candidate is a device that may enter the ranking. Nodes exchange it as JSON.
type Candidate struct {
	ID       ids.Object     `json:"id"`
	Score    int64          `json:"score"`
	Counts   traffic.Counts `json:"counts"`
	Name     string         `json:"name"`
	Endpoint string         `json:"endpoint"`
}

// Scorer returns the function that gives a device its Candidate.Score.
func (q *Query) Scorer() func(traffic.Counts) int64 {
	i := slices.Index(CounterNames(), q.By)
	if i < 0 {
		return func(traffic.Counts) int64 { return 0 }
	}
	scratch := new(platform.Traffic)
	return func(c traffic.Counts) int64 {
		*scratch = convert(c)
		return Counters[i].Of(scratch)
	}
}

// Best sorts the candidates, and returns those that make the ranking.
func (q *Query) Best(list []Candidate) []Candidate {
	slices.SortFunc(list, compare)
	return list[:min(len(list), q.Limit)]
}

// Add inserts a candidate into a sorted ranking, unless that is full of better ones.
func (q *Query) Add(ranking []Candidate, c Candidate) []Candidate {
	if len(ranking) == q.Limit && (q.Limit == 0 || compare(c, ranking[q.Limit-1]) > 0) {
		return ranking
	}
	place, _ := slices.BinarySearchFunc(ranking, c, compare)
	ranking = slices.Insert(ranking, place, c)
	return ranking[:min(len(ranking), q.Limit)]
}

// compare orders the better candidate first.
func compare(a, b Candidate) int {
	return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.ID, b.ID))
}

// Describe returns the counts of a month as the API shows them.
func Describe(c traffic.Counts, m traffic.Month) platform.Traffic {
	t := convert(c)
	t.Month = m.String()
	return t
}

func convert(c traffic.Counts) platform.Traffic {
	return platform.Traffic{
		BytesFromDevice: int64(c[traffic.BytesFromDevice]), BytesToDevice: int64(c[traffic.BytesToDevice]),
		DatagramsFromDevice: int64(c[traffic.DatagramsFromDevice]), DatagramsToDevice: int64(c[traffic.DatagramsToDevice]),
		Handshakes: int64(c[traffic.Handshakes]), Registers: int64(c[traffic.Registers]),
		Retransmissions: int64(c[traffic.Retransmissions]),
	}
}
