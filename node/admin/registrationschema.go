package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/codec/provision"
)

// registrationFields returns the schemas of the fields that codec/provision declares, by name.
func registrationFields() tree {
	fields := parseTree(provision.Schema(provision.Rules{}))["properties"].(tree)
	delete(fields["lwm2mRequestTimeout"].(tree), "maximum") // a setting of the node
	for _, field := range fields {
		// Generators take a member with a default as one that is always sent.
		field := field.(tree)
		if value, has := field["default"]; has {
			field["description"] = strings.TrimSpace(fmt.Sprintf("%s Default: %v.", cmp.Or(field["description"], any("")), value))
			delete(field, "default")
		}
	}
	return fields
}

// registrationSchemas describe a new registration, a change of one, and one that is shown. They
// omit which fields need which security mode, because generators make no types of such rules.
func registrationSchemas() (created, change, shown *schema) {
	fields := registrationFields()
	created = &schema{name: "NewRegistration", tree: tree{"type": "object", "required": []string{"endpointId"}, "properties": fields,
		"description": "securityMode is required too, here or in serverSecurity. The metadata has all rules."}}
	change = &schema{name: "RegistrationChange", tree: tree{"type": "object", "properties": fields, "description": "What is absent stays."}}
	shown = schemaFromJSON("Registration", `{"type": "object", "required": ["id", "lastUpdated", "suspended", "endpointId"], "properties": {
		"id": {"type": "string", "description": "The ID of the device's managed object."},
		"lastUpdated": {"type": "string", "format": "date-time"},
		"suspended": {"type": "boolean"},
		"unknownMembers": {"type": "array", "items": {"type": "string"}, "description": "Members of the request that were ignored."}}}`)
	maps.Copy(shown.tree["properties"].(tree), fields)
	return created, change, shown
}

// defaultsSchema describes the fields for which a tenant can set a default.
func defaultsSchema() *schema {
	fields := registrationFields()
	maps.DeleteFunc(fields, func(name string, _ any) bool { return !slices.Contains(endpoint.Defaultable, name) })
	for _, field := range fields {
		field := field.(tree)
		field["type"] = []any{field["type"], "null"} // null removes a default
		if values, isEnum := field["enum"].([]any); isEnum {
			field["enum"] = append(values, nil)
		}
	}
	return &schema{name: "DeviceDefaults", tree: tree{"type": "object", "properties": fields}}
}
