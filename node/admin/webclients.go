package admin

import (
	"cmp"
	"net/http"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/internal/util/release"
	"dormouse/node/api"
)

// The API paths that Cumulocity web clients read when they start.

const (
	loginPath         = "/tenant/loginOptions"
	optionsPath       = "/tenant/options"
	systemOptionsPath = "/tenant/system/options"
)

// startRoutes returns the routes that Cumulocity web clients call at start-up, before they display
// anything.
func (s *site) startRoutes(version string) []route {
	version = cmp.Or(version, release.Version)
	system := []option{{"system", "version", version}, {"two-factor-authentication", "enabled", "false"},
		{"device-control", "bulkoperation.creationramp", "0"}, {"device-control", "bulkoperation.maxcreationramp", strconv.Itoa(platform.MaxCreationRamp)}}
	return inArea("tenant", []route{
		{id: "listApplications", method: "GET", path: "/application/applicationsByUser/{user}", serve: authenticated(listAllOptions("applications", []option{})), scope: neutral,
			summary: "List applications; the list is always empty because this server hosts no applications", answer: pageSchema("applications", shared("Application")), area: "application"},
		{id: "getCurrentApplication", method: "GET", path: "/application/currentApplication", serve: authenticated(currentApplication), scope: neutral,
			summary: "Always responds with 403, because only a microservice has a current application", status: http.StatusForbidden, answer: shared("Error"),
			area: "application"},
		{id: "getLoginOptions", method: "GET", path: loginPath, serve: public(loginOptions), scope: neutral,
			summary: "List the available login methods", answer: shared("LoginOptions")},
		{id: "listSystemOptions", method: "GET", path: systemOptionsPath, serve: authenticated(listAllOptions("options", system)), scope: neutral,
			summary: "List the system options that Cumulocity IoT clients read at startup", answer: pageSchema("options", shared("Option"))},
		{id: "getSystemOption", method: "GET", path: systemOptionsPath + "/{category}/{key}", serve: authenticated(getOneOption(system)), scope: neutral,
			summary: "Show a system option", answer: shared("Option")},
	})
}

// option is a Cumulocity system option. Its value is always a string.
type option api.Option

// loginOptions responds with the supported login methods, which tell an unauthenticated client that it
// can log in with a password.
func loginOptions(_ http.ResponseWriter, r *http.Request) (answer, error) {
	self := baseOf(r) + loginPath
	return jsonAnswer(platform.MediaPlatform, map[string]any{"self": self, "loginOptions": []map[string]any{{
		"id": "basic", "self": self + "/basic", "type": "BASIC", "userManagementSource": "INTERNAL", "visibleOnLoginPage": true,
	}}}, nil)
}

// currentApplication always responds with status 403, as Cumulocity does for everyone except the
// bootstrap user of a microservice.
func currentApplication(http.ResponseWriter, *http.Request) (answer, error) {
	return answer{}, api.Refuse(api.ErrForbidden, "Only a microservice has a current application, and this server does not host microservices.")
}

// listAllOptions returns a handler that responds with the whole list as a single page, in the JSON
// field with the given name.
func listAllOptions(name string, list []option) handler {
	return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		return jsonAnswer(platform.MediaPlatform, map[string]any{"self": baseOf(r) + r.URL.RequestURI(), name: list,
			"statistics": map[string]int{"currentPage": 1, "pageSize": platform.MaxPageSize, "totalPages": 1}}, nil)
	}
}

func getOneOption(list []option) handler {
	return func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		category := r.PathValue("category")
		key := r.PathValue("key")
		for _, o := range list {
			if o.Category == category && o.Key == key {
				return jsonAnswer(platform.MediaPlatform, o, nil)
			}
		}
		return answer{}, api.Refuse(api.ErrNotFound, "There is no option %s/%s.", category, key)
	}
}
