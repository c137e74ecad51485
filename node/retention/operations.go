package retention

import (
	"cmp"
	"slices"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/internal/devicedata/operationexpiry"
)

// operationDefaultKey is the key of a record of wire.ClassMeta in the system group. If the record exists, finished
// operations that match no rule are kept for Days days. Otherwise they do not expire.
var operationDefaultKey = []byte("operations expire")

// Found adds the retention defaults of a newly founded cluster to a batch of the system group. A cluster that an earlier
// release has founded never gets them, so an upgrade deletes no operations.
func Found(b *wire.Batch) {
	const version = 1
	b.Put(wire.ClassMeta, operationDefaultKey, []byte{version})
}

// Defaults returns the retention periods of data that matches no rule. It implements backend.RetentionDefaults.
func (s *Service) Defaults() (platform.RetentionDefaults, error) {
	d := platform.RetentionDefaults{MaximumAge: Days}
	_, found, err := s.group.Get(wire.ClassMeta, operationDefaultKey)
	if found {
		d.OperationMaximumAge = Days
	}
	return d, err
}

// OperationPolicy returns how long a tenant keeps finished operations. tenant is the name as stored in records.
func (s *Service) OperationPolicy(tenant string) (operationexpiry.Policy, error) {
	defaults, defaultsErr := s.Defaults()
	rules, err := s.read(access.Named(tenant))
	rules = slices.DeleteFunc(rules, func(r platform.RetentionRule) bool { return r.DataType != platform.RetainedOperations })
	return operationexpiry.Policy{DefaultDays: defaults.OperationMaximumAge, Rules: rules}, cmp.Or(defaultsErr, err)
}
