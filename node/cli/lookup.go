package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/client"
)

// target identifies the device that a command acts on.
type target struct {
	id       ids.Object
	endpoint string
}

// findDevice returns the device that a command-line argument names. It tries text as an endpoint name and
// then as a managed object ID, which is the order that the server uses. Finally, it tries text as the Device
// ID of an end device behind a gateway.
func (inv *invocation) findDevice(text string) (target, error) {
	body, err := inv.api.do(http.MethodGet, platform.ExternalIDAddress(platform.Serial, text), nil)
	if err == nil {
		var e platform.ExternalIDJSON
		err = json.Unmarshal(body, &e)
		id, badID := ids.ParseObject(e.Object.ID)
		err = cmp.Or(err, badID)
		if err != nil {
			return target{}, fmt.Errorf("cannot read the server's response: %w", err)
		}
		return target{id, text}, nil
	}
	if statusOf(err) != http.StatusNotFound {
		return target{}, err
	}
	if id, err := ids.ParseObject(text); err == nil {
		d, err := inv.fetchObject(id)
		switch {
		case err == nil && d.Endpoint == "":
			return target{}, fmt.Errorf("%s is the ID of the inventory entry %s, which is not an LwM2M device", text, shown(d.Name))
		case err == nil || statusOf(err) != http.StatusNotFound:
			return target{id, d.Endpoint}, err
		}
	}
	return inv.findEndDevice(text)
}

// noDeviceError returns the error for a device name that cannot be resolved. If text is the display
// name of some devices, the message lists their endpoint names.
func (inv *invocation) noDeviceError(text string) error {
	const most = 5
	var endpoints []string
	query := url.Values{"query": {"$filter=(has(lwm2mEndpoint) and name eq " + queryLiteral(text) + ") $orderby=lwm2mEndpoint asc"}, "withChildren": {"false"}}
	for d, err := range listed[platform.ManagedObjectJSON](inv.api, platform.ObjectsPath, query, platform.ManagedObjects, most+1) {
		if err != nil {
			break // the suggestions are optional
		}
		endpoints = append(endpoints, shown(d.Endpoint))
	}
	if len(endpoints) > most {
		endpoints[most] = "others"
	}
	if len(endpoints) > 0 {
		return fmt.Errorf("no device has the endpoint name or ID %s; it is the display name of %s, so specify the endpoint "+
			"name instead", shown(text), strings.Join(endpoints, ", "))
	}
	return fmt.Errorf("%w %s; to see all devices, run: %s", errNoDevice, shown(text), inv.hint("devices list"))
}

// errNoDevice begins the error for a name that matches no device in any way.
var errNoDevice = errors.New("no device has the endpoint name or ID")

func (inv *invocation) fetchObject(id ids.Object) (d platform.ManagedObjectJSON, err error) {
	err = inv.ask(http.MethodGet, platform.ObjectsPath+"/"+id.String()+"?withChildren=false", nil, &d)
	return d, err
}

// queryLiteral quotes a string for the inventory query language, and escapes asterisks so that they are
// not wildcards.
func queryLiteral(text string) string { return strings.ReplaceAll(queryPattern(text), `*`, `\*`) }

// queryPattern quotes a string for the inventory query language. Unlike queryLiteral, it leaves * as a
// wildcard for any text.
func queryPattern(pattern string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(pattern) + "'"
}

// pageSize is the number of list items that one request fetches. It is small enough for a long list to
// be printed progressively.
const pageSize = 500

// listed returns an iterator over the items of an API list, which it fetches page by page. The
// parameter list names the JSON field that holds the items. Iteration stops after limit items.
func listed[T any](a *nodeAPI, path string, query url.Values, list string, limit int) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		params := url.Values{"pageSize": {strconv.Itoa(min(limit, pageSize))}}
		maps.Copy(params, query)
		for left := limit; params != nil; {
			page, err := client.GetPage[T](context.Background(), a.client(), path, list, params)
			if err != nil {
				var none T
				yield(none, a.explain(err))
				return
			}
			for _, item := range page.Items {
				left--
				if !yield(item, nil) || left == 0 {
					return
				}
			}
			params = page.Next
		}
	}
}

// listAll reads all pages of a list.
func listAll[T any](a *nodeAPI, path string, query url.Values, list string) (items []T, err error) {
	for item, err := range listed[T](a, path, query, list, all) {
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return items, nil
}
