package ui

import (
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
	objects := page{show: showObjects, acts: objectActs, upload: maxWritten}
	pages["devices/{id}"] = objects
	pages["devices/{id}/o/{object}"] = objects
	pages["devices/{id}/o/{object}/{instance}"] = objects
	deviceTabs.add(menuItem{order: 10, name: "Objects", needs: access.InventoryRead})
}

// besideObjects is how many operations stand beside the objects.
const besideObjects = 25

// objectsPage is what a device has, one instance of it with its values, and what was asked.
type objectsPage struct {
	Top        *deviceTop
	Tree       []treeItem
	Unobserved []unobserved // of all its objects
	Object     *shownObject // nil for a device without objects
	Operations []toldOperation
	CanAsk     bool
	CanSee     bool   // operations
	Reload     string // address to load, for the device has other objects or resources than the page
	Goes       phrase // when something leaves that is asked now
}

// treeItem is an instance that the device registered, or an object without one.
type treeItem struct {
	Name, Path, Address string
	Here                bool
}

// browsed are the objects of a device, as the API lists them.
type browsed struct {
	Objects      []browsedObject
	Attributes   map[string]string
	AutoObserved []autoObserved
}

type browsedObject struct {
	ObjectID          int `json:"objectId"`
	Version, Name     string
	Description       string
	Instances         []int
	MultipleInstances bool
	Resources         []objectResource
}

// objectResource is the definition of a resource.
type objectResource struct {
	ID                                                int
	Name, Operations, Type, Range, Units, Description string
	MultipleInstances, Mandatory                      bool
}

func (r *objectResource) does(operation string) bool {
	return strings.Contains(r.Operations, operation)
}

func showObjects(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "")
	if err != nil {
		return view{}, err
	}
	p := objectsPage{Top: top, CanAsk: v.can(access.OperationCreate), CanSee: v.can(access.OperationRead), Goes: goesOut(top.Stands.Rhythm, top.next, v.clock)}
	at, err := chosenInstance(v, top.Device)
	if err != nil {
		return view{}, err
	}
	found, err := v.browse(top.Device.ID, int(at.Object()))
	if err != nil {
		return view{}, err
	}
	var asked []operation
	if p.CanSee {
		if asked, err = v.deviceOperations(top.Device.ID, besideObjects); err != nil {
			return view{}, err
		}
		for i := range inOrder(asked) {
			p.Operations = append(p.Operations, tell(&asked[i], v.clock))
		}
	}
	p.Tree, p.Unobserved = treeOf(found.Objects, top.Device.ID, at), unobservedOf(found.AutoObserved, top.Device.ID, v.clock)
	if here := slices.IndexFunc(found.Objects, func(o browsedObject) bool { return o.ObjectID == int(at.Object()) }); here >= 0 && !at.IsRoot() {
		values, err := v.valuesBelow(top.Device.ID, at)
		if err != nil {
			return view{}, err
		}
		p.Object = objectOf(&shownFrom{
			device: top.Device, object: &found.Objects[here], at: at, values: values, asked: asked, attributes: found.Attributes,
			marked: found.AutoObserved, clock: v.clock,
		})
		if p.CanAsk {
			p.Object.open(v, &found.Objects[here], values)
		}
	} else if v.PathValue("object") != "" {
		return view{}, &fault{Status: http.StatusNotFound, Message: "The device has no object " + at.String() + "."}
	}
	if rows := p.rows(); v.began("rows", rows) != rows && len(v.URL.Query()) == 1 { // no form is open
		p.Reload = v.URL.Path
	}
	title := top.Device.Name
	if p.Object != nil && v.PathValue("object") != "" {
		title = p.Object.Name + " of " + title
	}
	return view{template: "objects", title: title, section: "devices", data: p}, nil
}

// rows counts the instances and resources of the page.
func (p *objectsPage) rows() int64 {
	n := len(p.Tree)
	if p.Object != nil {
		n += len(p.Object.Rows) + len(p.Object.More)
	}
	return int64(n)
}

// browse lists the objects of a device, one with its resources.
func (v *visit) browse(device string, object int) (found browsed, err error) {
	err = v.get(platform.DeviceAddress(device, "objects"), url.Values{"objectId": {strconv.Itoa(object)}}, &found)
	return found, err
}

// inOrder puts operations that have not ended in front, as they stand in line, and those that
// have behind, the newest first.
func inOrder(list []operation) []operation {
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

// chosenInstance is the one in the address; else that of the object Device, or the first.
func chosenInstance(v *visit, d *device) (at lwm2m.Path, err error) {
	if object := v.PathValue("object"); object != "" {
		at, err = lwm2m.ParsePath(strings.TrimSuffix("/"+object+"/"+v.PathValue("instance"), "/"))
		if err != nil || at.IsRoot() {
			return at, &fault{Status: http.StatusNotFound, Message: "An object has a number, and so has its instance."}
		}
		return at, nil
	}
	for _, text := range d.Registration.Objects {
		text, _, _ = strings.Cut(text, ";")
		p, err := lwm2m.ParsePath(text)
		if err != nil {
			continue
		}
		if p == lwm2m.NewPath(3, 0) || at.IsRoot() || at.IsObject() && p.IsInstance() {
			at = p
		}
		if p == lwm2m.NewPath(3, 0) {
			break
		}
	}
	return at, nil
}

func treeOf(objects []browsedObject, device string, at lwm2m.Path) (tree []treeItem) {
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

func objectName(o *browsedObject) string {
	if o.Name == "" {
		return "Object " + strconv.Itoa(o.ObjectID)
	}
	return o.Name
}

// valuesBelow are the last values of a device below a path.
func (v *visit) valuesBelow(device string, at lwm2m.Path) ([]lastValue, error) {
	var found struct{ Values []lastValue }
	err := v.get(platform.ValuesPath(device), url.Values{"path": {at.String()}}, &found)
	return found.Values, err
}

// goesOut says when something leaves that is asked now.
func goesOut(state string, next time.Time, c words.Clock) phrase {
	switch {
	case state == "awake" || state == "alwaysOn":
		return phrase{Before: "It goes out at once."}
	case state == "neverSeen":
		return phrase{Before: "It goes out when the device comes for the first time."}
	case state == "suspended":
		return phrase{Before: "It goes out when the device is resumed and comes back."}
	case next.After(c.Now):
		return phrase{"It goes out when the device wakes, about ", c.Moment(next), asTime, "."}
	}
	return phrase{Before: "It goes out when the device wakes."}
}
