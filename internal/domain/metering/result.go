package metering

// Flags is a set of remarks on the consumption in one period. The values of its bits are sent between nodes.
type Flags uint16

// These are the flags. All of them except those in remarks make a value incomplete.
const (
	Gap         Flags = 1 << iota // readings are missing, or no reading covers a boundary of the period
	Excess                        // the period has more readings than intervals
	Reset                         // the total has fallen too far for backflow, and the fall counts as nothing
	Rollover                      // the total has passed its maximum
	Discarded                     // a reading was a glitch, and has been ignored
	OtherUnit                     // a reading had another unit, and has been ignored
	Open                          // the period has not ended yet
	Missing                       // the period has no value
	Implausible                   // the value includes a step that is far outside the meter's pattern
	Installed                     // the meter has replaced another one in the period, or was not read in service before it
	Replaced                      // the meter has been replaced in the period
	Excluded                      // the meter also counted directly before or after its time in service
	Unpaired                      // the query does not select the other meter of an exchange in the period
)

const remarks = Rollover | Discarded | Installed | Replaced

// FlagNames holds the names of the flags in the API, in the order of their bits.
var FlagNames = [...]string{
	"gap", "excess", "reset", "rollover", "discarded", "unit", "open", "missing", "implausible",
	"installed", "replaced", "excluded", "unpaired",
}

// Names returns the names of the flags that are set. The result is never nil.
func (f Flags) Names() []string {
	names := []string{}
	for bit, name := range FlagNames {
		if f&(1<<bit) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// Result is the consumption of one device in one period.
type Result struct {
	Value Amount `json:"value,omitzero"` // has no meaning if the flag Missing is set
	// Unallocated is the increase of a total across a gap that ends in this period. It is not part of Value, because
	// nobody knows in which period it was consumed.
	Unallocated Amount `json:"unallocated,omitzero"`
	Readings    int    `json:"readings,omitempty"` // the number of readings that were used
	Flags       Flags  `json:"flags,omitempty"`

	// Awaited says that the meter has yet to upload its readings up to the end of the period. Only the last period of
	// a plan can have it.
	Awaited bool `json:"awaited,omitempty"`

	// OutOfService says that the whole period lies outside the meter's Service. Such a result counts nowhere.
	OutOfService bool   `json:"outOfService,omitempty"`
	Excused      int    `json:"excused,omitempty"` // the period's expected readings outside the Service, less a closing reading
	Dials        *Dials `json:"dials,omitempty"`   // see Meter.WithDials
}

// HasValue reports whether the consumption in the period is known at least in part.
func (r *Result) HasValue() bool { return r.Flags&Missing == 0 }

// IsComplete reports whether Value is the whole consumption in the period.
func (r *Result) IsComplete() bool { return r.Flags&^remarks == 0 }

// Sum combines one device's results for all periods of the plan into a result for the whole range. A period without
// a value counts as a gap, or as open if it has not ended. If the sum of a total has the flag Gap, only the plan
// [Plan.Undivided] shows whether the gap affects the range.
func (p *Plan) Sum(results []Result) (sum Result) {
	hasValue := false
	sum.OutOfService = true
	for i, r := range results {
		sum.Value, sum.Unallocated = sum.Value.Plus(r.Value), sum.Unallocated.Plus(r.Unallocated)
		sum.Readings += r.Readings
		sum.Flags |= r.Flags &^ Missing
		sum.Excused += r.Excused
		sum.OutOfService = sum.OutOfService && r.OutOfService
		sum.Dials = sum.Dials.followedBy(r.Dials)
		switch {
		case r.OutOfService:
		case r.HasValue():
			hasValue = true
		case p.Periods[i].Open:
			sum.Flags |= Open
		default:
			sum.Flags |= Gap
		}
	}
	if !hasValue {
		sum.Flags = sum.Flags&OtherUnit | Missing
	}
	return sum
}

// Tally sums the results of several devices for one period, and counts the devices by the quality of their results.
type Tally struct {
	Value, Unallocated            Amount
	Complete, Incomplete, Missing int
}

// Add adds the result of one more device.
func (t *Tally) Add(r *Result) {
	t.Value, t.Unallocated = t.Value.Plus(r.Value), t.Unallocated.Plus(r.Unallocated)
	switch {
	case r.OutOfService:
	case r.IsComplete():
		t.Complete++
	case r.HasValue():
		t.Incomplete++
	default:
		t.Missing++
	}
}
