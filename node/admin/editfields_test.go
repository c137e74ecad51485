package admin_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
)

// A successful response means that every field of the request has taken effect, and that nothing else has changed. The
// tests in this file hold every route with a JSON body to that rule. They take the fields from the route's schema, and
// what they cannot derive from the table in editfacts_test.go.

// jsonRoute is a route that takes a JSON body.
type jsonRoute struct {
	id, method, pattern string
	body                object // the schema
	example             string
}

func (r jsonRoute) name() string { return r.method + " " + r.pattern }

var jsonRoutes = sync.OnceValue(func() (routes []jsonRoute) {
	for _, r := range admin.Routes(allFeatures()) {
		operation := valueAt(theDocument().whole, "paths", documentPath(r.Pattern), strings.ToLower(r.Method))
		content, hasBody := valueAt(operation, "requestBody", "content", "application/json").(object)
		if hasBody && !slices.Contains(endless, r.Method+" "+r.Pattern) {
			id := valueAt(operation, "operationId").(string)
			routes = append(routes, jsonRoute{id, r.Method, r.Pattern, resolve(content["schema"]), encode(content["example"])})
		}
	}
	return routes
})

func TestUnknownFieldsAreRejectedOrKept(t *testing.T) {
	suite.Integration(t)
	for _, route := range jsonRoutes() {
		if isBayeux(route) {
			continue
		}
		t.Run(route.id, func(t *testing.T) {
			d := documented{T: t, name: route.name(), method: route.method, pattern: route.pattern}
			d.world, d.fill = inhabited(t, d.name)
			example := cmp.Or(d.fill["body of "+d.name], route.example, "{}")
			for _, place := range objectsIn(decode(example), route.body, nil) {
				if len(place) > 0 && slices.Contains(references, place[len(place)-1]) {
					continue
				}
				body := decode(example)
				valueAt(body, place...).(object)["colour"] = "dark red"
				d.fill["body of "+d.name] = encode(body)
				r := d.ask("")
				isRejected := r.status >= 400 && r.status < 500 && strings.Contains(r.body, "colour")
				isKept := r.status < 300 && strings.Contains(r.body, `"colour":"dark red"`)
				if !isRejected && !isKept {
					t.Errorf("%s: %d %.200s", encode(body), r.status, r.body)
				}
			}
		})
	}
}

// objectsIn returns the paths of all objects in a JSON value that have named fields, or that have no schema.
func objectsIn(value any, schema object, at []string) (places [][]string) {
	switch v := value.(type) {
	case []any:
		if len(v) > 0 {
			return objectsIn(v[0], resolve(schema["items"]), append(slices.Clip(at), "0"))
		}
	case object:
		if len(at) > 0 && schema["properties"] == nil && schema["additionalProperties"] != nil {
			return nil // the client chooses the names
		}
		places = append(places, at)
		for _, name := range slices.Sorted(maps.Keys(v)) {
			places = append(places, objectsIn(v[name], resolve(valueAt(schema, "properties", name)), append(slices.Clip(at), name))...)
		}
	}
	return places
}

func TestEachFieldChangesAlone(t *testing.T) {
	suite.Integration(t)
	for _, route := range jsonRoutes() {
		facts := editFacts[route.id]
		if route.method != http.MethodPut || facts.isAction {
			continue
		}
		t.Run(route.id, func(t *testing.T) {
			t.Parallel()
			e := newEditor(t, route)
			e.writeBack()
			isAnyAccepted := false
			for _, field := range fieldsOf(route.body, nil) {
				// The changes add up, so each field must survive the later requests with another value than its default.
				isAccepted := e.change(field)
				isAnyAccepted = isAnyAccepted || isAccepted
				if isAccepted && slices.Contains(strings.Fields(facts.restarts), strings.Join(field, ".")) {
					e.writeBack()
					e = newEditor(t, route)
				}
			}
			e.writeBack()
			if !isAnyAccepted {
				t.Error("every change was rejected: add valid values to editFacts")
			}
		})
	}
}

// fieldsOf returns the paths of the fields of a schema. An object with named fields stands for those.
func fieldsOf(schema object, at []string) (fields [][]string) {
	properties, _ := schema["properties"].(object)
	if len(properties) == 0 {
		return [][]string{at}
	}
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		fields = append(fields, fieldsOf(resolve(properties[name]), append(slices.Clip(at), name))...)
	}
	return fields
}

// editor edits one resource on a node of its own.
type editor struct {
	*world
	editFact
	route  jsonRoute
	fill   map[string]string
	others object // the result of readOthers at the start
}

func newEditor(t *testing.T, route jsonRoute) *editor {
	e := &editor{editFact: editFacts[route.id], route: route}
	e.world, e.fill = inhabited(t, route.name())
	if e.start != "" {
		e.want(http.StatusOK, http.MethodPut, e.address(), e.start)
	}
	e.others = e.readOthers()
	return e
}

func (e *editor) address() string { return address(e.route.pattern, e.fill) }

// read returns the resource as the API shows it.
func (e *editor) read() any {
	return valueAt(decode(e.want(http.StatusOK, http.MethodGet, address(cmp.Or(e.readAt, e.route.pattern), e.fill), "").body), strings.Fields(e.within)...)
}

// readOthers returns all other resources that can be edited, by the IDs of their routes.
func (e *editor) readOthers() object {
	others := object{}
	for _, other := range jsonRoutes() {
		_, isReadable := theDocument().operation(http.MethodGet, other.pattern)
		isOther := other.id != e.route.id && !slices.Contains(strings.Fields(e.alsoShownBy), other.id)
		if other.method == http.MethodPut && isReadable && isOther && !editFacts[other.id].isAction {
			others[other.id] = decode(e.do(http.MethodGet, address(other.pattern, e.fill), "").body)
		}
	}
	return others
}

// writeBack checks that no request has changed another resource, and that a client can send what it has read without
// changing anything.
func (e *editor) writeBack() {
	e.checkUnchanged("a request", e.others, e.readOthers(), "")
	if e.readAt != "" && !e.isWhole || e.isReadOnlyView {
		return
	}
	before := e.read()
	r := e.do(http.MethodPut, e.address(), encode(before))
	if r.status >= 300 {
		e.Errorf("writing back %s: %d %s", encode(before), r.status, r.body)
	}
	e.checkUnchanged("writing back", before, e.read(), e.follows["*"])
}

// change sends another value for one field, and reports whether the server has accepted it.
func (e *editor) change(field []string) (isAccepted bool) {
	name := strings.Join(field, ".")
	before := e.read()
	shownAt := strings.Split(cmp.Or(e.shownAs[name], name), ".")
	wanted := e.otherValue(field, valueAt(before, shownAt...))
	body := object{}
	if e.isWhole {
		body = e.read().(object)
	}
	if slices.Contains(strings.Fields(e.replaced), field[0]) {
		body[field[0]] = valueAt(e.read(), field[0])
	}
	maps.Copy(body, decode(cmp.Or(e.with[name], e.with["*"], "{}")).(object))
	setValueAt(body, field, wanted)
	r := e.do(http.MethodPut, e.address(), encode(body))
	after := e.read()
	switch {
	case r.status >= 500:
		e.Errorf("%s: %d %s", encode(body), r.status, r.body)
	case r.status >= 400:
		e.Logf("%s is rejected: %s", name, valueAt(decode(r.body), "message"))
		e.checkUnchanged("the rejected "+encode(body), before, after, "")
		if e.values[name] != "" {
			e.Errorf("the value for %s in editFacts is not valid: %s", name, r.body)
		}
	case slices.Contains(strings.Fields(e.generated), field[0]):
		e.checkUnchanged(encode(body), before, after, "")
	default:
		e.checkUnchanged(encode(body), before, after, strings.Join(shownAt, ".")+" "+e.follows[name]+" "+e.follows["*"])
		if !slices.Contains(strings.Fields(e.hidden), name) {
			e.checkShown(shownAt, wanted, after)
		}
		return true
	}
	return false
}

// checkShown checks that a field has the wanted value in the resource, and in the list of such resources.
func (e *editor) checkShown(field []string, wanted, resource any) {
	if shown := valueAt(resource, field...); !contains(shown, wanted) {
		e.Errorf("%s is shown as %s, want %s", field, encode(shown), encode(wanted))
	}
	list := path.Dir(e.route.pattern)
	_, hasList := theDocument().operation(http.MethodGet, list)
	if !hasList || !strings.HasSuffix(e.route.pattern, "}") || e.readAt != "" {
		return
	}
	page := decode(e.want(http.StatusOK, http.MethodGet, address(list, e.fill)+"?pageSize=100", "").body)
	identity := "name"
	if valueAt(resource, "id") != nil {
		identity = "id"
	}
	for _, items := range page.(object) {
		items, _ := items.([]any)
		for _, item := range items {
			listed := valueAt(item, field...)
			if valueAt(item, identity) == valueAt(resource, identity) && listed != nil && !contains(listed, wanted) {
				e.Errorf("%s is listed as %s, want %s", field, encode(listed), encode(wanted))
			}
		}
	}
}

// contains reports whether a shown value is the wanted one. The server may add fields, and may omit false.
func contains(shown, wanted any) bool {
	switch w := wanted.(type) {
	case object:
		return !slices.ContainsFunc(slices.Collect(maps.Keys(w)), func(name string) bool { return !contains(valueAt(shown, name), w[name]) })
	case []any:
		items, _ := shown.([]any)
		return slices.EqualFunc(items, w, contains)
	}
	return shown == wanted || shown == nil && wanted == false
}

// checkUnchanged checks that two JSON values differ only in the fields in except, and in the times of changes.
func (e *editor) checkUnchanged(request string, before, after any, except string) {
	for _, field := range differences(before, after, "") {
		isExpected := func(name string) bool { return strings.HasPrefix(field+".", name+".") }
		if !strings.HasSuffix(field, "lastUpdated") && !slices.ContainsFunc(strings.Fields(except+" "+changingFields), isExpected) {
			at := strings.Split(field, ".")
			e.Errorf("%.300s has changed %s from %.200s to %.200s", request, field, encode(valueAt(before, at...)), encode(valueAt(after, at...)))
		}
	}
}

// differences returns the dotted paths of the fields in which two JSON values differ.
func differences(a, b any, prefix string) (fields []string) {
	x, _ := a.(object)
	y, _ := b.(object)
	if x == nil && y == nil && !reflect.DeepEqual(a, b) {
		return []string{strings.TrimSuffix(prefix, ".")}
	}
	names := object{}
	maps.Copy(names, x)
	maps.Copy(names, y)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		fields = append(fields, differences(x[name], y[name], prefix+name+".")...)
	}
	return fields
}

// otherValue returns a value for a field that differs from the current one.
func (e *editor) otherValue(field []string, current any) any {
	if text := e.values[strings.Join(field, ".")]; text != "" {
		return decode(text)
	}
	schema := e.route.body
	for _, name := range field {
		schema = resolve(valueAt(schema, "properties", name))
	}
	choices, _ := schema["enum"].([]any)
	for _, choice := range slices.Backward(choices) {
		if choice != nil && choice != current {
			return choice
		}
	}
	kind := schema["type"]
	if kinds, isList := kind.([]any); isList {
		kind = kinds[0]
	}
	switch kind {
	case "boolean":
		return current != true
	case "integer", "number":
		number, _ := current.(json.Number)
		n, _ := number.Int64() // 0 for an absent field
		return json.Number(fmt.Sprint(n + 13))
	case "object":
		return object{"floor": "2"}
	case "array":
		return []any{"other"}
	}
	return "other"
}

// resolve follows a reference to a schema.
func resolve(schema any) object {
	if reference, isReference := valueAt(schema, "$ref").(string); isReference {
		schema = valueAt(theDocument().whole, "components", "schemas", path.Base(reference))
	}
	resolved, _ := schema.(object)
	return resolved
}

// valueAt returns the value at a path, or nil. In a list, it continues with the first item.
func valueAt(value any, names ...string) any {
	for _, name := range names {
		items, _ := value.([]any)
		fields, _ := value.(object)
		value = fields[name]
		if len(items) > 0 && name == "0" {
			value = items[0]
		}
	}
	return value
}

func setValueAt(to object, names []string, value any) {
	for _, name := range names[:len(names)-1] {
		if to[name] == nil {
			to[name] = object{}
		}
		to = to[name].(object)
	}
	to[names[len(names)-1]] = value
}

// decode returns nil if the text is not JSON.
func decode(text string) (value any) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&value)
	return value
}

// encode returns "" for nil.
func encode(value any) string {
	return string(bytes.TrimPrefix(platform.Encode(value), []byte("null")))
}
