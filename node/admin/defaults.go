package admin

import (
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// defaultsRoutes returns the API routes that read and change a tenant's default device settings.
// Package node/core/system writes an audit entry for each changed default.
func (s *site) defaultsRoutes(store api.DeviceDefaults) []route {
	if store == nil {
		return nil
	}
	get := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		values, err := store.Defaults(callerOf(r).Tenant)
		return answer{status: http.StatusOK, media: platform.MediaPlatform, body: values.Append(nil)}, err
	}
	put := func(w http.ResponseWriter, r *http.Request) (answer, error) {
		change, err := parseBody(w, r, platform.ParseFragments)
		if err == nil {
			err = store.ChangeDefaults(r.Context(), callerOf(r), change)
		}
		if err != nil {
			return answer{}, err
		}
		return get(w, r)
	}
	settings := defaultsSchema()
	return inArea("lwm2m", []route{
		{id: "getDeviceDefaults", method: "GET", path: api.DefaultsPath, serve: need(access.TenantRead, get), scope: denied,
			summary: "Show the tenant's default device settings, which apply where a device has no setting of its own", answer: settings},
		{id: "updateDeviceDefaults", method: "PUT", path: api.DefaultsPath, serve: need(access.TenantAdmin, put), scope: denied,
			summary: "Change the default device settings; omitted fields keep their values, and null removes a default", body: settings,
			example: `{"lwm2mRequestTimeout":30000,"serializationFormat":null}`, answer: settings},
	})
}
