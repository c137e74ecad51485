package parquetarchive

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/internal/domain/retraction"
	"dormouse/node/api/access"
)

// TenantErasure asks a run to delete the readings of a tenant that has been removed. The cluster no longer knows such a
// tenant, and may have given its ID to another one, so only the archive can tell which readings are meant.
type TenantErasure struct {
	// Partition is the part of the folder's name after "tenant=". It is empty if nothing is to be erased.
	Partition string
	// Confirm is called before anything is changed, if the partition has files. An error ends the run.
	Confirm func(RemovedTenant) error
}

// RemovedTenant describes what an archive has of a tenant that has been removed.
type RemovedTenant struct {
	Partition   string
	Removed     int64 // Unix milliseconds
	Days        int   // the number of files
	First, Last retraction.Day
}

// planTenantErasure returns the retraction that carries out r.Erase, if there is anything to erase.
func (r *run) planTenantErasure(now int64) ([]retraction.Entry, error) {
	if r.Erase.Partition == "" {
		return nil, nil
	}
	p := r.partitionsByName()[r.Erase.Partition]
	if p == nil || p.Ended == 0 {
		return nil, fmt.Errorf("%q is not the partition of a removed tenant; the removed tenants that have readings are: %s",
			r.Erase.Partition, cmp.Or(strings.Join(r.removedPartitions(), ", "), "none"))
	}
	days := slices.Sorted(maps.Keys(p.files))
	if len(days) == 0 {
		return nil, nil
	}
	err := r.Erase.Confirm(RemovedTenant{Partition: p.Name, Removed: p.Ended, Days: len(days), First: days[0], Last: days[len(days)-1]})
	e := retraction.WholeTenant(access.Stored(p.Tenant.ID), p.Tenant.Created)
	e.Sequence = time.UnixMilli(now).UnixMicro()
	return []retraction.Entry{e}, err
}

// removedPartitions returns the names of the partitions of removed tenants that have files.
func (s *state) removedPartitions() (names []string) {
	for _, p := range s.Partitions {
		if p.Ended != 0 && len(p.files) > 0 {
			names = append(names, p.Name)
		}
	}
	return names
}
