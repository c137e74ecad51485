package app_test

import (
	"encoding/json"
	"path"
	"regexp"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// jsonSchema is what TestEveryOperationIsTyped reads of a schema.
type jsonSchema struct {
	Ref                  string `json:"$ref"`
	Type                 any
	Properties           map[string]jsonSchema
	Items                *jsonSchema
	AnyOf                []jsonSchema
	AdditionalProperties any
}

// typed reports whether a generator can make more of a schema than "any JSON object". A member
// may be anything, but not an item of a list.
func (s jsonSchema) typed(named map[string]jsonSchema) bool {
	if s.Ref != "" {
		return named[path.Base(s.Ref)].typed(named)
	}
	for _, choice := range s.AnyOf {
		if !choice.typed(named) {
			return false
		}
	}
	for _, member := range s.Properties {
		if member.Items != nil && !member.Items.typed(named) {
			return false
		}
	}
	return s.AnyOf != nil || s.Type != nil && (s.Type != "object" || len(s.Properties) > 0 || s.AdditionalProperties == false)
}

// The document of a whole node has the routes of all services.
func TestEveryOperationIsTyped(t *testing.T) {
	t.Parallel()
	type body struct {
		Content map[string]struct{ Schema jsonSchema }
	}
	var document struct {
		Paths map[string]map[string]struct {
			OperationID string
			RequestBody body
			Responses   map[string]body
		}
		Components struct{ Schemas, Parameters map[string]jsonSchema }
	}
	n := start(t, settings(t.TempDir()), app.Options{})
	raw := must[apptest.Reply](t)(n.api.Expect(200, "GET", admin.DocumentPath, "")).Body
	check(t, json.Unmarshal(raw, &document))
	if document.Paths["/devicecontrol/bulkoperations"] == nil {
		t.Error("the routes of the list of services are missing")
	}
	verbAndObject, routeOf := regexp.MustCompile(`^[a-z]+[A-Z][A-Za-z]+$`), map[string]string{}
	for pattern, methods := range document.Paths {
		for method, op := range methods {
			route := method + " " + pattern
			if !verbAndObject.MatchString(op.OperationID) {
				t.Errorf("%s: the operationId %q is not like listAlarms", route, op.OperationID)
			}
			if other, taken := routeOf[op.OperationID]; taken {
				t.Errorf("%s and %s are both called %s", route, other, op.OperationID)
			}
			routeOf[op.OperationID] = route
			op.Responses["the request"] = op.RequestBody
			for place, b := range op.Responses {
				if c, isJSON := b.Content["application/json"]; isJSON && !c.Schema.typed(document.Components.Schemas) {
					t.Errorf("%s: %s is any JSON object", route, place)
				}
			}
		}
	}
	for _, ref := range regexp.MustCompile(`"#/components/(schemas|parameters)/([^"]*)"`).FindAllStringSubmatch(string(raw), -1) {
		all := map[string]map[string]jsonSchema{"schemas": document.Components.Schemas, "parameters": document.Components.Parameters}
		if _, found := all[ref[1]][ref[2]]; !found {
			t.Errorf("%s leads nowhere", ref[0])
		}
	}
}
