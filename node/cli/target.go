package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/client"
)

// target is a device that a command is about.
type target struct {
	id       ids.Object
	endpoint string
}

// seenDevice is what is read of a managed object: a device, or a group of them.
type seenDevice struct {
	ID, Name     string
	Endpoint     string                               `json:"lwm2mEndpoint"`
	Availability struct{ Status, LastMessage string } `json:"c8y_Availability"`
	Connection   struct{ Status string }              `json:"c8y_Connection"`
	Registration struct {
		Registered, Suspended             bool
		SecurityMode, NextContactExpected string
	} `json:"c8y_LwM2MRegistration"`
	Group   json.RawMessage `json:"c8y_IsDeviceGroup"`
	Dynamic json.RawMessage `json:"c8y_IsDynamicGroup"`
	Query   string          `json:"c8y_DeviceQueryString"` // of a dynamic group
	raw     json.RawMessage
}

// UnmarshalJSON keeps the text beside what is read of it.
func (d *seenDevice) UnmarshalJSON(text []byte) error {
	type plain seenDevice
	d.raw = slices.Clone(text)
	return json.Unmarshal(text, (*plain)(d))
}

// device finds one by the name of its endpoint or, where none has it, by its ID, as the
// node does. A device with such a name for people is named in the error.
func (p *people) device(text string) (target, error) {
	body, err := p.api.do(http.MethodGet, platform.ExternalIDAddress(platform.Serial, text), nil)
	if err == nil {
		e, err := platform.ParseExternalID(body)
		if err != nil {
			return target{}, fmt.Errorf("reading the answer: %w", err)
		}
		return target{e.Object, text}, nil
	}
	if statusOf(err) != http.StatusNotFound {
		return target{}, err
	}
	if id, err := ids.ParseObject(text); err == nil {
		d, err := p.object(id)
		switch {
		case err == nil && d.Endpoint == "":
			return target{}, fmt.Errorf("%s is no device: it is called %s", text, shown(d.Name))
		case err == nil || statusOf(err) != http.StatusNotFound:
			return target{id, d.Endpoint}, err
		}
	}
	return target{}, p.noDevice(text)
}

// noDevice says that there is no such device, and which ones may be meant.
func (p *people) noDevice(text string) error {
	const most = 5
	var called []string
	query := url.Values{"query": {"$filter=(has(lwm2mEndpoint) and name eq " + quoted(text) + ") $orderby=lwm2mEndpoint asc"}, "withChildren": {"false"}}
	for d, err := range listed[seenDevice](p.api, platform.ObjectsPath, query, platform.ManagedObjects, most+1) {
		if err != nil {
			break // the first error says enough
		}
		called = append(called, shown(d.Endpoint))
	}
	if len(called) > most {
		called[most] = "others"
	}
	if len(called) > 0 {
		return fmt.Errorf("no device has the endpoint name or the ID %s; that is the name for people of %s: say which by its endpoint name", shown(text), strings.Join(called, ", "))
	}
	return fmt.Errorf("no device has the endpoint name or the ID %s; dormouse devices list has those that there are", shown(text))
}

func (p *people) object(id ids.Object) (d seenDevice, err error) {
	err = p.ask(http.MethodGet, platform.ObjectsPath+"/"+id.String()+"?withChildren=false", nil, &d)
	return d, err
}

// quoted is a text in the query language, to the letter.
func quoted(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `*`, `\*`, "'", "''").Replace(text) + "'"
}

// pageOf is how many items are asked for at a time: a long list appears as it is read.
const pageOf = 500

// listed reads a list page by page, most items at most.
func listed[T any](a *api, path string, query url.Values, list string, most int) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		asked := url.Values{"pageSize": {strconv.Itoa(min(most, pageOf))}}
		maps.Copy(asked, query)
		left := most
		for item, err := range client.List[T](context.Background(), a.client(), path, list, asked) {
			if left--; !yield(item, a.explain(err)) || left == 0 {
				return
			}
		}
	}
}
