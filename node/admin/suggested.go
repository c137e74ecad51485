package admin

import (
	"context"
	"net/http"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicetypes"
)

var (
	registrySchema = listSchema("RegistryObjects", "objects", schemaOf[devicetypes.RegistryObject]("RegistryObject", notes{
		"records": "The names of the resources for which the operation recordObject creates mappings, in the object's newest version.",
	}))
	recordedSchema = schemaOf[devicetypes.Recorded]("RecordedObject", notes{
		"deviceProtocols":                  "The resulting device types. If no version was requested, there is one for the newest version of each major version number.",
		"deviceProtocols.created":          "True if the definition is copied from the registry. False if the tenant already has a definition, which is kept.",
		"deviceProtocols.resources":        "The resources that are recorded. Empty if the object has no numeric readings.",
		"deviceProtocols.resources.kept":   "True if the resource already has a mapping, which is left unchanged.",
		"deviceProtocols.resources.series": "The measurement series in which the resource is recorded. Omitted if the mapping itself creates no measurement.",
		"deviceProtocols.resources.decoder": "The decoder that receives the values. For a meter object this is " +
			"oma-meter, which is created if the tenant does not have it.",
		"deviceProtocols.text": "A human-readable description of the result.",
	})
)

// Protocols manages the device types of all tenants, including those that are created from the built-in registry.
type Protocols interface {
	api.Protocols
	FilterShower(ctx context.Context, tenant string) func(search.Selection) string
	devicetypes.Recorder
}

// suggestedRoutes returns the API routes that list the built-in registry of LwM2M objects and create
// device types from it, without uploading a definition file.
func (s *site) suggestedRoutes() []route {
	if s.Protocols == nil {
		return nil
	}
	list := func(http.ResponseWriter, *http.Request) (answer, error) {
		return jsonAnswer(mediaProtocols, map[string]any{"objects": devicetypes.Registry()}, nil)
	}
	record := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		q := parseQuery(r.URL.RawQuery)
		dryRun := q.bool("dryRun")
		q.only("version", "dryRun")
		if q.err != nil {
			return answer{}, q.err
		}
		object, v, err := objectVersion(r)
		if err != nil {
			return answer{}, err
		}
		result, err := s.Protocols.Record(r.Context(), callerOf(r), object, v, dryRun)
		return jsonAnswer(mediaProtocols, result, err)
	}
	return inArea("lwm2m", []route{
		{id: "listRegistryObjects", method: "GET", path: devicetypes.RegistryPath, serve: need(access.ProtocolRead, list), scope: neutral,
			summary: "List the LwM2M objects in the built-in registry", answer: registrySchema},
		{id: "recordObject", method: "POST", path: devicetypes.RecordPath("{objectId}"), serve: need(access.ProtocolWrite, record), scope: denied,
			summary: "Create a device type from an object in the built-in registry, and observe " +
				"and record its numeric readings; existing mappings are kept",
			query: "version dryRun", answer: recordedSchema},
	})
}
