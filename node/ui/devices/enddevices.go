package devices

import (
	"cmp"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// endDevicesPage lists one page of the end devices of a gateway.
type endDevicesPage struct {
	Top        *deviceview.Header
	Count      string
	List       string // address of the device list with all of them
	Rows       []endDeviceRow
	WithValues bool // the user may read values
	Pager      web.Pager
}

type endDeviceRow struct {
	*client.EndDevice
	Address string
	Name    string // "" unless a user has named the end device
	State   fleetview.StateCell
	Value   plainCell // Note holds the value's path, or "" if there is no value
}

func showEndDevices(v *web.Visit, top *deviceview.Header) (_ web.View, err error) {
	p := &endDevicesPage{
		Top: top, List: web.DevicesURL(search.Quote(top.Device.Endpoint + "/")), WithValues: v.CanInScope(access.DataRead),
	}
	if p.Count, err = countEndDevices(v, top.Device.ID); err != nil {
		return web.View{}, err
	}
	path, query := client.EndDevicesRequest(top.Device.ID)
	list, pager, err := web.LoadPagedList[platform.ReferenceTo[client.Device]](v, path, query, platform.ReferencesList)
	if err != nil {
		return web.View{}, err
	}
	p.Pager = pager
	for _, reference := range list {
		row, err := loadEndDeviceRow(v, &deviceview.Device{Device: reference.Object}, p.WithValues)
		if err == nil {
			p.Rows = append(p.Rows, row)
		} else if !web.IsNotFound(err) { // skip an end device that was deleted in the meantime
			return web.View{}, err
		}
	}
	return web.View{Template: "end-devices", Title: "End devices, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// loadEndDeviceRow reads the state of an end device, and its newest value.
func loadEndDeviceRow(v *web.Visit, d *deviceview.Device, withValue bool) (endDeviceRow, error) {
	row := endDeviceRow{EndDevice: d.EndDevice, Address: web.DeviceURL(d.ID, "")}
	if d.Name != row.DeviceID {
		row.Name = d.Name
	}
	r, err := deviceview.LoadRhythm(v, d.ID)
	if err != nil {
		return row, err
	}
	row.State = fleetview.NewStateCell(&api.FoundDevice{
		State: r.State, Since: r.Since.Time, AwakeUntil: r.AwakeUntil.Time, Next: r.Next.Time, LastContact: r.LastContact.Time,
	}, v.Clock)
	if row.Prefix == "" {
		row.State = fleetview.StateCell{
			State: deviceview.LeftState,
			Says:  []web.Phrase{{Before: "last heard ", At: v.Clock.Moment(r.LastContact.Time), As: web.AsTime}},
		}
	}
	var found platform.Page[platform.LastValueJSON]
	if withValue {
		err = v.Get(platform.ValuesPath(d.ID), nil, &found)
	}
	if newest, exists := newestReading(found.Items); exists {
		row.Value = newValueCell(&api.FoundValue{
			Type: newest.Type, Value: newest.Value, Likely: cmp.Or(newest.Text, *cmp.Or(newest.Bytes, new(""))), Time: newest.Time.Time,
		}, v.Clock)
		row.Value.Note = newest.Path
	}
	return row, err
}

// Resources that IPSO objects share.
const (
	sensorValueResource         = 5700
	fractionalTimestampResource = 6050
)

// newestReading returns the value that represents a device in a list: its newest value that is not
// a timestamp. Of values that arrived together, it prefers a Sensor Value.
func newestReading(values []platform.LastValueJSON) (newest platform.LastValueJSON, exists bool) {
	hasResource := func(v platform.LastValueJSON, resource uint16) bool {
		p, err := lwm2m.ParsePath(v.Path)
		return err == nil && p.Len() >= 3 && p.Resource() == resource
	}
	for _, v := range values {
		p, _ := lwm2m.ParsePath(v.Path) // the API returns valid paths
		if v.Type == "Time" || devicetype.IsTimestamp(p) || hasResource(v, fractionalTimestampResource) {
			continue
		}
		replacesEqual := v.Time.Equal(newest.Time.Time) && hasResource(v, sensorValueResource) &&
			!hasResource(newest, sensorValueResource)
		if !exists || v.Time.After(newest.Time.Time) || replacesEqual {
			newest = v
			exists = true
		}
	}
	return newest, exists
}

// countEndDevices returns the number of a gateway's end devices as text, such as "3 end devices", or "" for none.
func countEndDevices(v *web.Visit, gateway string) (string, error) {
	path, query := client.EndDevicesRequest(gateway)
	query.Set("pageSize", "1")
	query.Set("withTotalElements", "true")
	var page platform.Page[platform.Source]
	if err := v.Get(path, query, &page); err != nil || page.Statistics.TotalElements == 0 {
		return "", err
	}
	return words.Count(page.Statistics.TotalElements, "end device"), nil
}
