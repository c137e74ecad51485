package admin

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	mediaOption  = "option"
	mediaOptions = "optioncollection"
)

// tenantOptions holds the HTTP handlers of the tenant option routes. The option store writes each
// change to the audit log.
type tenantOptions struct{ store api.TenantOptions }

// optionRoutes returns the API routes that manage tenant options, which are key-value strings that
// clients store for a tenant.
func (s *site) optionRoutes(store api.TenantOptions) []route {
	if store == nil {
		return nil
	}
	t := tenantOptions{store}
	return inArea("tenant", []route{
		{id: "listOptions", method: "GET", path: optionsPath, serve: authenticated(withInput(pagingOf, t.list)), scope: denied,
			summary: "List the options that clients have stored for the tenant", query: pagingParams, answer: pageSchema("options", shared("Option"))},
		{id: "createOption", method: "POST", path: optionsPath, serve: need(access.TenantAdmin, withBody(t.put)), scope: denied,
			summary: "Store an option", body: shared("Option"), example: `{"category":"ui","key":"theme","value":"dark"}`, answer: shared("Option")},
		{id: "getOption", method: "GET", path: optionsPath + "/{category}/{key}", serve: authenticated(t.get), scope: denied,
			summary: "Show an option", answer: shared("Option")},
		{id: "setOption", method: "PUT", path: optionsPath + "/{category}/{key}", serve: need(access.TenantAdmin, withBody(t.put)), scope: denied,
			summary: "Store the value of an option", body: shared("Option"), example: `{"value":"dark"}`, answer: shared("Option")},
		{id: "deleteOption", method: "DELETE", path: optionsPath + "/{category}/{key}", serve: need(access.TenantAdmin, t.remove), scope: denied,
			summary: "Remove an option"},
	})
}

func (t tenantOptions) list(_ http.ResponseWriter, r *http.Request, g paging) (answer, error) {
	read := func(after string, limit int) ([]api.Option, error) {
		return t.store.List(callerOf(r), after, limit)
	}
	list, err := cut(g.page(), read, (*api.Option).Name)
	return pageOf(r, "options", mediaOptions, g, list, appendOption, err)
}

func (t tenantOptions) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	o, err := t.store.Get(callerOf(r), optionOfPath(r).Name())
	return itemOf(r, mediaOption, &o, appendOption, err)
}

// put creates or replaces a tenant option. Like Cumulocity, it responds with status 200 even for a new
// option.
func (t tenantOptions) put(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	members, err := platform.ParseFragments(body)
	if err == nil {
		err = members.Only("category", "key", "value", "self")
	}
	if err != nil {
		return answer{}, err
	}
	o := optionOfPath(r)
	valueIsText := bytes.HasPrefix(members.Get("value"), []byte(`"`))
	if json.Unmarshal(body, o) != nil || !valueIsText {
		return answer{}, api.Refuse(api.ErrUnprocessable, "A tenant option must have the string fields \"category\", \"key\" and \"value\".")
	}
	if r.Method == http.MethodPut && o.Name() != optionOfPath(r).Name() {
		return answer{}, api.Refuse(api.ErrUnprocessable, "The category and key in the request body must match those in the URL.")
	}
	return itemOf(r, mediaOption, o, appendOption, t.store.Put(r.Context(), callerOf(r), *o))
}

func (t tenantOptions) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, t.store.Remove(r.Context(), callerOf(r), optionOfPath(r).Name())
}

// optionOfPath returns an option with the category and the key of the request's path.
func optionOfPath(r *http.Request) *api.Option {
	return &api.Option{Category: r.PathValue("category"), Key: r.PathValue("key")}
}

func appendOption(dst []byte, o *api.Option, base string) []byte {
	text, _ := json.Marshal(struct { // encoding strings cannot fail
		Self string `json:"self"`
		*api.Option
	}{base + optionsPath + "/" + url.PathEscape(o.Category) + "/" + url.PathEscape(o.Key), o})
	return append(dst, text...)
}
