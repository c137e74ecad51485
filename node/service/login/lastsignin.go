package login

import (
	"errors"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// SignIns tells when the users of a tenant have last begun a session.
type SignIns struct {
	Last map[string]time.Time `json:"lastSignIns"` // by user name
}

// SignInsPath returns the API path of a tenant's SignIns.
func SignInsPath(tenant string) string { return "/user/" + url.PathEscape(tenant) + "/signIns" }

// SignIns reads the last sign-ins of the tenant's users from the audit log. It omits a user whose sign-ins the log no
// longer has, and ignores those of a deleted user who had the same name.
func (s *Service) SignIns(by *access.Principal) (SignIns, error) {
	err := by.Must(access.AuditRead)
	if err != nil {
		return SignIns{}, err
	}
	last := map[string]time.Time{}
	err = s.group.Scan(wire.ClassAudit, access.AuditOf(access.SessionLog.Of(by.Tenant)), nil, false, func(key, value []byte) (bool, error) {
		_, id, _ := access.AuditOfKey(key)
		e, err := access.ParseEntry(by.Tenant, id, value)
		if e.Activity == "token.created" {
			last[strings.TrimPrefix(e.What, "user/")] = id.Time()
		}
		return true, err
	})
	if err != nil {
		return SignIns{}, err
	}
	for name, at := range last {
		u, err := s.found(by.Tenant, name)
		if errors.Is(err, api.ErrNotFound) || at.Before(u.Created) {
			delete(last, name)
		} else if err != nil {
			return SignIns{}, err
		}
	}
	return SignIns{last}, nil
}
