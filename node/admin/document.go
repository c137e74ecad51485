package admin

import (
	_ "embed"
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dormouse/codec/platform"
)

// DocumentPath is the path at which the node serves the OpenAPI document of the whole API.
const DocumentPath = "/service/lwm2m-agent/openapi.json"

// documentRoutes returns the route that serves the OpenAPI document. The document is generated on the
// first request.
func (s *site) documentRoutes() []route {
	body := sync.OnceValue(func() []byte { return document(s.table) })
	get := func(http.ResponseWriter, *http.Request) (answer, error) {
		return answer{status: http.StatusOK, media: platform.MediaPlatform, body: body()}, nil
	}
	return []route{{id: "getOpenAPIDocument", method: "GET", path: DocumentPath, serve: authenticated(get), scope: neutral,
		summary: "Show this OpenAPI document", answer: shared("OpenAPIDocument"), limit: unlimited, area: "general"}}
}

// openapi is the embedded base of the OpenAPI document, to which the paths are added at run time. It defines
// the parameters that many routes share. It also has the annotations of sharedTypes, and the schemas of the
// JSON that no single struct describes.
//
//go:embed openapi.json
var openapi []byte

// document returns the OpenAPI 3.1 document of all routes.
func document(table map[string]resource) []byte {
	all := parseTree(openapi)
	schemas := components(all["components"].(tree)["schemas"].(tree))
	deriveShared(schemas)
	parameters := all["components"].(tree)["parameters"].(tree)
	paths := tree{}
	for pattern, res := range table {
		item := tree{}
		for name, r := range res.methods {
			item[strings.ToLower(name)] = r.operation(schemas, parameters)
		}
		paths[strings.ReplaceAll(pattern, "...}", "}")] = item
	}
	all["paths"] = paths
	all["webhooks"] = webhooks(schemas)
	openObjects(all)
	b, err := json.Marshal(all)
	if err != nil {
		panic("admin: cannot encode the OpenAPI document: " + err.Error()) // the example of a route is not valid JSON
	}
	return b
}

// openObjects says expressly that an object without described fields may have any. Generators for TypeScript would
// otherwise give it the type of an empty object.
func openObjects(value any) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			openObjects(item)
		}
	case tree:
		if v["type"] == "object" && v["properties"] == nil && v["additionalProperties"] == nil {
			v["additionalProperties"] = true
		}
		for _, field := range v {
			openObjects(field)
		}
	}
}

// components holds the named schemas of the OpenAPI document, by name.
type components tree

// use adds the schema s, and the schemas that s refers to, to the components of the OpenAPI document. It
// returns a reference to s. It panics if a schema that should be defined in openapi.json is missing, or if
// two different schemas have the same name.
func (c components) use(s *schema) tree {
	for _, part := range s.parts {
		c.use(part)
	}
	switch known := c[s.name]; {
	case s.name == "": // an unnamed schema is inlined where it is used
	case known == nil && s.tree == nil:
		panic("admin: openapi.json has no schema " + s.name)
	case known == nil:
		c[s.name] = s.tree
	case s.tree != nil && !reflect.DeepEqual(known, s.tree):
		panic("admin: two schemas are called " + s.name)
	}
	return s.reference()
}

// operation describes a route as an OpenAPI operation, and adds its schemas to c. The argument sharedParameters holds
// the parameters of openapi.json.
func (r *route) operation(c components, sharedParameters tree) tree {
	o := tree{"operationId": r.id, "summary": r.summary, "tags": []string{r.area}}
	usual, onRequest := r.responses(c)
	o["responses"] = usual
	if len(onRequest) > 0 {
		o["x-responses-on-request"] = onRequest
	}
	o["x-scope"] = r.scope
	if r.serve.open {
		o["security"] = []tree{}
	}
	if r.serve.needs != 0 {
		o["description"] = "Needs " + r.serve.needs.String() + "."
	}
	if parameters := r.describeParameters(sharedParameters); len(parameters) > 0 {
		o["parameters"] = parameters
	}
	r.describeVersioning(o)
	r.describePlanning(o)
	content := tree{}
	for media, form := range r.form {
		content[media] = tree{"schema": form}
	}
	if r.body != nil {
		body := tree{"schema": c.use(r.body)}
		if r.example != "" {
			body["example"] = json.RawMessage(r.example)
		}
		content["application/json"] = body
	}
	if len(content) > 0 {
		o["requestBody"] = tree{"required": !r.optionalBody, "content": content}
	}
	return o
}

var placeholders = regexp.MustCompile(`\{([^}.]+)`)

// describeParameters returns the OpenAPI descriptions of the route's parameters.
func (r *route) describeParameters(sharedParameters tree) (list []tree) {
	for _, found := range placeholders.FindAllStringSubmatch(r.path, -1) {
		list = append(list, tree{"name": found[1], "in": "path", "required": true, "schema": tree{"type": "string"}})
	}
	required := strings.Fields(r.required)
	for name := range strings.FieldsSeq(r.query) {
		key := name + "Param" // code generators put schemas and parameters into one namespace
		p := refer("parameters", key)
		if slices.Contains(required, name) { // a reference cannot override a field
			p = maps.Clone(sharedParameters[key].(tree))
			p["required"] = true
		}
		list = append(list, p)
	}
	for _, p := range r.parameters {
		list = append(list, tree{
			"name": p.name, "in": "query", "description": p.description, "schema": p.schema, "required": slices.Contains(required, p.name),
		})
	}
	if slices.Contains(repeatable, r.id) {
		list = append(list, refer("parameters", "idempotencyKeyParam"))
	}
	return list
}

// responses returns the OpenAPI descriptions of a route's responses by status code, and adds their schemas to c.
//
// The result onRequest has the successful responses that a client gets only if it asks for them: that of a dry run, and a
// file in place of JSON. OpenAPI cannot say which request causes which response. If they were listed with the usual
// response, a generated client would return a union of all, in which no field can be used without a cast.
func (r *route) responses(c components) (usual, onRequest tree) {
	usual = tree{"4XX": refer("responses", "Refused"), "5XX": refer("responses", "Failed")}
	onRequest = tree{}
	asJSON := func(answer *schema) tree { return tree{"application/json": tree{"schema": c.use(answer)}} }
	asText := tree{}
	for media := range strings.FieldsSeq(r.text) {
		asText[media] = tree{}
		if r.event != nil {
			asText[media] = tree{"schema": c.use(r.event)}
		}
	}
	if r.answer == nil {
		addResponse(usual, r.successStatus(), asText)
	} else {
		addResponse(usual, r.successStatus(), asJSON(r.answer))
	}
	if r.answer != nil && r.text != "" {
		addResponse(onRequest, r.successStatus(), asText)
	}
	for status, answer := range r.otherAnswers {
		if status < http.StatusMultipleChoices && !reflect.DeepEqual(answer, r.answer) {
			addResponse(onRequest, status, asJSON(answer))
		} else {
			addResponse(usual, status, asJSON(answer))
		}
	}
	return usual, onRequest
}

func addResponse(responses tree, status int, content tree) {
	response := tree{"description": http.StatusText(status)}
	if len(content) > 0 {
		response["content"] = content
	}
	responses[strconv.Itoa(status)] = response
}

func (r *route) successStatus() int {
	switch {
	case r.status != 0:
		return r.status
	case r.answer == nil && r.text == "":
		return http.StatusNoContent
	}
	return http.StatusOK
}

func refer(kind, name string) tree { return tree{"$ref": "#/components/" + kind + "/" + name} }
