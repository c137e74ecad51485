package web

import (
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// The pages below tenants/{tenant} show a platform admin another tenant. Their forms and links must stay in that tenant.

// TenantURL returns the URL of a tenant's page.
func TenantURL(id string) string { return Root + "tenants/" + url.PathEscape(id) }

// OtherTenant returns the tenant that the page's address names, or "" if the page is about the user's own tenant.
func (v *Visit) OtherTenant() string {
	if v.PathValue("tenant") == v.User.Tenant {
		return ""
	}
	return v.PathValue("tenant")
}

// OtherTenant is Visit.OtherTenant for templates.
func (f *Frame) OtherTenant() string {
	if f.visit == nil || f.visit.User == nil {
		return ""
	}
	return f.visit.OtherTenant()
}

// InShownTenant returns a visit whose API requests act in the tenant that the page shows. It returns an error if that
// is another tenant that does not exist, or if the user is not a platform admin.
func (v *Visit) InShownTenant() (*Visit, error) {
	tenant := v.OtherTenant()
	if tenant == "" {
		return v, nil
	}
	err := v.User.Must(access.PlatformAdmin)
	if err != nil {
		return nil, err
	}
	acting := *v
	acting.User = new(*v.User)
	acting.User.Tenant = tenant
	acting.Request = v.WithContext(api.As(v.Context(), acting.User))
	return &acting, v.Get(platform.TenantAddress(tenant), nil, nil)
}
