package ui

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/end-devices"] = page{show: withDeviceHeader("end-devices", showEndDevices)}
	deviceTabs.add(menuItem{order: 15, name: "End devices", address: "end-devices", needs: access.InventoryRead})
}

// leftState is that of an end device which its gateway does not list any more.
var leftState = state{"s-left", "idle", "Left", "The gateway no longer lists this end device"}

// endDevicesPage lists one page of the end devices of a gateway.
type endDevicesPage struct {
	Top        *deviceHeader
	Count      string
	List       string // address of the device list with all of them
	Rows       []endDeviceRow
	WithValues bool // the user may read values
	Pager      listPager
}

type endDeviceRow struct {
	*client.EndDevice
	Address string
	Name    string // "" unless somebody has given it one
	State   stateCell
	Value   plainCell // Note is its path, and "" if there is no value
}

func showEndDevices(v *visit, top *deviceHeader) (_ view, err error) {
	p := &endDevicesPage{Top: top, List: devicesAddress(filter.Quote(top.Device.Endpoint + "/")), WithValues: v.can(access.DataRead)}
	if p.Count, err = v.countEndDevices(top.Device.ID); err != nil {
		return view{}, err
	}
	path, query := client.EndDevicesRequest(top.Device.ID)
	list, pager, err := getPagedList[struct{ ManagedObject client.Device }](v, path, query, platform.ReferencesList)
	if err != nil {
		return view{}, err
	}
	p.Pager = pager
	for _, reference := range list {
		row, err := v.loadEndDeviceRow(&device{Device: reference.ManagedObject}, p.WithValues)
		if err == nil {
			p.Rows = append(p.Rows, row)
		} else if !isNotFound(err) { // it was deleted meanwhile
			return view{}, err
		}
	}
	return view{template: "end-devices", title: "End devices, " + top.Device.Name, section: "devices", data: p}, nil
}

// loadEndDeviceRow reads the state of an end device, and its newest value.
func (v *visit) loadEndDeviceRow(d *device, withValue bool) (endDeviceRow, error) {
	row := endDeviceRow{EndDevice: d.EndDevice, Address: deviceAddress(d.ID, "")}
	if d.Name != row.DeviceID {
		row.Name = d.Name
	}
	r, err := v.rhythm(d.ID)
	if err != nil {
		return row, err
	}
	row.State = newStateCell(&backend.FoundDevice{State: r.State, Since: r.Since, AwakeUntil: r.AwakeUntil, Next: r.Next, LastContact: r.LastContact}, v.clock)
	if row.Prefix == "" {
		row.State = stateCell{leftState, []phrase{{"last heard ", v.clock.Moment(r.LastContact), asTime, ""}}}
	}
	var found struct{ Values []lastValue }
	if withValue {
		err = v.get(platform.ValuesPath(d.ID), nil, &found)
	}
	if newest, exists := newestReading(found.Values); exists {
		row.Value = newValueCell(&backend.FoundValue{Type: newest.Type, Value: newest.Value, Likely: cmp.Or(newest.Text, newest.Bytes), Time: newest.Time}, v.clock)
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
func newestReading(values []lastValue) (newest lastValue, exists bool) {
	hasResource := func(v lastValue, resource uint16) bool {
		p, err := lwm2m.ParsePath(v.Path)
		return err == nil && p.Len() >= 3 && p.Resource() == resource
	}
	for _, v := range values {
		p, _ := lwm2m.ParsePath(v.Path) // the API returns valid paths
		if v.Type == "Time" || mapping.IsTimestamp(p) || hasResource(v, fractionalTimestampResource) {
			continue
		}
		replacesEqual := v.Time.Equal(newest.Time) && hasResource(v, sensorValueResource) && !hasResource(newest, sensorValueResource)
		if !exists || v.Time.After(newest.Time) || replacesEqual {
			newest, exists = v, true
		}
	}
	return newest, exists
}

// countEndDevices returns how many a device has, such as "3 end devices", or "" for none.
func (v *visit) countEndDevices(gateway string) (string, error) {
	path, query := client.EndDevicesRequest(gateway)
	query.Set("pageSize", "1")
	query.Set("withTotalElements", "true")
	var page struct{ Statistics struct{ TotalElements int64 } }
	if err := v.get(path, query, &page); err != nil || page.Statistics.TotalElements == 0 {
		return "", err
	}
	return words.Count(page.Statistics.TotalElements, "end device"), nil
}

// showAsEndDevice links the header of an end device to its gateway, and says if it has left or its gateway is away.
// The status of the error is 404, for a tab that only the gateway has.
func (top *deviceHeader) showAsEndDevice(v *visit, tab string, r *rhythm) error {
	d := top.Device
	if d.EndDevice == nil {
		return nil
	}
	top.Gateway = &pageLink{strings.TrimSuffix(d.Endpoint, "/"+d.EndDevice.DeviceID), deviceAddress(d.EndDevice.Gateway, "end-devices")}
	for _, parent := range d.DeviceParents.References {
		if parent.Object.ID == d.EndDevice.Gateway {
			top.Gateway.Name = cmp.Or(parent.Object.Name, top.Gateway.Name)
		}
	}
	unreachable := func(name string, s state, why string) {
		top.Status.Rhythm, top.Status.State, top.Status.Says, top.next = name, s, phrase{Before: why}, time.Time{}
		top.Status.Below = phrase{"Last heard ", v.clock.Moment(r.LastContact), asSince, "." + describeWaitingCount(r.Waiting)}
	}
	if d.EndDevice.Prefix == "" {
		unreachable("signedOff", leftState, "This end device has left its gateway")
	} else if g, err := v.rhythm(d.EndDevice.Gateway); err == nil && !isInTime(g.State) { // the page works without it
		unreachable(g.State, deviceStates[g.State], "Its gateway is "+strings.ToLower(deviceStates[g.State].Word))
	}
	if tab == "firmware" || tab == "messages" || tab == "end-devices" {
		return &pageError{Status: 404, Message: "This page is not available for “" + d.Name + "”, because it is an end device behind a gateway. Open the page of its gateway, “" + top.Gateway.Name + "”, instead."}
	}
	return nil
}

// isEndDevice reports a device behind a gateway. One that cannot be read counts as none.
func (v *visit) isEndDevice(id string) bool {
	d, err := v.device(id)
	return err == nil && d.EndDevice != nil
}

// isGatewaySetting reports a field of a registration that has no effect on an end device.
func isGatewaySetting(name string) bool {
	return strings.HasPrefix(name, "fw") || name == "disableFirmwareStateMachine" || name == "awakeTimeRegistrationParameter"
}

// isGatewayCommand reports a command that the server refuses for an end device.
func isGatewayCommand(name string) bool {
	return slices.Contains([]string{"cread", "cobserve", "cwrite", "coap", "fwupdate", "swupdate"}, name)
}
