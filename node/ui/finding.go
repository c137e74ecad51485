package ui

import (
	"net/http"
	"strings"
)

func init() {
	pages["find"] = page{show: showHits}
	pages["e/{endpoint...}"] = page{show: showEndpoint}
}

// mostHits is how many devices are shown while somebody types.
const mostHits = 8

// hitsPage is what the search of the frame finds.
type hitsPage struct {
	Typed string
	Rows  []deviceRow
	Pages []named
	More  string // address of the list
}

// showHits answers the field of the frame. While somebody types it shows the first devices;
// Enter leads to the one of exactly that endpoint name, or to the list.
func showHits(v *visit) (view, error) {
	typed := strings.TrimSpace(v.URL.Query().Get("q"))
	list := devicesAddress("", typed, "")
	if v.Header.Get("HX-Request") == "" {
		if id, err := v.deviceOf(typed); err != nil || id != "" {
			return view{to: Root + "devices/" + id}, err
		}
		return view{to: list}, nil
	}
	p := hitsPage{Typed: typed, More: list}
	if typed == "" {
		return view{template: "hits", data: p}, nil
	}
	p.Pages = v.findPages(typed)
	found, err := v.find(typed, "", mostHits)
	for i := range found.Devices {
		p.Rows = append(p.Rows, rowOf(&found.Devices[i], v.clock))
	}
	return view{template: "hits", data: p}, err
}

// deviceOf is the ID of the device with that endpoint name, "" for none.
func (v *visit) deviceOf(endpoint string) (string, error) {
	if endpoint == "" {
		return "", nil
	}
	id, err := v.api().DeviceID(v.Context(), endpoint)
	if missing(err) {
		return "", nil
	}
	return id, err
}

// showEndpoint is for links out of other systems, which know the endpoint name alone.
func showEndpoint(v *visit) (view, error) {
	name := v.PathValue("endpoint")
	id, err := v.deviceOf(name)
	if err == nil && id == "" {
		err = &fault{Status: http.StatusNotFound, Message: "There is no device with the endpoint name " + name + "."}
	}
	return view{to: Root + "devices/" + id}, err
}
