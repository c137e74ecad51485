package admin

import (
	"net/http"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

var defaultsPages = map[string]page{
	"GET " + backend.DefaultsPath: {does: "Show the settings that a device of the tenant takes where it has none of its own", answer: "Object"},
	"PUT " + backend.DefaultsPath: {does: "Change device defaults; what is absent stays, null removes one", body: "Object", example: `{"lwm2mRequestTimeout":30000,"serializationFormat":null}`, answer: "Object"},
}

// defaultsResource needs no audit of its own: node/system writes an entry for each default.
func defaultsResource(store backend.DeviceDefaults) resource {
	get := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		values, err := store.Defaults(callerOf(r).Tenant)
		return answer{status: http.StatusOK, media: platform.MediaPlatform, body: values.Append(nil)}, err
	}
	put := func(w http.ResponseWriter, r *http.Request) (answer, error) {
		body, err := readBody(w, r)
		if err != nil {
			return answer{}, err
		}
		change, err := platform.ParseFragments(body)
		if err == nil {
			err = store.ChangeDefaults(r.Context(), callerOf(r), change)
		}
		if err != nil {
			return answer{}, err
		}
		return get(w, r)
	}
	return resource{area: "lwm2m", methods: methods{http.MethodGet: need(access.TenantRead, get), http.MethodPut: need(access.TenantAdmin, put)}}
}
