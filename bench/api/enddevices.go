package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/platform"
)

// EachEndDevice calls take with the endpoint name and the mapped temperatures of each device behind a gateway,
// one call at a time. It asks for each device apart: a page of all measurements costs the server a look at every series.
func EachEndDevice(ctx context.Context, base string, take func(endpoint string, temperatures []float64)) error {
	type measurement struct {
		Temperature struct{ T struct{ Value float64 } } `json:"c8y_Temperature"`
	}
	var taking sync.Mutex
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(workers)
	query := base + platform.ObjectsPath + "?fragmentType=dormouse_EndDevice&withChildren=false"
	err := eachItem(ctx, query, platform.ManagedObjects, func(d struct{ ID, Lwm2mEndpoint string }) {
		reading.Go(func() error {
			var values []float64
			query := base + platform.MeasurementsPath + "?type=c8y_Temperature&dateFrom=1970-01-01&source=" + d.ID
			err := eachItem(ctx, query, "measurements", func(m measurement) { values = append(values, m.Temperature.T.Value) })
			taking.Lock()
			defer taking.Unlock()
			take(d.Lwm2mEndpoint, values)
			return err
		})
	})
	return cmp.Or(reading.Wait(), err)
}

// eachItem reads all pages of a list.
func eachItem[T any](ctx context.Context, query, list string, take func(T)) error {
	for next := fmt.Sprint(query, "&pageSize=", page); ; {
		body, err := callWithin(ctx, countPatience, http.MethodGet, next, "application/json", nil)
		if err != nil {
			return err
		}
		var members map[string]json.RawMessage
		var items []T
		if json.Unmarshal(body, &members) != nil || json.Unmarshal(members[list], &items) != nil {
			return fmt.Errorf("api: the response from %s does not contain the list %s: %.200s", next, list, body)
		}
		for _, item := range items {
			take(item)
		}
		if len(items) < page || json.Unmarshal(members["next"], &next) != nil {
			return nil
		}
	}
}
