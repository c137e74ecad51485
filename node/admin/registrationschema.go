package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/internal/domain/provision"
)

// registrationFields returns the JSON schemas of the device configuration fields that internal/domain/provision
// declares, by field name.
func registrationFields() tree {
	fields := parseTree(provision.Schema(provision.Rules{}))["properties"].(tree)
	delete(fields["lwm2mRequestTimeout"].(tree), "maximum") // the maximum depends on a node setting
	for _, field := range fields {
		// Move defaults into the description, because code generators assume that a field with a
		// default is always sent.
		field := field.(tree)
		if value, has := field["default"]; has {
			field["description"] = strings.TrimSpace(fmt.Sprintf("%s Default: %v.", cmp.Or(field["description"], any("")), value))
			delete(field, "default")
		}
	}
	return fields
}

// registrationSchemas returns the OpenAPI schemas for creating, changing and reading a device
// configuration. They omit the rules about which fields require which security mode, because code
// generators cannot turn such rules into types.
func registrationSchemas() (created, change, shown *schema) {
	fields := registrationFields()
	created = &schema{name: "NewRegistration", tree: tree{"type": "object", "required": []string{"endpointId"}, "properties": withDetailFields(fields),
		"description": "The field securityMode is also required, either at the top level or in serverSecurity. For all " +
			"validation rules, see the JSON Schema from the operation getRegistrationSchema."}}
	change = &schema{name: "RegistrationChange", tree: tree{"type": "object", "properties": withDetailFields(fields),
		"description": "Omitted fields and omitted attributes keep their values, and an empty string removes a value."}}
	shown = schemaFromJSON("Registration", `{"type": "object", "required": ["id", "lastUpdated", "suspended", "endpointId"], "properties": {
		"id": {"type": "string", "description": "The ID of the device's managed object."},
		"lastUpdated": {"type": "string", "format": "date-time"},
		"suspended": {"type": "boolean"}}}`)
	maps.Copy(shown.tree["properties"].(tree), fields)
	return created, change, shown
}

// defaultsSchema returns the OpenAPI schema of the device configuration fields for which a tenant can
// set a default.
func defaultsSchema() *schema {
	fields := registrationFields()
	maps.DeleteFunc(fields, func(name string, _ any) bool { return !slices.Contains(endpoint.Defaultable, name) })
	fields[firmware.VerifyVersionSetting] = tree{"type": "boolean", "description": "Whether a firmware update succeeds only if /3/0/3 shows the package's version. The default is true."}
	for _, field := range fields {
		field := field.(tree)
		field["type"] = []any{field["type"], "null"} // null removes a default
		if values, isEnum := field["enum"].([]any); isEnum {
			field["enum"] = append(values, nil)
		}
	}
	return &schema{name: "DeviceDefaults", tree: tree{"type": "object", "properties": fields}}
}
