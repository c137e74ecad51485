package api

import (
	"cmp"
	"context"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/human"
)

const (
	// ErasureResource is the last segment of the path of one device's erasure, below platform.DevicesPath.
	ErasureResource = "erasure"
	// ErasuresPath lists the erasures of all tenants, and repeats them after a restore.
	ErasuresPath = "/cluster/erasures"
	// MaxErasures is the largest number of erasures in an [ErasureList].
	MaxErasures = 200
	// EffectEraseData is the code of the confirmation that an erasure needs.
	EffectEraseData = "erase-data"
)

// Erasure says up to which time a tenant has erased the data of an endpoint name.
type Erasure struct {
	Tenant     string    `json:"tenant"`
	Endpoint   string    `json:"endpoint"`
	Source     string    `json:"source"`         // the ID of the device, which follows from its name
	Until      time.Time `json:"until,omitzero"` // data before this time is erased; zero for a device that has only moved
	ErasedAt   time.Time `json:"erasedAt,omitzero"`
	Unfinished bool      `json:"unfinished,omitempty"`
	Discarded  uint64    `json:"discardedReadings,omitempty"`

	FormerTenants []FormerTenant  `json:"formerTenants,omitempty"`
	Misdated      []MisdatedRange `json:"misdated,omitempty"`
}

// MisdatedRange has the dates [From, To) whose data an erasure has removed too, because a fast clock had dated it ahead.
type MisdatedRange struct {
	From  time.Time `json:"from"`
	To    time.Time `json:"to"`
	Until time.Time `json:"until"` // the cut-off that this erasure has set
}

// FormerTenant is a tenant out of which a device has moved, and which an erasure must reach.
type FormerTenant struct {
	Tenant string    `json:"tenant"`
	Left   time.Time `json:"left"`           // tells apart tenants that have had the same ID
	Until  time.Time `json:"until,omitzero"` // the device's data before this time is erased in that tenant; zero if none is
}

// ErasureList is one page of the erasures of all tenants.
type ErasureList struct {
	Erasures []Erasure `json:"erasures"`
	After    string    `json:"after,omitempty"` // the query parameter that selects the next page; empty on the last page
}

// RepeatedErasures lists the erasures that a cluster lacked, and has begun.
type RepeatedErasures struct {
	Repeated []Erasure `json:"repeated,omitempty"`
}

// ErasureRequest asks to erase what a device has reported and done before a time.
type ErasureRequest struct {
	Until   time.Time `json:"until"`
	Zone    string    `json:"zone,omitempty"`    // in which the confirmation shows Until
	Deleted bool      `json:"deleted,omitempty"` // the endpoint name need not belong to a device any more

	// One of these is required if a device that this one has replaced has data from before Until.
	IncludeReplaced bool `json:"includeReplaced,omitempty"`
	SpareReplaced   bool `json:"spareReplaced,omitempty"`
}

// DeviceErasure says up to which time the data of one device is erased. It is zero if nothing is.
type DeviceErasure struct {
	Until      time.Time `json:"until,omitzero"`
	ErasedAt   time.Time `json:"erasedAt,omitzero"`
	Unfinished bool      `json:"unfinished,omitempty"`
	Discarded  uint64    `json:"discardedReadings"`
}

// ErasureResult is the response to an [ErasureRequest].
type ErasureResult struct {
	DeviceErasure
	Erased   ErasureCounts `json:"erased"`
	NoDevice bool          `json:"noDevice,omitempty"` // the tenant has no device with the endpoint name
	Replaced []string      `json:"replaced,omitempty"` // the endpoint names of the replaced devices that were included
}

// ErasureEntry is what the audit log says about the erasure of one device.
type ErasureEntry struct {
	Device   ids.Object    `json:"-"`
	Tenant   string        `json:"tenant"`
	Endpoint string        `json:"endpointId"`
	Until    time.Time     `json:"until"`
	Erased   ErasureCounts `json:"erased"`
}

// ErasureAuditor commits the entries to the audit log, and calls erase only if that has succeeded.
type ErasureAuditor func(ctx context.Context, entries []ErasureEntry, erase func(context.Context) error) error

// ErasureCounts are the numbers of the items that an erasure removes.
type ErasureCounts struct {
	Measurements  int64 `json:"measurements"`
	Events        int64 `json:"events"`
	ClearedAlarms int64 `json:"clearedAlarms"`
	Operations    int64 `json:"operations"`
	Payloads      int64 `json:"payloads"`
	DeadLetters   int64 `json:"deadLetters"`
	LastValues    int64 `json:"lastValues"`
}

// Plus returns the sums of both counts.
func (n ErasureCounts) Plus(m ErasureCounts) ErasureCounts {
	return ErasureCounts{
		n.Measurements + m.Measurements, n.Events + m.Events, n.ClearedAlarms + m.ClearedAlarms, n.Operations + m.Operations,
		n.Payloads + m.Payloads, n.DeadLetters + m.DeadLetters, n.LastValues + m.LastValues,
	}
}

// String lists all counts for a sentence.
func (n ErasureCounts) String() string { return n.listFrom(0) }

// WithoutZeros lists the counts that are not zero.
func (n ErasureCounts) WithoutZeros() string { return cmp.Or(n.listFrom(1), "no stored data") }

// listFrom lists the counts that are at least as large as the argument.
func (n ErasureCounts) listFrom(least int64) string {
	var listed []string
	for _, kind := range []struct {
		count int64
		noun  string
	}{
		{n.Measurements, "measurement"}, {n.Events, "event"}, {n.ClearedAlarms, "cleared alarm"}, {n.Operations, "finished operation"},
		{n.Payloads, "payload"}, {n.DeadLetters, "dead letter"}, {n.LastValues, "last value"},
	} {
		if kind.count >= least {
			listed = append(listed, human.Count(kind.count, kind.noun))
		}
	}
	return strings.Join(listed, ", ")
}
