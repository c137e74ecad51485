package ui

import (
	"net/http"
	"strings"
)

func init() {
	pages["find"] = page{show: showSearch}
	pages["e/{endpoint...}"] = page{show: redirectToDevice}
}

// maxSearchHits limits the devices that the search field suggests.
const maxSearchHits = 8

// searchPage holds the suggestions of the search field.
type searchPage struct {
	Typed string
	Rows  []deviceRow
	Pages []pageLink
}

// showSearch answers the search field. While the user types, it suggests pages and devices. Enter
// leads to the device with exactly that endpoint name, or else to the device list.
func showSearch(v *visit) (view, error) {
	typed := strings.TrimSpace(v.URL.Query().Get("q"))
	if v.Header.Get("HX-Request") == "" {
		if id, err := v.deviceIDByEndpoint(typed); err != nil || id != "" {
			return view{redirect: Root + "devices/" + id}, err
		}
		return view{redirect: devicesAddress(typed)}, nil
	}
	p := searchPage{Typed: typed}
	if typed == "" {
		return view{template: "search-results", data: p}, nil
	}
	p.Pages = v.findPages(typed)
	found, err := v.findDevices(typed, "", maxSearchHits)
	for i := range found.Devices {
		p.Rows = append(p.Rows, newDeviceRow(&found.Devices[i], v.clock))
	}
	return view{template: "search-results", data: p}, err
}

// deviceIDByEndpoint returns the ID of the device with that endpoint name, or "" if there is none.
func (v *visit) deviceIDByEndpoint(endpoint string) (string, error) {
	if endpoint == "" {
		return "", nil
	}
	id, err := v.api().DeviceID(v.Context(), endpoint)
	if isNotFound(err) {
		return "", nil
	}
	return id, err
}

// redirectToDevice serves links from other systems, which know a device only by its endpoint name.
func redirectToDevice(v *visit) (view, error) {
	name := v.PathValue("endpoint")
	id, err := v.deviceIDByEndpoint(name)
	if err == nil && id == "" {
		err = &pageError{Status: http.StatusNotFound, Message: "There is no device with the endpoint name " + name + "."}
	}
	return view{redirect: Root + "devices/" + id}, err
}
