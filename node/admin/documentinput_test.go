package admin_test

import (
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"dormouse/actors/command"
	"dormouse/node/service/dataout/feed"
)

// describedParameter is a parameter in the OpenAPI document, or a reference to one.
type describedParameter struct {
	Name, In string
	Ref      string `json:"$ref"`
	Required bool
	Schema   struct{ Enum []any }
}

// queryParameters returns the route's query parameters by name, with references resolved.
func (d *documented) queryParameters() map[string]describedParameter {
	all := map[string]describedParameter{}
	for _, p := range d.op().Parameters {
		if p.Ref != "" {
			p = theDocument().Components.Parameters[path.Base(p.Ref)]
		}
		if p.In == "query" {
			all[p.Name] = p
		}
	}
	return all
}

// requiredParameters checks that exactly those parameters are marked as required without which the last request fails.
func (d *documented) requiredParameters() {
	for name, p := range d.queryParameters() {
		rest := maps.Clone(d.query)
		rest.Del(name)
		needed := d.query.Has(name) && d.world.do(d.method, address(d.pattern, d.fill)+"?"+rest.Encode(), "").status >= 400
		if needed != p.Required {
			d.Errorf("the parameter %s: needed %v, marked as required %v", name, needed, p.Required)
		}
	}
}

// requiredBody checks that a request fails without a JSON body that is marked as required.
func (d *documented) requiredBody() {
	if example, _ := d.example(); example == "" || !d.op().RequestBody.Required {
		return
	}
	if r := d.world.do(d.method, address(d.pattern, d.fill), ""); r.status < 400 {
		d.Errorf("the body is marked as required, but a request without it gets %d", r.status)
	}
}

const idempotencyKey = "#/components/parameters/idempotencyKeyParam"

// idempotencyKey checks that the document declares the header Idempotency-Key exactly if the route reads it.
func (d *documented) idempotencyKey() {
	if d.method == http.MethodGet {
		return
	}
	d.headers = []string{"Idempotency-Key: " + strings.Repeat("x", 256)}
	isRead := strings.Contains(d.send("").body, "The header Idempotency-Key")
	d.headers = nil
	isDeclared := slices.ContainsFunc(d.op().Parameters, func(p describedParameter) bool { return p.Ref == idempotencyKey })
	if isRead != isDeclared {
		d.Errorf("the header Idempotency-Key: read %v, in the document %v", isRead, isDeclared)
	}
}

// formats checks that the route accepts each format that the document offers, and declares its media type.
func (d *documented) formats() {
	for _, format := range d.queryParameters()["format"].Schema.Enum {
		r := d.send("format=" + format.(string))
		media, _, _ := strings.Cut(r.header.Get("Content-Type"), ";")
		if r.status >= 400 || d.method == http.MethodGet && d.op().Responses["200"].Content[media] == nil {
			d.Errorf("format=%s: %d with %s: %.200q", format, r.status, media, r.body)
		}
	}
}

func TestDocumentDescribesResultsAttributesAndStreamEvents(t *testing.T) {
	result := command.Result{Line: "read /3/0/0", Code: "2.05", Format: "TLV", Error: "e", Values: []byte(`{"/3/0/0":"Acme"}`), Unlisted: 1}
	event := feed.Message{ID: "1", Type: feed.TypeTest, Device: 7, Data: []byte(`{"subscription":"plant"}`)}
	const results, stream = "components/schemas/Operation/properties/dormouse_Results/items", "paths/~1service~1lwm2m-agent~1stream/get"
	d := theDocument()
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, c := range []struct{ place, valid string }{
		{results, string(result.AppendJSON(nil))},
		{results, `{"line":3,"endpointId":"a","column":"x","reason":"is odd"}`},
		{"components/schemas/ManagedObject/properties/dormouse_Attributes", `{"floor":"2"}`},
		{stream + "/responses/200/content/text~1event-stream/schema", string(event.AppendCloudEvent(nil))},
	} {
		schema, err := d.schemas.Compile("openapi.json#/" + c.place)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{c.valid, `{"line":true}`} {
			value, _ := jsonschema.UnmarshalJSON(strings.NewReader(text))
			if err := schema.Validate(value); (err == nil) != (text == c.valid) {
				t.Errorf("%s with %s: %v", c.place, text, err)
			}
		}
	}
}
