package login

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api"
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

// EachChange implements api.Access. It decodes only the records that contain one of the texts, so that it can search a
// full log quickly.
func (s *Service) EachChange(by *access.Principal, within api.Span, texts []string, visit func(*access.Entry) bool) (trimmed time.Time, err error) {
	err = by.Must(access.AuditRead)
	if err != nil {
		return trimmed, err
	}
	log := access.ChangeLog.Of(by.Tenant)
	err = s.group.Scan(wire.ClassAudit, access.AuditOf(log), nil, false, func(key, value []byte) (bool, error) {
		_, id, _ := access.AuditOfKey(key)
		oldest, err := access.ParseEntry(by.Tenant, id, value)
		if oldest.Number > 1 {
			trimmed = id.Time()
		}
		return false, err
	})
	if err != nil {
		return trimmed, err
	}
	var wanted [][]byte
	for _, text := range texts {
		wanted = append(wanted, []byte(text))
	}
	return trimmed, s.group.Scan(wire.ClassAudit, access.AuditOf(log), nil, true, func(key, value []byte) (bool, error) {
		_, id, _ := access.AuditOfKey(key)
		if !within.Has(id.Time()) || !slices.ContainsFunc(wanted, func(text []byte) bool { return bytes.Contains(value, text) }) {
			return !id.Time().Before(within.From), nil
		}
		e, err := access.ParseEntry(by.Tenant, id, value)
		return err == nil && visit(&e), err
	})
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
