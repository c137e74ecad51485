package login

import (
	"cmp"
	"slices"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
)

// Audit lists entries of the tenant that he acts in, newest first, at most limit of
// them that are older than the one called before; 0: from the newest on.
func (s *Service) Audit(by *access.Principal, before access.AuditID, limit int) (list []access.Entry, err error) {
	if err := by.Must(access.AuditRead); err != nil || limit <= 0 {
		return nil, err
	}
	for log := range access.AuditLogs {
		part, err := s.readAudit(log, by.Tenant, before, limit)
		if err != nil {
			return nil, err
		}
		list = append(list, part...)
	}
	slices.SortFunc(list, func(a, b access.Entry) int { return cmp.Compare(b.ID, a.ID) })
	return list[:min(limit, len(list))], nil
}

func (s *Service) readAudit(log access.AuditLog, tenant string, before access.AuditID, limit int) (list []access.Entry, err error) {
	var from []byte
	if before != 0 {
		from = access.AuditKey(log.Of(tenant), before)
	}
	err = s.group.Scan(wire.ClassAudit, access.AuditOf(log.Of(tenant)), from, true, func(key, value []byte) (bool, error) {
		_, id, _ := access.AuditOfKey(key)
		e, err := access.ParseEntry(tenant, id, value)
		list = append(list, e)
		return len(list) < limit, err
	})
	return list, err
}
