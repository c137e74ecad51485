package services

import (
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/wire"
)

// Growth says what the number of a class's records depends on.
type Growth uint8

// These constants are the valid values of Growth.
const (
	PerObject Growth = iota + 1 // each device or managed object has a limited number of records
	ByLimit                     // a fixed limit rejects or replaces records
	ByAge                       // records are deleted when they reach an age
	AsIndex                     // each record refers to a record of another class, and goes with it or is swept afterwards
	ByUser                      // only the requests of users add lasting records
)

// Bound declares what keeps the records of a class from accumulating while a fleet of a constant size grows older.
type Bound struct {
	Growth Growth
	// Rule names the limit or the mechanism, and any exception.
	Rule string
}

// CheckBounds verifies that exactly the given classes declare a complete Bound. The error lists all violations.
func CheckBounds(bounds map[wire.Class]Bound, classes []wire.Class) error {
	var faults []error
	for _, class := range classes {
		if b := bounds[class]; b.Growth == 0 || b.Rule == "" {
			faults = append(faults, fmt.Errorf("the record class %c must declare what limits the number of its records", class))
		}
	}
	for class := range bounds {
		if !slices.Contains(classes, class) {
			faults = append(faults, fmt.Errorf("the record class %c declares a limit, but does not exist", class))
		}
	}
	return errors.Join(faults...)
}
