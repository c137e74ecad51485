package observe

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// The LwM2M Server object, and its resources Default Minimum Period and Default Maximum Period.
const serverObject, minPeriodResource, maxPeriodResource = 1, 2, 3

// maxAccounts is the number of server accounts of one device whose default periods are remembered.
const maxAccounts = 8

// RenewalDefaults holds what the server knows of a device's Default Minimum Period (/1/x/2) and Default Maximum
// Period (/1/x/3). The device applies them to observations without a pmin or pmax (OMA Core 5.1.2).
type RenewalDefaults []account

// account holds the default periods of one instance of the Server object in seconds. 0 means none or unknown.
type account struct {
	instance   uint16
	pmin, pmax uint32
}

// IsDefaultPeriod reports whether p is the Default Minimum Period or Default Maximum Period of a server account.
func IsDefaultPeriod(p lwm2m.Path) bool {
	return p.IsResource() && p.Object() == serverObject && (p.Resource() == minPeriodResource || p.Resource() == maxPeriodResource)
}

// Set records the value of the resource p, for which IsDefaultPeriod must be true, and reports whether d has
// changed. A value that is not a positive number of seconds makes the period unknown.
func (d *RenewalDefaults) Set(p lwm2m.Path, seconds int64) (changed bool) {
	i := slices.IndexFunc(*d, func(a account) bool { return a.instance == p.Instance() })
	if i < 0 {
		if seconds <= 0 || len(*d) == maxAccounts {
			return false
		}
		i = len(*d)
		*d = append(*d, account{instance: p.Instance()})
	}
	before := (*d)[i]
	if value := uint32(min(max(seconds, 0), math.MaxUint32)); p.Resource() == minPeriodResource {
		(*d)[i].pmin = value
	} else {
		(*d)[i].pmax = value
	}
	changed = (*d)[i] != before
	*d = slices.DeleteFunc(*d, func(a account) bool { return a.pmin == 0 && a.pmax == 0 })
	return changed
}

// Forget makes the periods at and below p unknown, and reports whether d has changed.
func (d *RenewalDefaults) Forget(p lwm2m.Path) (changed bool) {
	for _, a := range slices.Clone(*d) {
		for _, resource := range [...]uint16{minPeriodResource, maxPeriodResource} {
			if period := lwm2m.NewPath(serverObject, a.instance, resource); p.Contains(period) && d.Set(period, 0) {
				changed = true
			}
		}
	}
	return changed
}

// Periods returns the default pmin and pmax of a device with the given object list, or 0 for a period that is
// unknown. The server cannot tell which of several server accounts is its own. It therefore assumes the longest
// periods, and knows of no pmax unless each listed account has one.
func (d RenewalDefaults) Periods(list *link.ObjectList) (pmin, pmax time.Duration) {
	var listed RenewalDefaults
	for _, o := range list.Objects {
		if o.Path.Len() == 2 && o.Path.Object() == serverObject {
			a := account{}
			if i := slices.IndexFunc(d, func(a account) bool { return a.instance == o.Path.Instance() }); i >= 0 {
				a = d[i]
			}
			listed = append(listed, a)
		}
	}
	if listed == nil { // some devices do not list their server accounts
		listed = d
	}
	for _, a := range listed {
		pmin = max(pmin, time.Duration(a.pmin)*time.Second)
		pmax = max(pmax, time.Duration(a.pmax)*time.Second)
	}
	if slices.ContainsFunc(listed, func(a account) bool { return a.pmax == 0 }) {
		return pmin, 0
	}
	return pmin, pmax
}

// Append appends the encoded RenewalDefaults to dst (docs/formats/endpoint.md). An empty list appends nothing.
func (d RenewalDefaults) Append(dst []byte) []byte {
	for _, a := range d {
		dst = binary.BigEndian.AppendUint16(dst, a.instance)
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(a.pmin)), uint64(a.pmax))
	}
	return dst
}

// ParseRenewalDefaults decodes what RenewalDefaults.Append encoded, reading up to the end of f. If the bytes are
// malformed, it marks f as failed.
func ParseRenewalDefaults(f *wire.Fields) (d RenewalDefaults) {
	for f.Len() > 0 && !f.CutOff() && len(d) < maxAccounts {
		instance := f.Uint16()
		pmin := f.Uvarint()
		pmax := f.Uvarint()
		if max(pmin, pmax) > math.MaxUint32 {
			f.Fail()
		}
		d = append(d, account{instance, uint32(pmin), uint32(pmax)})
	}
	return d
}
