package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"dormouse/codec/platform"
)

// EndDevices returns the endpoint names of all devices behind gateways, by the IDs of their managed objects.
func EndDevices(ctx context.Context, base string) (map[string]string, error) {
	names := map[string]string{}
	query := base + platform.ObjectsPath + "?fragmentType=dormouse_EndDevice&withChildren=false"
	return names, eachItem(ctx, query, platform.ManagedObjects, func(m struct{ ID, Lwm2mEndpoint string }) { names[m.ID] = m.Lwm2mEndpoint })
}

// EachTemperature calls take with each mapped temperature, and the ID of its device.
func EachTemperature(ctx context.Context, base string, take func(source string, value float64)) error {
	type measurement struct {
		Source      struct{ ID string }
		Temperature struct{ T struct{ Value float64 } } `json:"c8y_Temperature"`
	}
	query := base + platform.MeasurementsPath + "?type=c8y_Temperature&dateFrom=1970-01-01"
	return eachItem(ctx, query, "measurements", func(m measurement) { take(m.Source.ID, m.Temperature.T.Value) })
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
			return fmt.Errorf("api: %s has no %s: %.200s", next, list, body)
		}
		for _, item := range items {
			take(item)
		}
		if len(items) == 0 || json.Unmarshal(members["next"], &next) != nil {
			return nil
		}
	}
}
