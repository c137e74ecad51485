package admin

import (
	"net/http"

	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes"
)

const mappingChangesExample = `{"mappings":[{"objectId":3,"version":"1.1","resourceId":9,` +
	`"mapping":{"measurement":{"type":"battery","series":"battery.level"}}}]}`

// MappingRoutes returns the API route that changes the mappings of many resources at once. The service's store
// writes the audit entries.
func MappingRoutes(service *devicetypes.Service) RouteSet {
	change := func(_ http.ResponseWriter, r *http.Request, body devicetypes.MappingChanges) (answer, error) {
		return answer{}, service.MapMany(r.Context(), callerOf(r), body.Mappings)
	}
	return RouteSet{func(*site) []route {
		return inArea("lwm2m", []route{{
			id: "changeMappings", method: "POST", path: devicetypes.MappingsPath, serve: need(access.ProtocolWrite, withJSON(change)), scope: denied,
			summary: "Set or delete the mappings of up to 200 resources; either all changes are made or none",
			body:    mappingChangesSchema, example: mappingChangesExample, limit: noTimeout,
		}})
	}}
}

var mappingChangesSchema = schemaOf[devicetypes.MappingChanges]("MappingChanges", notes{
	"mappings.mapping": "The resource's new mapping, or null to delete the tenant's own mapping.",
})
