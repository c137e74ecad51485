package services

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/wire"
)

// Fate describes what happens to the stored records of one class, or the entries of one cache, when
// their device or tenant is moved or removed. The zero Fate means unspecified, and List.Check rejects
// it.
type Fate uint8

// These constants are the valid values of Fate.
const (
	Follows   Fate = iota + 1 // the data moves from the old tenant to the new tenant
	Deleted                   // the data is deleted before the call returns
	Stays                     // the old tenant keeps the data, and no other tenant can see it
	Expires                   // a timer or sweep deletes the data, which reveals nothing about the old tenant
	Unrelated                 // none of the data belongs to the device or the tenant
)

// Fates specifies what happens to a class of records, or to a cache, for each way in which a device or
// a tenant can be moved or removed.
type Fates struct {
	Moved   Fate // applies to "dormouse devices move"
	Removed Fate // applies to "dormouse devices remove", and to deleting any managed object
	// CleanedUp applies when a tenant has released a device's endpoint name and another tenant has
	// taken that name.
	CleanedUp Fate
	// TenantRemoved applies when a tenant is removed. At that point, the tenant has no managed objects
	// left.
	TenantRemoved Fate
}

func (f Fates) stated() bool {
	return !slices.Contains([]Fate{f.Moved, f.Removed, f.CleanedUp, f.TenantRemoved}, 0)
}

// Check verifies that each of the given record classes belongs to exactly one service, and that every
// class and cache specifies all its Fates. The returned error lists all violations.
func (l List[R]) Check(classes []wire.Class) error {
	var faults []error
	owners := map[wire.Class]int{}
	for i := range l {
		for class, fates := range l[i].Records {
			owners[class]++
			if !fates.stated() {
				faults = append(faults, fmt.Errorf("the service %s must declare what happens to records of class %c "+
					"when a device is moved, removed or cleaned up, and when a tenant is removed", l[i].Name, class))
			}
		}
		for cache, fates := range l[i].Caches {
			if !fates.stated() {
				faults = append(faults, fmt.Errorf("the service %s must declare what happens to the cache %q "+
					"when a device is moved, removed or cleaned up, and when a tenant is removed", l[i].Name, cache))
			}
		}
	}
	for _, class := range classes {
		if owners[class] != 1 {
			faults = append(faults, fmt.Errorf("the record class %c belongs to %d services, but must belong to exactly one", class, owners[class]))
		}
	}
	return errors.Join(faults...)
}
