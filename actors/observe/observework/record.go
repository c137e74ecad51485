package observework

import (
	"slices"

	"dormouse/actors/observe"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Record is a view of the fields of a registration record that concern observations. Only the two lists are live. The
// other fields are copies, so get a new view after a call that may have changed them.
type Record struct {
	Observations *observe.Set
	Attributes   *[]Attributes

	History        *AutoHistory            // the requests that the device has rejected; nil if it is empty
	DefaultPeriods observe.RenewalDefaults // what the device has reported of /1/x/2 and /1/x/3

	// The work only reads the remaining fields.

	Name             string
	Version          lwm2m.Version
	Registered       bool
	UnderMaintenance bool
	Objects          *link.ObjectList
	RejectedFormats  []lwm2m.Format
}

// TakesObserveQuery reports whether the device accepts notification attributes in the query of an Observe request,
// which LwM2M 1.2 has introduced. Older devices ignore such a query or respond with 4.00.
func (r Record) TakesObserveQuery() bool { return !r.Version.Less(lwm2m.V1_2) }

// countEstablished returns the number of observations that the device is believed to have.
func (r Record) countEstablished() (n int) {
	for i := range *r.Observations {
		if !(*r.Observations)[i].Pending {
			n++
		}
	}
	return n
}

// hasPath reports whether the device lists the object or instance of a path. A device ends the observations and
// attributes of an instance that it has deleted.
func (r Record) hasPath(p lwm2m.Path) bool {
	if p.Len() == 1 {
		return slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return o.Path.Object() == p.Object() })
	}
	return p.Len() > 1 && listsInstance(r.Objects, p)
}

// listsInstance reports whether list contains the object instance to which p belongs.
func listsInstance(list *link.ObjectList, p lwm2m.Path) bool {
	instance := p.Prefix(2)
	return slices.ContainsFunc(list.Objects, func(o link.Object) bool { return o.Path == instance })
}

// indexOf returns the index of the observation of p that is not composite, or -1 if there is none.
func (r Record) indexOf(p lwm2m.Path) int { return r.Observations.ByPaths([]lwm2m.Path{p}, false) }
