package deviceview

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/client"
	"dormouse/node/ui/web"
)

// LoadDevices reads many devices with few requests, without their parents. The result omits the IDs that do not
// belong to an LwM2M device.
func LoadDevices(v *web.Visit, wanted []string) (map[string]*Device, error) {
	valid := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(wanted))), func(id string) bool {
		_, err := ids.ParseObject(id)
		return err != nil
	})
	devices := map[string]*Device{}
	for some := range slices.Chunk(valid, filter.MaxIDs) {
		var page platform.Page[client.Device]
		query := url.Values{"ids": {strings.Join(some, ",")}, "pageSize": {strconv.Itoa(len(some))}, "withChildren": {"false"}}
		if v.Get(platform.ObjectsPath, query, &page) == nil {
			for _, d := range page.Items {
				if d.Endpoint != "" {
					devices[d.ID] = &Device{Device: d}
				}
			}
			continue
		}
		for _, id := range some { // the objects may be too large for one page
			if d, err := LoadDevice(v, id); err == nil {
				devices[id] = d
			} else if !web.IsNotFound(err) {
				return devices, err
			}
		}
	}
	return devices, nil
}

// SourceLink returns a link to a tab of the device with the given ID, given the result of LoadDevices. Managed objects
// that are not devices have no page, so their link has a name but no address.
func SourceLink(devices map[string]*Device, id, name, tab string) web.Link {
	link := web.Link{Name: devices[id].Label(cmp.Or(name, "Object "+id))}
	if devices[id] != nil {
		link.Address = web.DeviceURL(id, tab)
	}
	return link
}
