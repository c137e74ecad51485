package admin_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/decoders"
	"dormouse/node/service/devicetypes/devicetypestest"
	"dormouse/node/service/profiles"
	"dormouse/node/service/retention"
	"dormouse/node/service/settings"
)

// allFeatures are options with every route. Their handlers are not to be called.
func allFeatures() admin.Options {
	return admin.Options{
		Access: accesstest.Everybody{}, Cluster: calm{}, Processes: calm{}, Doctor: calm{}, Metrics: http.NotFoundHandler(),
		Protocols: devicetypestest.New(), Decoders: new(decoders.Service), Retention: retention.New(nil), Upkeep: untouched{},
		Profiles: profiles.New(nil), Storage: new(storage), Defaults: settings.Defaults{}, TenantOptions: settings.NewOptions(nil),
		Telemetry: func(string) api.Telemetry { return nil },
		Refusals:  func(context.Context, string) (api.Refusals, error) { return api.Refusals{}, nil },
		Routes:    declaredRoutes(),
	}
}

// apiDocument is the OpenAPI document of allFeatures.
type apiDocument struct {
	Paths      map[string]map[string]described
	Components struct {
		Parameters map[string]describedParameter
	}

	whole object
	mux   *http.ServeMux // finds the pattern of a request

	mu      sync.Mutex
	schemas *jsonschema.Compiler
}

var theDocument = sync.OnceValue(func() *apiDocument {
	w := httptest.NewRecorder()
	admin.NewHandler(allFeatures()).ServeHTTP(w, httptest.NewRequest("GET", "http://localhost"+admin.DocumentPath, nil))
	d := &apiDocument{mux: http.NewServeMux(), schemas: jsonschema.NewCompiler()}
	whole, err := jsonschema.UnmarshalJSON(w.Body)
	if err == nil {
		addResponsesOnRequest(whole.(object))
		err = json.Unmarshal(platform.Encode(whole), d)
	}
	if err == nil {
		closeObjects(whole.(map[string]any)["components"])
		d.whole = whole.(object)
		d.schemas.DefaultDraft(jsonschema.Draft2020)
		err = d.schemas.AddResource("openapi.json", whole)
	}
	if err != nil {
		panic(err)
	}
	last := ""
	for _, r := range admin.Routes(allFeatures()) {
		if r.Pattern != last {
			d.mux.Handle(r.Pattern, http.NotFoundHandler())
		}
		last = r.Pattern
	}
	return d
})

// object is a decoded JSON object.
type object = map[string]any

// addResponsesOnRequest lists the responses that a client must ask for among the usual ones.
func addResponsesOnRequest(document object) {
	for _, item := range document["paths"].(object) {
		for _, operation := range item.(object) {
			usual := operation.(object)["responses"].(object)
			onRequest, _ := operation.(object)["x-responses-on-request"].(object)
			for status, response := range onRequest {
				if usual[status] == nil {
					usual[status] = response
				}
				maps.Copy(usual[status].(object)["content"].(object), response.(object)["content"].(object))
			}
		}
	}
}

// closeObjects forbids members that a schema does not name, unless it allows them expressly.
// Clients ignore such members, but a generated client would lack them.
func closeObjects(value any) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			closeObjects(item)
		}
	case map[string]any:
		if v["type"] == "object" && v["properties"] != nil && v["additionalProperties"] == nil {
			v["additionalProperties"] = false
		}
		for _, member := range v {
			closeObjects(member)
		}
	}
}

func documentPath(pattern string) string { return strings.ReplaceAll(pattern, "...}", "}") }

func (d *apiDocument) operation(method, pattern string) (op described, found bool) {
	op, found = d.Paths[documentPath(pattern)][strings.ToLower(method)]
	return op, found
}

// validate checks JSON against the schema at a place of an operation, such as responses/200.
func (d *apiDocument) validate(method, pattern, place, body string) error {
	escape := strings.NewReplacer("~", "~0", "/", "~1", "{", "%7B", "}", "%7D").Replace
	at := fmt.Sprintf("paths/%s/%s/%s", escape(documentPath(pattern)), strings.ToLower(method), place)
	if place == "" {
		at = "components/responses/Refused"
	}
	d.mu.Lock()
	schema, err := d.schemas.Compile("openapi.json#/" + at + "/content/application~1json/schema")
	d.mu.Unlock()
	if err != nil {
		return err
	}
	instance, err := jsonschema.UnmarshalJSON(strings.NewReader(body))
	if err != nil {
		return err
	}
	return schema.Validate(instance)
}

// checkAnswer checks a JSON answer against the document. world.do calls it, so it sees the
// answers of all tests.
func checkAnswer(t *testing.T, request *http.Request, r reply) {
	t.Helper()
	d := theDocument()
	_, pattern := d.mux.Handler(request)
	op, found := d.operation(request.Method, pattern)
	response := op.Responses[fmt.Sprint(r.status)]
	place := fmt.Sprintf("responses/%d", r.status)
	switch {
	case !found, pattern == "/" && request.URL.Path != "/", request.Header.Get("X-HTTP-METHOD") != "", !strings.Contains(r.header.Get("Content-Type"), "json"),
		r.header.Get("Content-Encoding") != "", response.Content["*/*"] != nil, len(r.body) > 1<<20:
		return
	case response.Content["application/x-ndjson"] != nil && strings.HasPrefix(r.header.Get("Content-Type"), "application/x-ndjson"):
		return // the document lists lines of JSON as text, without a schema
	case response.Content == nil && r.status >= 400:
		place = ""
	}
	if err := d.validate(request.Method, pattern, place, r.body); err != nil {
		t.Errorf("%s %s answered %d %.1000s, against the document:\n%v", request.Method, pattern, r.status, r.body, err)
	}
}
