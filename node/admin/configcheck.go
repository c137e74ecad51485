package admin

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"

	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/definitions"
)

const configurationCheckExample = `{"kind":"rules","added":3}`

// ConfigurationCheckRoutes returns the API route with which `dormouse diff` and `dormouse apply` check their changes.
// The checks demand the permission to change the kind of item in question. DefinitionRoutes adds the checks of its kinds to
// those of the given checker.
func ConfigurationCheckRoutes(others api.ConfigChecker) RouteSet {
	return RouteSet{func(s *site) []route {
		maps.Copy(s.configKinds, others.Kinds)
		checker := api.ConfigChecker{Kinds: s.configKinds}
		check := func(_ http.ResponseWriter, r *http.Request, request api.ConfigRequest) (answer, error) {
			result, err := checker.Check(r.Context(), callerOf(r), request)
			return jsonAnswer("", result, err)
		}
		return inArea("lwm2m", []route{{
			id: "checkConfiguration", method: "POST", path: api.ConfigCheckPath,
			serve: need(access.InventoryRead, withJSON(check)), scope: denied, quotaFree: true,
			summary: "Check a change of the configuration without making it; requires the permissions for that change",
			body:    configurationCheckSchema(), example: configurationCheckExample, answer: configurationCheckResultSchema,
		}})
	}}
}

func configurationCheckSchema() *schema {
	declared := declaredKinds(func(*definitions.Description) bool { return true })
	return schemaOf[api.ConfigRequest]("ConfigurationCheck", notes{
		"added": "The number of new items for which the tenant must have room.",
		"name":  "The name of the item that is to be saved or removed.",
		"item": "The complete definition of a decoder, a subscription, a report, a schedule or the post-operations. Omitted " +
			"secrets keep their values, and other omitted fields get their defaults.",
		"remove": "True to check the removal of the named item, or of any group.",
	}).enum("kind", "groups decoders types mappings rules profiles device-defaults post-operations subscriptions "+declared+" retention waking")
}

var configurationCheckResultSchema = schemaOf[api.ConfigResult]("ConfigurationCheckResult", notes{
	"item":          "The item as the API would show it after the change.",
	"secretsDiffer": "True if the change would replace a stored secret with a different one.",
	"dataLoss":      "Describes the data that the change would discard.",
	"inUse":         "The reasons why items should not be removed, by the name of the item or the ID of the group.",
})

// CheckItemAs adapts a function that checks a decoded item to the field Save of a api.ConfigKind. The item is
// decoded as in the route that stores it.
func CheckItemAs[T any](check func(context.Context, *access.Principal, string, T) (api.ConfigResult, error),
) func(context.Context, *access.Principal, string, json.RawMessage) (api.ConfigResult, error) {
	return func(ctx context.Context, by *access.Principal, name string, text json.RawMessage) (none api.ConfigResult, err error) {
		var item T
		if err := jsonobject.Decode(text, &item); err != nil {
			return none, refuseJSON(err)
		}
		if change, ok := any(&item).(*subscriptions.Change); ok {
			if err := change.ReadNulls(text); err != nil {
				return none, err
			}
		}
		return check(ctx, by, name, item)
	}
}
