package devicetypes

import (
	"net/http"
	"net/url"
	"strconv"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

// confirmMappingRemoval asks before the mapping of the resource in the URL parameter "r" is removed.
func confirmMappingRemoval(v *web.Visit) (web.View, error) {
	t, err := deviceType(v)
	if err != nil {
		return web.View{}, err
	}
	id := v.URL.Query().Get("r")
	c := web.Confirmation{
		Question: "Remove a mapping?", Obstacle: "This tenant has no mapping of its own for the resource.",
		Back: web.Link{Name: t.Name, Address: mappingAddress(v)},
	}
	for _, r := range t.Resources {
		if strconv.Itoa(int(r.ID)) == id && r.MappingOrigin == "OWN" {
			c = web.Confirmation{
				Question: "Remove the mapping of " + r.Name + "?", Button: "Remove the mapping", Back: c.Back,
				Effect: "New values will not become measurements, events or alarms, unless an inherited mapping applies. " +
					"Data that is already stored is kept.",
				Command: web.CurlCommand(v, http.MethodDelete, mappingPath(v), nil),
			}
		}
	}
	return web.ConfirmationView(v, access.ProtocolWrite, "types", c)
}

// mappingAddress returns the URL of the form for the mapping that the request is about.
func mappingAddress(v *web.Visit) string {
	return web.Root + "types/" + url.PathEscape(v.PathValue("object")) + "/" + url.PathEscape(v.PathValue("version")) +
		"?r=" + url.QueryEscape(v.FormValue("r"))
}

func removeMapping(v *web.Visit) (string, error) {
	return mappingAddress(v), v.Do(http.MethodDelete, mappingPath(v), nil, nil)
}

func confirmDecoderRemoval(v *web.Visit) (web.View, error) {
	var d api.MappedDecoder
	if err := v.Get(decoderPath(v.PathValue("name")), nil, &d); err != nil {
		return web.View{}, err
	}
	c := web.Confirmation{
		Question: "Remove the decoder " + d.Name + "?", Button: "Remove the decoder",
		Back:    web.Link{Name: d.Name, Address: decoderAddress(d.Name)},
		Effect:  "This deletes the decoder's settings, including its script or secrets, and cannot be undone.",
		Command: web.CurlCommand(v, http.MethodDelete, decoderPath(d.Name), nil),
		Plan:    web.PreviewPlan(v, http.MethodDelete, decoderPath(d.Name)),
	}
	if len(d.Mappings) > 0 {
		c.Obstacle = "A decoder cannot be removed while a mapping uses it. The decoder's page links to its mappings."
	}
	return web.ConfirmationView(v, access.ProtocolWrite, "types", c)
}

func removeDecoder(v *web.Visit) (string, error) {
	return web.Root + "types/decoders", v.Do(http.MethodDelete, decoderPath(v.PathValue("name")), nil, nil)
}
