package admin

import (
	"context"
	"fmt"
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// TenantArchives is what the removal of a tenant needs of archives. Package node/service/archivefeed documents the methods.
type TenantArchives interface {
	HasArchives() (bool, error)
	RetractTenant(ctx context.Context, t api.ArchiveTenant) error
}

const eraseTenantLater = "dormouse archive with --erase-tenant"

// planTenantRemoval returns the plan for removing a tenant, and reports whether archives must remove its readings.
func (s *site) planTenantRemoval(t *access.Tenant, fromArchive bool) (plan api.Plan, retracts bool, err error) {
	plan = api.Plan{
		Summary: fmt.Sprintf("This deletes the tenant %s with its users, tokens, settings, keys and all remaining data.", t.ID),
		Targets: []platform.Target{{Kind: "tenant", ID: fmt.Sprintf("%s/%d", t.ID, t.Created.UnixMilli()), Name: t.ID}},
	}
	hasArchives := false
	if s.Archives != nil {
		hasArchives, err = s.Archives.HasArchives()
	}
	switch {
	case err != nil || !hasArchives:
	case fromArchive:
		plan.Effects = []platform.Effect{{Code: api.EffectEraseData, Message: "The next run of each archive deletes all readings of " +
			"this tenant for good, including those that have expired here. The archive may be their only copy."}}
	default:
		plan.Notices = []string{fmt.Sprintf("The archived readings of the tenant %s stay in the archive. To delete them after the "+
			"tenant has been removed, run %s.", t.ID, eraseTenantLater)}
	}
	return plan, hasArchives && fromArchive, err
}

func (s *site) retractTenant(r *http.Request, t *access.Tenant) error {
	err := s.Archives.RetractTenant(r.Context(), api.ArchiveTenant{ID: t.ID, Created: t.Created.UnixMilli()})
	if err == nil {
		s.audit(r, access.Record{Activity: "archive.tenantErased", What: "tenant/" + t.ID})
	}
	return err
}
