package admin

import (
	"context"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// refusalRoutes returns the API route that lists the recently rejected devices of the caller's tenant,
// or nil if refusals is nil.
func (s *site) refusalRoutes(refusals func(ctx context.Context, tenant string) (api.Refusals, error)) []route {
	if refusals == nil {
		return nil
	}
	list := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		q := parseQuery(r.URL.RawQuery)
		selected := s.selectedDevices(r, q)
		if q.err != nil {
			return answer{}, q.err
		}
		all, err := refusals(r.Context(), callerOf(r).Tenant)
		all.List = slices.DeleteFunc(slices.Clone(all.List), func(one api.Refusal) bool {
			device, _ := ids.ParseObject(one.Device) // an unknown device is in no selection
			return !selected.Has(device)
		})
		if all.List == nil {
			all.List = []api.Refusal{}
		}
		return jsonAnswer(mediaRefusals, all, err)
	}
	return inArea("lwm2m", []route{
		{id: "listRefusals", method: "GET", path: platform.RefusalsPath, serve: need(access.InventoryRead, list), scope: denied, selects: bySet,
			summary: "List the last 100 devices that any node rejected, with the reasons; the management tenant also sees unknown devices",
			answer:  refusalsSchema},
	})
}

var refusalsSchema = schemaOf[api.Refusals]("Refusals", notes{
	"refusals.details": "The last sentence of reason, if it concerns only this certificate or connection.",
}).enum("refusals.listener", "coap coaps bootstrap coap-tcp coaps-tcp")
