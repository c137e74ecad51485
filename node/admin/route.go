package admin

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"dormouse/node/api/access"
)

// RouteSet is the routes of one feature, for Options.Routes. The file of the feature has a
// function that returns it, such as BulkOperationRoutes. The zero RouteSet has no routes.
type RouteSet struct {
	routes func(*site) []route
}

// route is the one declaration of a method of a path. The server, the checks of parameters and
// quotas, the audit and the OpenAPI document all follow from it.
type route struct {
	id     string // the operationId, a verb with its object; generated clients name a function after it
	method string
	path   string // a pattern of http.ServeMux
	serve  guarded
	scope  scopeClass // how the route treats users who are limited to device groups

	selects selecting // gives the route the query parameters device, group and filter

	summary      string      // a sentence without its full stop
	query        string      // names of parameters of openapi.json, with blanks between them
	parameters   []parameter // query parameters that openapi.json does not have
	required     string      // names of the query parameters that every request needs, with blanks between them
	optionalBody bool        // a request may omit the body
	event        *schema     // of the data of each server-sent event
	body         *schema     // of a JSON body
	example      string      // of that body; tests send it
	form         tree        // schemas of a body that is no JSON, by media type
	status       int         // of success; 0 is 200, or 204 if there is no answer
	answer       *schema     // of a JSON answer
	text         string      // media types of an answer that is no JSON, with blanks between them
	otherAnswers answers     // JSON answers with another status, such as that of a dry run

	// audit is the activity of the entry that each success adds to the audit, with the caller and
	// the answer. It is "" if the route changes nothing, or if its store writes the entry.
	audit  string
	before handler // answers the state before the change, for that entry; nil for something new

	plans bool // the handler changes nothing, and returns the result of planned

	quotaFree   bool   // a POST or PUT that a tenant may send when its quota of stored bytes is used up
	freeMembers string // members that a PUT may lengthen then, with blanks between them
	changesMany bool   // the number of items that a request changes has no small limit; see site.withTimeout
	transient   bool   // the handler obeys the processing mode TRANSIENT
	anyAccept   bool   // the handler answers a client that accepts no JSON too
	wholeTables bool   // a table without a pageSize is streamed, and has no time limit
	tables      bool   // the handler answers a client that accepts CSV or Excel too

	purpose access.Purpose // of the login

	version *versioning // set for the routes of editableResources

	// onlyItsMethod is for a POST whose path could also name an item. Other methods reach that item.
	onlyItsMethod bool

	// All routes of a path have the same area and limit.
	area  string // the tag in the document, and the first half of "error" in a refusal
	limit limit
}

// answers are schemas by HTTP status.
type answers map[int]*schema

// parameter is a query parameter that a feature declares itself.
type parameter struct {
	name, description string
	schema            tree
	filter            bool // it narrows what the request reads or changes; see filterNames
}

// parameterNames lists all query parameters of the route.
func (r *route) parameterNames() []string {
	names := strings.Fields(r.query)
	for _, p := range r.parameters {
		names = append(names, p.name)
	}
	return names
}

// inArea sets the area of the routes that name none.
func inArea(area string, routes []route) []route {
	for i := range routes {
		routes[i].area = cmp.Or(routes[i].area, area)
	}
	return routes
}

// mount serves the routes of all sets.
func (s *site) mount(mux *http.ServeMux, sets []RouteSet) {
	s.filters = strings.Fields(sharedFilters)
	for _, set := range sets {
		if set.routes == nil {
			continue
		}
		for _, r := range set.routes(s) {
			s.add(&r)
		}
	}
	s.markEditable()
	for path, res := range s.table {
		if path == "/" {
			mux.Handle(path, s.orNothing(res))
		} else if post := res.methods[http.MethodPost]; post != nil && post.onlyItsMethod {
			mux.Handle("POST "+path, s.limited(res))
		} else {
			mux.Handle(path, s.limited(res))
		}
	}
}

// add takes a route into the table. A faulty declaration is a programming error, so it panics.
func (s *site) add(r *route) {
	res, found := s.table[r.path]
	if !found {
		res = resource{area: r.area, limit: r.limit, methods: map[string]*route{}}
		s.table[r.path] = res
	}
	switch name := "admin: " + r.method + " " + r.path; {
	case r.id == "" || r.summary == "" || r.area == "" || r.serve.do == nil && r.serve.raw == nil:
		panic(name + " needs an id, a summary, an area and a handler")
	case r.scope != denied && r.scope != neutral && r.scope != filtered:
		panic(name + " must declare how it treats users who are limited to device groups: set scope to denied, neutral or filtered")
	case res.methods[r.method] != nil:
		panic(name + " is declared twice")
	case res.area != r.area || res.limit != r.limit:
		panic(name + " must have the same area and limit as the other routes with the same path")
	}
	if r.selects != 0 {
		s.addSelection(r)
	}
	res.methods[r.method] = r
	for _, p := range r.parameters {
		if p.filter {
			s.filters = append(s.filters, p.name)
		}
	}
}

// Route is a method of a resource, with who may ask for it.
type Route struct {
	Pattern string // of http.ServeMux, without a method
	Method  string
	Needs   access.Permissions
	Open    bool // without a login
	Plans   bool // it has a preview, and binds consent to its plan
	// Scope is how the route treats users who are limited to device groups: "denied", "neutral" or "filtered".
	Scope string
}

// Routes are all that a handler with the options serves, in order.
func Routes(o Options) (list []Route) {
	s, _ := newSite(o)
	for pattern, r := range s.table {
		for name, m := range r.methods {
			list = append(list, Route{pattern, name, m.serve.needs, m.serve.open, m.plans, string(m.scope)})
		}
	}
	slices.SortFunc(list, func(a, b Route) int {
		return cmp.Or(cmp.Compare(a.Pattern, b.Pattern), cmp.Compare(a.Method, b.Method))
	})
	return list
}
