package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/node/client"
)

// printWithAttributes prints a table of alarms with a further column for the attributes of their devices.
func (a *alarmsCommand) printWithAttributes(table dataList[platform.AlarmJSON], query url.Values) error {
	if a.json {
		return wrong("--with-attributes cannot be combined with --json")
	}
	var failure error
	column := slices.Index(table.header, "DEVICE") + 1
	rowsOf := table.rows
	known := map[string]string{}
	table.header = slices.Insert(table.header, column, "ATTRIBUTES")
	table.rows = func(r *platform.AlarmJSON) [][]string {
		if known[r.Source.ID] == "" && failure == nil {
			known[r.Source.ID], failure = a.describeAttributes(r.Source.ID)
		}
		return [][]string{slices.Insert(rowsOf(r)[0], column, cmp.Or(known[r.Source.ID], "?"))}
	}
	err := table.print(&a.dataFilter, query)
	return cmp.Or(err, failure)
}

// describeAttributes returns the attributes of a device as one cell of a table.
func (a *alarmsCommand) describeAttributes(id string) (string, error) {
	device, err := a.api.client().Device(context.Background(), id)
	if client.StatusCode(err) == http.StatusNotFound {
		return orNone(""), nil
	} else if err != nil {
		return "", fmt.Errorf("cannot read the attributes of the devices: %w", a.api.explain(err))
	}
	var pairs []string
	for name, value := range attributes.Read(device.Members[attributes.Fragment]).All() {
		pairs = append(pairs, name+": "+value)
	}
	return orNone(strings.Join(pairs, "; ")), nil
}
