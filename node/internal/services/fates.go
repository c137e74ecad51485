package services

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/wire"
)

// Fate is what becomes of the records of a class, or of the entries of a cache, that belong to
// a device or a tenant. The zero Fate is unstated, and Check refuses it.
type Fate uint8

// Fates.
const (
	Follows   Fate = iota + 1 // the new tenant has them, and the old one has not
	Deleted                   // they are gone when the call returns
	Stays                     // the old tenant keeps them, and no other tenant sees them
	Expires                   // they are left to a timer or a sweep, and show nothing of the old tenant
	Unrelated                 // none belongs to the device or the tenant
)

// Fates has the Fate for each way in which a device or a tenant can go.
type Fates struct {
	Moved   Fate // dormouse devices move
	Removed Fate // dormouse devices remove, or the deletion of any managed object
	// CleanedUp: the tenant has given the endpoint's name back, and another tenant has taken it.
	CleanedUp Fate
	// TenantRemoved: a tenant is removed, which has no managed objects any more.
	TenantRemoved Fate
}

func (f Fates) stated() bool {
	return !slices.Contains([]Fate{f.Moved, f.Removed, f.CleanedUp, f.TenantRemoved}, 0)
}

// Check names each class that has no service or several, and each class and cache that leaves
// a fate unstated.
func (l List[R]) Check(classes []wire.Class) error {
	var faults []error
	owners := map[wire.Class]int{}
	for i := range l {
		for class, fates := range l[i].Records {
			if owners[class]++; !fates.stated() {
				faults = append(faults, fmt.Errorf("%s: class %c leaves a fate unstated", l[i].Name, class))
			}
		}
		for cache, fates := range l[i].Caches {
			if !fates.stated() {
				faults = append(faults, fmt.Errorf("%s: the cache %q leaves a fate unstated", l[i].Name, cache))
			}
		}
	}
	for _, class := range classes {
		if owners[class] != 1 {
			faults = append(faults, fmt.Errorf("class %c belongs to %d services, want one", class, owners[class]))
		}
	}
	return errors.Join(faults...)
}
