package fleet

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
)

func (v view) checkValueWords(s *search.Search) error {
	return api.CheckValueWords(s, v.env.ModelOf(v.whose.tenant))
}

// columnResource returns how a device search compares the values of the resource at path: numeric strings
// count as numbers, unless the resource is defined as a string. The reason is that a plain-text value of an
// undefined resource is stored as a string.
func (v view) columnResource(path lwm2m.Path) searchindex.Resource {
	isText := v.env.ModelOf(v.whose.tenant).Types(nil).KindOf(path) == lwm2m.KindString
	return searchindex.Resource{Path: path, Numbers: !isText}
}

// signalReading is the resource that the search key "signal" tests.
var signalReading = searchindex.Resource{Path: signalStrength, Reading: true}

// setValue gives a device its value of a resource that a search filters by.
func setValue(d *search.Device, r searchindex.Resource, key searchindex.SortKey) {
	if r == signalReading {
		d.Signal = key.Value()
	} else {
		d.Values = append(d.Values, lwm2m.Node{Path: r.Path, Value: key.Value()})
	}
}

// filterResources lists the resources whose last known values a search filters by.
type filterResources []searchindex.Resource

func (v view) resourcesOfWords(s *search.Search) (list filterResources, err error) {
	for _, path := range s.Resources() {
		list = append(list, v.columnResource(path))
	}
	if s.Needs().Has(search.Signal) {
		list = append(list, signalReading)
	}
	return list, v.checkValueWords(s)
}

// openCursors returns one cursor for each resource in the list. A cursor iterates over the in-memory column
// that holds the resource's last known value for each device in the shard. openCursors returns
// searchindex.ErrCounting if ctx ends before a column has been loaded.
func (list filterResources) openCursors(ctx context.Context, r *searchindex.Roster, shard ids.Shard) (cursors []searchindex.ValueCursor, err error) {
	cursors = make([]searchindex.ValueCursor, len(list))
	for i := range list {
		cursors[i].Column, err = r.Values(ctx, shard, list[i])
		if err != nil {
			return cursors, err
		}
	}
	return cursors, nil
}

// setFromColumns sets d.Values to the device's values of the listed resources, using the cursors that
// openCursors returned.
func (list filterResources) setFromColumns(cursors []searchindex.ValueCursor, id ids.Object, d *search.Device) {
	d.Values = d.Values[:0]
	for i := range list {
		setValue(d, list[i], cursors[i].Key(id))
	}
}

// setFromRecords sets d.Values like setFromColumns, but reads the device's current values from the
// store.
func (list filterResources) setFromRecords(v view, id ids.Endpoint, d *search.Device) error {
	d.Values = d.Values[:0]
	for _, r := range list {
		key, err := r.ReadKey(v.env.State, v.env.Shards.Of(id), id)
		if err != nil {
			return err
		}
		setValue(d, r, key)
	}
	return nil
}
