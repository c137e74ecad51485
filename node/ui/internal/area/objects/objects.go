package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	objects := page{show: withDeviceHeader("", showObjects), actions: objectActions, maxUpload: maxWriteFormBytes}
	pages["devices/{id}"] = objects
	pages["devices/{id}/o/{object}"] = objects
	pages["devices/{id}/o/{object}/{instance}"] = objects
	deviceTabs.add(menuItem{order: 10, name: "Objects", needs: access.InventoryRead})
}

// maxSidebarOperations limits the operations that are shown beside the objects.
const maxSidebarOperations = 25

// objectsPage shows a device's objects, the values of one instance, and the recent operations.
type objectsPage struct {
	Top        *deviceHeader
	Tree       []treeItem
	Unobserved []observeFailure // covers all objects of the device
	Object     *instanceView    // nil for a device without objects
	Operations []operationView
	CanAsk     bool
	CanRecord  bool   // the user may record the shown object
	Recorded   bool   // it is observed by its type already
	CanSee     bool   // the user may see operations
	Reload     string // URL to reload, set when the device's objects or resources have changed
	SendTime   phrase // when a command that is queued now will be sent
}

// treeItem is a link to an instance that the device registered, or to an object without instances.
type treeItem struct {
	Name, Path, Address string
	Here                bool
}

// deviceObjects is the API's list of a device's objects.
type deviceObjects struct {
	Objects      []deviceObject
	Attributes   map[string]string
	AutoObserved []autoObserved
}

type deviceObject struct {
	ObjectID          int `json:"objectId"`
	Version, Name     string
	Description       string
	Instances         []int
	MultipleInstances bool
	Resources         []resourceDefinition
}

// resourceDefinition is a resource as its object's definition describes it.
type resourceDefinition struct {
	ID                                                int
	Name, Operations, Type, Range, Units, Description string
	MultipleInstances                                 bool
}

func (r *resourceDefinition) allows(operation string) bool {
	return strings.Contains(r.Operations, operation)
}

// showObjects shows the instance that the URL names, or a default one. If the device's objects
// change while no form is open, the page reloads itself.
func showObjects(v *visit, top *deviceHeader) (view, error) {
	p := objectsPage{Top: top, CanAsk: v.can(access.OperationCreate), CanSee: v.can(access.OperationRead), SendTime: describeSendTime(top.Status.Rhythm, top.next, v.clock)}
	at, err := chosenInstance(v, top.Device)
	if err != nil {
		return view{}, err
	}
	found, err := v.deviceObjects(top.Device.ID, int(at.Object()))
	if err != nil {
		return view{}, err
	}
	var operations []operation
	if p.CanSee {
		if operations, err = v.deviceOperations(top.Device.ID, maxSidebarOperations); err != nil {
			return view{}, err
		}
		for i := range sortOperations(operations) {
			p.Operations = append(p.Operations, newOperationView(&operations[i], v.clock))
		}
	}
	p.Tree, p.Unobserved = objectTree(found.Objects, top.Device.ID, at), groupObserveFailures(found.AutoObserved, top.Device.ID, v.clock)
	if here := slices.IndexFunc(found.Objects, func(o deviceObject) bool { return o.ObjectID == int(at.Object()) }); here >= 0 && !at.IsRoot() {
		values, err := v.valuesBelow(top.Device.ID, at)
		if err != nil {
			return view{}, err
		}
		p.Object = newInstanceView(&instanceData{
			device: top.Device, object: &found.Objects[here], at: at, values: values, operations: operations, attributes: found.Attributes,
			autoObserved: found.AutoObserved, clock: v.clock,
		})
		p.Recorded = slices.ContainsFunc(found.AutoObserved, func(a autoObserved) bool { return strings.HasPrefix(a.Path, at.Prefix(1).String()+"/") })
		p.CanRecord = p.Object.Known && at.Object() > 2 && v.can(access.ProtocolWrite) // objects 0 to 2 configure servers
		if p.CanAsk {
			p.Object.openForm(v, &found.Objects[here], values)
		}
	} else if v.PathValue("object") != "" {
		return view{}, &pageError{Status: http.StatusNotFound, Message: "The device has no object " + at.String() + "."}
	}
	rows := p.countRows()
	rowsChanged := v.valueAtLoad("rows", rows) != rows
	formOpen := len(v.URL.Query()) != 1 // valueAtLoad has added "rows"; any other parameter may open a form
	if rowsChanged && !formOpen {
		p.Reload = v.URL.Path
	}
	title := top.Device.Name
	if p.Object != nil && v.PathValue("object") != "" {
		title = p.Object.Name + " of " + title
	}
	return view{template: "objects", title: title, section: "devices", data: p}, nil
}

// countRows counts the instances and resources on the page.
func (p *objectsPage) countRows() int64 {
	n := len(p.Tree)
	if p.Object != nil {
		n += len(p.Object.Rows) + len(p.Object.More)
	}
	return int64(n)
}

// deviceObjects reads the list of a device's objects. Only the given object comes with its
// resources.
func (v *visit) deviceObjects(device string, object int) (found deviceObjects, err error) {
	err = v.get(platform.DeviceAddress(device, "objects"), url.Values{"objectId": {strconv.Itoa(object)}}, &found)
	return found, err
}

// sortOperations sorts the list in place and returns it. Unfinished operations come first, in the
// order of the queue. Finished ones follow, newest first.
func sortOperations(list []operation) []operation {
	slices.SortStableFunc(list, func(a, b operation) int {
		switch {
		case a.Ended() != b.Ended():
			if b.Ended() {
				return -1
			}
			return 1
		case a.Ended():
			return b.Updated.Compare(a.Updated)
		}
		return a.Created.Compare(b.Created)
	})
	return list
}

// chosenInstance returns the object or instance that the URL names. The default is /3/0, or else
// the first one that the device registered.
func chosenInstance(v *visit, d *device) (at lwm2m.Path, err error) {
	if object := v.PathValue("object"); object != "" {
		at, err = lwm2m.ParsePath(strings.TrimSuffix("/"+object+"/"+v.PathValue("instance"), "/"))
		if err != nil || at.IsRoot() {
			return at, &pageError{Status: http.StatusNotFound, Message: "The object ID and the instance ID in the URL must be numbers."}
		}
		return at, nil
	}
	for _, text := range d.Registration.Objects {
		text, _, _ = strings.Cut(text, ";")
		p, err := lwm2m.ParsePath(text)
		if err != nil {
			continue
		}
		if p == lwm2m.NewPath(3, 0) {
			return p, nil
		}
		if at.IsRoot() || at.IsObject() && p.IsInstance() { // the first instance is better than a bare object
			at = p
		}
	}
	return at, nil
}

func objectTree(objects []deviceObject, device string, at lwm2m.Path) (tree []treeItem) {
	for _, o := range objects {
		name := objectName(&o)
		object := lwm2m.NewPath(uint16(o.ObjectID))
		if len(o.Instances) == 0 {
			tree = append(tree, treeItem{name, object.String(), deviceAddress(device, "o"+object.String()), object == at})
		}
		for _, i := range o.Instances {
			p := object.Child(uint16(i))
			tree = append(tree, treeItem{name, p.String(), deviceAddress(device, "o"+p.String()), p == at})
		}
	}
	return tree
}

func objectName(o *deviceObject) string {
	return cmp.Or(o.Name, "Object "+strconv.Itoa(o.ObjectID))
}

// valuesBelow reads the last values of a device at and below a path.
func (v *visit) valuesBelow(device string, at lwm2m.Path) ([]lastValue, error) {
	var found struct{ Values []lastValue }
	err := v.get(platform.ValuesPath(device), url.Values{"path": {at.String()}}, &found)
	return found.Values, err
}

// describeSendTime says when a command that is queued now will be sent to a device in this state.
func describeSendTime(state string, next time.Time, c words.Clock) phrase {
	switch {
	case state == "awake" || state == "alwaysOn":
		return phrase{Before: "The command is sent immediately."}
	case state == "neverSeen":
		return phrase{Before: "The command is sent when the device first connects."}
	case state == "suspended":
		return phrase{Before: "The command is sent after the device is resumed and reconnects."}
	case next.After(c.Now):
		return phrase{"The command is sent when the device wakes up, about ", c.Moment(next), asTime, "."}
	}
	return phrase{Before: "The command is sent when the device wakes up."}
}
