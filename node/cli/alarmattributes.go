package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/filter"
	"dormouse/internal/util/parallel"
)

// attributeRequests is the number of concurrent requests for attributes. The node answers one while the command decodes another.
const attributeRequests = 4

// attributedObject is the ID and the attributes of a managed object.
type attributedObject struct {
	id         string
	attributes json.RawMessage
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *attributedObject) UnmarshalJSON(text []byte) error {
	fields := map[string]any{"id": &o.id, attributes.Fragment: &o.attributes}
	decodeMembers(text, func(name []byte) any { return fields[string(name)] })
	return nil
}

// printWithAttributes prints a table of alarms with a further column for the attributes of their devices.
func (a *alarmsCommand) printWithAttributes(table dataList[listedAlarm], query url.Values) error {
	if a.json {
		return wrong("--with-attributes cannot be combined with --json")
	}
	var failure error
	column := slices.Index(table.header, "DEVICE") + 1
	rowsOf := table.rows
	var cells map[string]string
	table.header = slices.Insert(table.header, column, "ATTRIBUTES")
	table.prepare = func(alarms []withJSON[listedAlarm]) {
		cells = nil
		if failure == nil && len(alarms) > 0 {
			cells, failure = a.describeAttributes(alarms)
		}
	}
	table.rows = func(r *listedAlarm) [][]string {
		return [][]string{slices.Insert(rowsOf(r)[0], column, cmp.Or(cells[r.Source.ID], "?"))}
	}
	err := table.print(&a.dataFilter, query)
	return cmp.Or(err, failure)
}

// describeAttributes returns the attributes of the alarms' sources by their IDs, each as one cell of a table.
func (a *alarmsCommand) describeAttributes(alarms []withJSON[listedAlarm]) (map[string]string, error) {
	cells := map[string]string{}
	for i := range alarms {
		cells[alarms[i].value.Source.ID] = orNone("") // the source may have been deleted
	}
	var mu sync.Mutex // guards cells
	describe := func(query url.Values) error {
		sources, err := listAll[attributedObject](a.api, platform.ObjectsPath, query, platform.ManagedObjects)
		mu.Lock()
		defer mu.Unlock()
		for _, source := range sources {
			var pairs []string
			for name, value := range attributes.Read(source.attributes).All() {
				pairs = append(pairs, name+": "+value)
			}
			cells[source.id] = orNone(strings.Join(pairs, "; "))
		}
		return err
	}
	lists := slices.Collect(slices.Chunk(slices.Sorted(maps.Keys(cells)), filter.MaxIDs))
	err := parallel.UntilError(context.Background(), attributeRequests, lists, func(_ context.Context, sources []string) error {
		query := url.Values{"ids": {strings.Join(sources, ",")}, "withChildren": {"false"}}
		err := describe(query)
		if statusOf(err) == http.StatusUnprocessableEntity { // the objects are too large for one page
			query.Set("pageSize", "1")
			err = describe(query)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the attributes of the devices: %w", err)
	}
	return cells, nil
}
