package fleet

import (
	"context"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/roster"
)

func (v view) checkValueWords(s *words.Search) error {
	return backend.CheckValueWords(s, v.env.FormatLevel(), v.env.ModelOf(v.whose.tenant))
}

// columnResource says how the values at a path count in orders and in words. Plain text is stored as a
// text while no definition gives its type. All nodes must agree on the order.
func (v view) columnResource(path lwm2m.Path) roster.Resource {
	isText := v.env.ModelOf(v.whose.tenant).Types(nil).KindOf(path) == lwm2m.KindString
	return roster.Resource{Path: path, Numbers: !isText && v.env.FormatLevel() >= format.Fourth}
}

// wordResources are the resources whose last values the words of a search look at.
type wordResources []roster.Resource

func (v view) resourcesOfWords(s *words.Search) (list wordResources, err error) {
	for _, path := range s.Resources() {
		list = append(list, v.columnResource(path))
	}
	return list, v.checkValueWords(s)
}

// openCursors returns a cursor on the column of each resource. ctx bounds the wait: roster.ErrCounting.
func (list wordResources) openCursors(ctx context.Context, r *roster.Roster, shard ids.Shard) (cursors []roster.ValueCursor, err error) {
	cursors = make([]roster.ValueCursor, len(list))
	for i := 0; i < len(list) && err == nil; i++ {
		cursors[i].Column, err = r.Values(ctx, shard, list[i])
	}
	return cursors, err
}

// setFromColumns sets d.Values from the result of openCursors.
func (list wordResources) setFromColumns(cursors []roster.ValueCursor, id ids.Object, d *words.Device) {
	d.Values = d.Values[:0]
	for i := range list {
		d.Values = append(d.Values, lwm2m.Node{Path: list[i].Path, Value: cursors[i].Key(id).Value()})
	}
}

// setFromRecords sets d.Values as columns would that are never out of date.
func (list wordResources) setFromRecords(v view, id ids.Endpoint, d *words.Device) error {
	d.Values = d.Values[:0]
	for _, r := range list {
		key, err := r.ReadKey(v.env.State, v.env.Shards.Of(id), id)
		if err != nil {
			return err
		}
		d.Values = append(d.Values, lwm2m.Node{Path: r.Path, Value: key.Value()})
	}
	return nil
}
