package objects

import (
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/scope"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
)

// maxSidebarOperations limits the operations that are shown beside the objects.
const maxSidebarOperations = 25

// objectsPage shows a device's objects, the values of one instance, and the recent operations.
type objectsPage struct {
	Top        *deviceview.Header
	Summary    *deviceSummary // nil on the pages of single objects
	Tree       []objectview.TreeItem
	Unobserved []objectview.ObserveFailure // covers all objects of the device
	Object     *instanceView               // nil for a device without objects
	Operations []operationview.View
	CanAsk     bool
	CanChange  bool       // the user may send other commands than read and discover to the shown object
	CanRecord  bool       // the user may record the shown object
	Recorded   bool       // the device type already observes the object automatically
	CanSee     bool       // the user may see operations
	Reload     string     // URL to reload, set when the device's objects or resources have changed
	SendTime   web.Phrase // when a command that is queued now will be sent
}

// showObjects shows the instance that the URL names, or a default one. If the device's objects
// change while no form is open, the page reloads itself.
func showObjects(v *web.Visit, top *deviceview.Header) (web.View, error) {
	p := objectsPage{
		Top:      top,
		CanAsk:   v.CanInScope(access.OperationCreate),
		CanSee:   v.CanInScope(access.OperationRead),
		SendTime: deviceview.DescribeSendTime(top.Status.Rhythm, top.Next, v.Clock),
	}
	at, err := chosenInstance(v, top.Device)
	if err != nil {
		return web.View{}, err
	}
	found, err := objectview.LoadObjects(v, top.Device.ID, int(at.Object()))
	if err != nil {
		return web.View{}, err
	}
	var operations []operationview.Operation
	if p.CanSee {
		operations, err = operationview.LoadOfDevice(v, top.Device.ID, maxSidebarOperations)
		if err != nil {
			return web.View{}, err
		}
		for i := range sortOperations(operations) {
			p.Operations = append(p.Operations, operationview.New(&operations[i], v.Clock))
		}
	}
	if v.PathValue("object") == "" {
		p.Summary = loadSummary(v, top)
	}
	p.Tree = objectTree(found.Objects, top.Device.ID, at)
	p.Unobserved = objectview.GroupObserveFailures(found.AutoObserved, top.Device.ID, v.Clock)
	isChosen := func(o devicetype.ListedJSON) bool { return o.Object == at.Object() }
	if here := slices.IndexFunc(found.Objects, isChosen); here >= 0 && !at.IsRoot() {
		values, err := objectview.LoadValuesBelow(v, top.Device.ID, at)
		if err != nil {
			return web.View{}, err
		}
		p.Object = newInstanceView(&instanceData{
			device:       top.Device,
			object:       &found.Objects[here],
			at:           at,
			values:       values,
			operations:   operations,
			attributes:   found.Attributes,
			autoObserved: found.AutoObserved,
			clock:        v.Clock,
		})
		p.Recorded = slices.ContainsFunc(found.AutoObserved, func(a api.AutoObserved) bool {
			return strings.HasPrefix(a.Path, at.Prefix(1).String()+"/")
		})
		// Objects 0 to 2 configure servers, so they cannot be recorded.
		p.CanRecord = p.Object.Known && at.Object() > 2 && v.Can(access.ProtocolWrite)
		p.CanChange = p.CanAsk && !(v.IsLimited() && at.Object() == scope.GatewayObject)
		if p.CanChange {
			p.Object.openForm(v, &found.Objects[here], values)
		}
	} else if v.PathValue("object") != "" {
		return web.View{}, web.NewError(http.StatusNotFound, "The device has no object "+at.String()+".")
	}
	rows := p.countRows()
	rowsChanged := v.ValueAtLoad("rows", rows) != rows
	formOpen := len(v.URL.Query()) != 1 // ValueAtLoad has added "rows"; any other parameter may open a form
	if rowsChanged && !formOpen {
		p.Reload = v.URL.Path
	}
	title := top.Device.Name
	if p.Object != nil && v.PathValue("object") != "" {
		title = p.Object.Name + " of " + title
	}
	return web.View{Template: "objects", Title: title, Section: "devices", Data: p}, nil
}

// countRows counts the instances and resources on the page.
func (p *objectsPage) countRows() int64 {
	n := len(p.Tree)
	if p.Object != nil {
		n += len(p.Object.Rows) + len(p.Object.More)
	}
	return int64(n)
}

// sortOperations sorts the list in place and returns it. Unfinished operations come first, in the
// order of the queue. Finished ones follow, newest first.
func sortOperations(list []operationview.Operation) []operationview.Operation {
	slices.SortStableFunc(list, func(a, b operationview.Operation) int {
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
func chosenInstance(v *web.Visit, d *deviceview.Device) (at lwm2m.Path, err error) {
	if object := v.PathValue("object"); object != "" {
		at, err = lwm2m.ParsePath(strings.TrimSuffix("/"+object+"/"+v.PathValue("instance"), "/"))
		if err != nil || at.IsRoot() {
			return at, web.NewError(http.StatusNotFound, "The object ID and the instance ID in the URL must be numbers.")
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

func objectTree(objects []devicetype.ListedJSON, device string, at lwm2m.Path) (tree []objectview.TreeItem) {
	for _, o := range objects {
		name := objectview.ObjectName(&o)
		object := lwm2m.NewPath(o.Object)
		if len(o.Instances) == 0 {
			tree = append(tree, objectview.TreeItem{
				Name:    name,
				Path:    object.String(),
				Address: web.DeviceURL(device, "o"+object.String()),
				Here:    object == at,
			})
		}
		for _, i := range o.Instances {
			p := object.Child(uint16(i))
			tree = append(tree, objectview.TreeItem{
				Name: name, Path: p.String(), Address: web.DeviceURL(device, "o"+p.String()), Here: p == at,
			})
		}
	}
	return tree
}
