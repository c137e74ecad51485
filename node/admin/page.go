package admin

import (
	_ "embed"
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dormouse/codec/platform"
)

// DocumentPath is where the OpenAPI document of the whole API is.
const DocumentPath = "/service/lwm2m-agent/openapi.json"

// page is what the OpenAPI document says of a method beside what the table of resources
// knows: who may ask, and the names in its address. Schemas and parameters are those of
// openapi.json.
type page struct {
	does    string         // a sentence without its full stop
	query   string         // names of parameters, with blanks between them
	body    string         // schema of the JSON that it takes, "" for none
	example string         // of such a body; tests send it
	form    map[string]any // schema of a body that is no JSON, by its media type
	status  int            // of success; 0: 200, or 204 without an answer
	answer  string         // schema of the JSON that it gives, or list:schema for a page of a list
	text    string         // media type of an answer that is no JSON
}

func (p *page) success() int {
	switch {
	case p.status != 0:
		return p.status
	case p.answer == "" && p.text == "":
		return http.StatusNoContent
	}
	return http.StatusOK
}

//go:embed openapi.json
var openapi []byte

// tree is a JSON object.
type tree = map[string]any

// document is the OpenAPI document of a table.
func document(table map[string]resource) []byte {
	var all tree
	if err := json.Unmarshal(openapi, &all); err != nil {
		panic("admin: openapi.json: " + err.Error()) // it is ours
	}
	paths := tree{}
	for pattern, r := range table {
		item := tree{}
		for name, m := range r.methods {
			if p, found := pages[name+" "+pattern]; found {
				item[strings.ToLower(name)] = p.operation(r.area, pattern, m)
			}
		}
		paths[strings.ReplaceAll(pattern, "...}", "}")] = item
	}
	all["paths"] = paths
	b, err := json.Marshal(all)
	if err != nil {
		panic("admin: the OpenAPI document: " + err.Error()) // likewise
	}
	return b
}

var placeholders = regexp.MustCompile(`\{([^}.]+)`)

// operation is a method as OpenAPI 3.1 describes one.
func (p *page) operation(area, pattern string, m *method) tree {
	o := tree{
		"summary": p.does, "tags": []string{area},
		"responses": tree{strconv.Itoa(p.success()): p.response(), "4XX": refer("responses", "Refused"), "5XX": refer("responses", "Failed")},
	}
	if m.open {
		o["security"] = []tree{}
	}
	if m.needs != 0 {
		o["description"] = "Needs " + m.needs.String() + "."
	}
	parameters := []tree{}
	for _, found := range placeholders.FindAllStringSubmatch(pattern, -1) {
		parameters = append(parameters, tree{"name": found[1], "in": "path", "required": true, "schema": tree{"type": "string"}})
	}
	for _, name := range strings.Fields(p.query) {
		parameters = append(parameters, refer("parameters", name))
	}
	if len(parameters) > 0 {
		o["parameters"] = parameters
	}
	if p.body != "" {
		content := tree{"schema": refer("schemas", p.body)}
		if p.example != "" {
			content["example"] = json.RawMessage(p.example)
		}
		o["requestBody"] = tree{"required": true, "content": tree{"application/json": content}}
	}
	if p.form != nil {
		content := tree{}
		for _, media := range slices.Sorted(maps.Keys(p.form)) {
			content[media] = tree{"schema": p.form[media]}
		}
		o["requestBody"] = tree{"required": true, "content": content}
	}
	return o
}

func (p *page) response() tree {
	r := tree{"description": http.StatusText(p.success())}
	switch {
	case p.text != "":
		r["content"] = tree{p.text: tree{}}
	case p.answer != "":
		r["content"] = tree{"application/json": tree{"schema": schemaOf(p.answer)}}
	}
	return r
}

// schemaOf is the schema of that name, or that of a page of a list.
func schemaOf(answer string) tree {
	list, item, paged := strings.Cut(answer, ":")
	if !paged {
		return refer("schemas", answer)
	}
	return tree{"allOf": []tree{refer("schemas", "Page"), {
		"required": []string{list}, "properties": tree{list: tree{"type": "array", "items": refer("schemas", item)}},
	}}}
}

func refer(kind, name string) tree { return tree{"$ref": "#/components/" + kind + "/" + name} }

// documentRoute serves the document; the first request for it makes it.
func (s *site) documentRoute(mux *http.ServeMux) {
	body := sync.OnceValue(func() []byte { return document(s.table) })
	get := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		return answer{status: http.StatusOK, media: platform.MediaPlatform, body: body()}, nil
	}
	s.mount(mux, DocumentPath, resource{area: "general", methods: methods{
		http.MethodGet: anybody(get)}}, s.plain)
}
