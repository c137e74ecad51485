package telemetry

import (
	"context"
	"encoding/binary"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Only nodes of release 0.7.0 call readBlock. They merge one stream of blocks from each shard.
var _ = owner.New("readBlock", owner.Again, (*Service).readBlock)

// blockArgs are the arguments of a call that asks one shard for the next block of an export. Of findArgs, the filter
// and the position apply.
type blockArgs struct {
	findArgs
	Bytes int   `json:"bytes"`          // the approximate size of the block, which has at least one measurement if any match
	Span  int64 `json:"span,omitempty"` // the estimated number of milliseconds that fill a block, or 0 if that is unknown
}

// block is a shard's next measurements of an export, in list order (docs/formats/calls.md).
type block struct {
	Shapes    [][]byte     `json:"shapes,omitempty"`
	Devices   []ids.Object `json:"devices,omitempty"`
	Names     []string     `json:"names,omitempty"`     // of Devices
	Endpoints []string     `json:"endpoints,omitempty"` // the endpoint names of Devices
	// Rows has for each measurement the difference from the previous time, the index of the device, the sequence
	// number, the index of the shape, and the row with its length.
	Rows []byte     `json:"rows,omitempty"`
	Rest *blockArgs `json:"rest,omitempty"` // the arguments for the next block; nil after the last one
}

var errBlockFull = errors.New("the block is full")

// readBlock returns the beginning of an export of one shard.
func (s *Service) readBlock(ctx context.Context, _ owner.Here, a *blockArgs) (block, error) {
	most := s.exportLimits.run
	budget := min(max(a.Bytes, 1), most)
	x := export{service: s, args: runArgs{findArgs: a.findArgs}, shards: []ids.Shard{a.In}, span: a.Span, shardBytes: 3 * int64(most)}
	if a.Span <= 0 {
		x.span = series.MaxTime + 1
	}
	after, isResumed := series.ParseID(a.After)
	if isResumed && a.Revert {
		x.args.To = min(a.To, after.Time+1)
	} else if isResumed {
		x.args.From = max(a.From, after.Time)
	}
	b := blockBuilder{devices: map[ids.Object]int{}, shapes: map[*series.Shape]int{}}
	err := x.each(ctx, func(m *api.StoredMeasurement) error {
		if len(b.Rows) >= budget || b.textBytes >= most {
			return errBlockFull
		}
		if !isResumed || compareKeys(m.Key, after, a.Revert) > 0 {
			b.add(m)
		}
		return nil
	})
	if !errors.Is(err, errBlockFull) {
		return b.block, err
	}
	b.Rest = &blockArgs{a.findArgs, a.Bytes, x.span}
	b.Rest.After = b.last.ID()
	return b.block, nil
}

type blockBuilder struct {
	block
	devices   map[ids.Object]int    // their indexes
	shapes    map[*series.Shape]int // likewise
	textBytes int
	last      series.Key
	row       []byte
}

func (b *blockBuilder) add(m *api.StoredMeasurement) {
	device, isKnown := b.devices[m.Device]
	if !isKnown {
		device = len(b.Devices)
		b.devices[m.Device] = device
		b.Devices = append(b.Devices, m.Device)
		b.Names = append(b.Names, m.SourceName)
		b.Endpoints = append(b.Endpoints, m.Endpoint)
		b.textBytes += len(m.SourceName) + len(m.Endpoint)
	}
	shape, isKnown := b.shapes[m.Shape]
	if !isKnown {
		shape = len(b.Shapes)
		b.shapes[m.Shape] = shape
		b.Shapes = append(b.Shapes, m.Shape.Append(nil))
		b.textBytes += len(b.Shapes[shape])
	}
	b.row = m.Row.Append(b.row[:0])
	b.Rows = binary.AppendVarint(b.Rows, m.Time-b.last.Time)
	for _, number := range [...]int{device, int(m.N), shape, len(b.row)} {
		b.Rows = binary.AppendUvarint(b.Rows, uint64(number))
	}
	b.Rows = append(b.Rows, b.row...)
	b.last = m.Key
}
