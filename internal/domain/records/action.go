package records

// LifeCycle is something that happens to a device, a tenant or a cluster, and that each kind of record must answer for.
type LifeCycle uint8

// These constants are the life cycles.
const (
	Delete       LifeCycle = iota // a device or another managed object is deleted
	Release                       // a tenant releases an endpoint name, and keeps the device's history
	Takeover                      // another tenant takes a released name
	Move                          // a device moves to another tenant
	Replace                       // a device is replaced by another one
	Erase                         // what a device has reported before a time is erased
	Recover                       // a deleted device returns from a backup
	Restore                       // a cluster is restored from a backup, or a damaged store is salvaged
	RemoveTenant                  // a tenant is removed, after its managed objects have been deleted

	// LifeCycles is the number of life cycles.
	LifeCycles
)

func (c LifeCycle) String() string {
	return [LifeCycles]string{"Delete", "Release", "Takeover", "Move", "Replace", "Erase", "Recover", "Restore", "RemoveTenant"}[c]
}

// Fate is the result of a life cycle for the records of one kind. The zero value is invalid.
type Fate uint8

// These constants are the valid values of Fate.
const (
	Unrelated Fate = iota + 1 // none of the records belongs to the device or the tenant
	Keep                      // the records stay as they are; in a recovery, none returns from the backup
	Drop                      // the records are deleted; in an erasure, those from before the cut-off
	Copy                      // the records reach the new tenant or the new device, or return from the backup
	Expire                    // a timer or a sweep deletes the records later, and nothing trusts them until then
	Custom                    // the records change in a way that the hook or the package describes
)

// Action is what a life cycle does with the records of one kind.
type Action struct {
	Fate Fate
	Hook string // the name of the hook that carries the action out, or takes part in it
	Code string // the package that carries the action out as an inseparable part of its work
}

// These variables are the actions without a hook or a package.
var (
	unrelated = Action{Fate: Unrelated}
	keep      = Action{Fate: Keep}
	drop      = Action{Fate: Drop}
	copied    = Action{Fate: Copy}
	expire    = Action{Fate: Expire}
	custom    = Action{Fate: Custom}
)

// by returns the action as the work of a hook.
func (a Action) by(hook string) Action {
	a.Hook = hook
	return a
}

// in returns the action as the work of a package.
func (a Action) in(code string) Action {
	a.Code = code
	return a
}

// IsGeneric reports whether generic code carries the action out.
func (a Action) IsGeneric() bool { return a == drop || a == copied }

// On has the action of each life cycle.
type On [LifeCycles]Action

// except returns the actions with those that differ replaced.
func (o On) except(differences On) On {
	for c, action := range differences {
		if action != (Action{}) {
			o[c] = action
		}
	}
	return o
}
