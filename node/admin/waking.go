package admin

import (
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/wakeup"
)

type wakingHandlers struct{ service *wakeup.Service }

const wakingExample = `{"url":"https://sms.example.com/messages","headers":{"Authorization":"Bearer {{secret.token}}"},` +
	`"body":"{\"to\":\"{{number}}\",\"hex\":\"{{trigger.hex}}\"}","secrets":{"token":"example-token"},"perDay":500}`

// WakingRoutes returns the API routes for the webhook with which a tenant wakes sleeping devices. The service's store
// writes the audit entries.
func WakingRoutes(service *wakeup.Service) RouteSet {
	h := wakingHandlers{service}
	return RouteSet{func(*site) []route {
		return inArea("devicecontrol", []route{
			{id: "getWaking", method: "GET", path: wakeup.Path, serve: need(access.TenantAdmin, h.get), scope: denied,
				summary: "Show the webhook that wakes devices, with its limits and today's number of calls", answer: wakingSchema},
			{id: "updateWaking", method: "PUT", path: wakeup.Path, serve: need(access.TenantAdmin, withJSON(h.update)), scope: denied, quotaFree: true,
				summary: "Set, pause or resume the webhook that wakes devices; omitted fields keep their values",
				body:    wakingChangeSchema, example: wakingExample, answer: wakingSchema},
			{id: "deleteWaking", method: "DELETE", path: wakeup.Path, serve: need(access.TenantAdmin, h.remove), scope: denied,
				summary: "Remove the webhook that wakes devices"},
			{id: "testWaking", method: "POST", path: wakeup.TestPath, serve: need(access.TenantAdmin, withJSON(h.test)), scope: denied, quotaFree: true,
				summary: "Call the webhook for a device now, whether or not it is asleep; the call counts against the tenant's daily limit",
				body:    wakingTestSchema, example: `{"endpointId":"valve-7"}`, answer: wakingTestResultSchema, audit: "waking.tested", limit: noTimeout},
		})
	}}
}

var (
	wakingChangeSchema = schemaOf[wakeup.Change]("WakingChange", notes{
		"":                 "A new webhook requires url. The fields state, pauseReason, secretNames, callsToday, failedToday, lastFailure, failures and warnings are ignored.",
		"url":              "The provider's URL. Its path and query may have placeholders such as {{number}}.",
		"method":           "POST, PUT or GET. The default is POST.",
		"headers":          "All further headers. Their values may have placeholders such as {{secret.token}}.",
		"contentType":      "The type of the body, which decides how values are escaped. The default is application/json.",
		"success":          "A regular expression that the body of a 2xx response must match. Without it, a call fails if the body reports an error in a common form.",
		"sender":           "The number from which the provider sends the SMS. Bootstrap writes it to /0/x/9 of the devices that have a wakeNumber.",
		"tokenUrl":         "The token endpoint for OAuth 2.0 client credentials. It requires clientId and the secret client_secret.",
		"scope":            "The scopes of the access token, separated by spaces.",
		"audience":         "The parameter audience of the request for an access token, which some token endpoints require.",
		"perDevice":        "The most calls for one device in a day, which begins at midnight UTC. The default is 3.",
		"perDay":           "The most calls for the whole tenant in a day. The default is 100.",
		"ca":               "The CA certificates to trust instead of the system's, as PEM text.",
		"allowUnencrypted": "Allows secrets to be sent to an http:// URL.",
		"secrets":          "New values of the secrets that the template names, and of client_secret. They are never shown, and must be entered again if url, tokenUrl, ca, or a header or body that names them changes.",
	})
	wakingSchema = schemaOf[wakeup.Settings]("Waking", notes{
		"callsToday":  "The number of calls that were counted since midnight UTC. Omitted if there were none.",
		"failedToday": "The number of those calls that have failed, or whose outcome is unknown.",
		"lastFailure": "The time and the error of the last of those failures.",
		"failures":    "The devices whose call failed today, each with the time and the error of its latest failed call. The list has at most ten devices, and begins with the most recent failure.",
	}).enum("state", "off paused on")
	wakingTestSchema       = schemaOf[wakeup.TestCall]("WakingTest", notes{"endpointId": "The endpoint name of a device that has a wakeNumber."})
	wakingTestResultSchema = schemaOf[platform.Wake]("WakingTestResult", notes{
		"state":    "WOKEN means that the provider has accepted the call.",
		"reason":   "The provider's error.",
		"response": "An excerpt of the response with which the provider has accepted the call, without secrets.",
	}).enum("state", "WOKEN FAILED UNKNOWN")
)

func (h wakingHandlers) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	shown, err := h.service.Get(callerOf(r).Tenant)
	a, err := jsonAnswer("", shown, err)
	a.secretsVersion = shown.SecretsVersion
	return a, err
}

func (h wakingHandlers) update(_ http.ResponseWriter, r *http.Request, c wakeup.Change) (answer, error) {
	shown, err := h.service.Update(r.Context(), callerOf(r), c)
	return jsonAnswer("", shown, err)
}

func (h wakingHandlers) test(_ http.ResponseWriter, r *http.Request, t wakeup.TestCall) (answer, error) {
	outcome, err := h.service.Test(r.Context(), callerOf(r), t)
	return jsonAnswer("", outcome, err)
}

func (h wakingHandlers) remove(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return answer{}, h.service.Remove(r.Context(), callerOf(r))
}
