package admin

import (
	"net/http"

	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/credentials"
)

const keySelectionExample = `{"filter":"*"}`

// KeyRoutes returns the API routes that track, rotate and retire the pre-shared keys of a selection of devices.
func KeyRoutes(of func(tenant string) credentials.RotationService) RouteSet {
	const changes = access.CredentialsWrite | access.InventoryRead
	return RouteSet{func(s *site) []route {
		h := keyHandlers{s, of}
		return inArea("lwm2m", []route{
			{id: "getKeyStatus", method: "GET", path: credentials.RotationStatusPath, serve: need(access.CredentialsRead|access.InventoryRead, h.status),
				scope: denied, selects: byQ, summary: "Count devices by the state of their pre-shared keys", query: "q", answer: keyStatusSchema,
				parameters: []parameter{{name: "endpointId", schema: tree{"type": "string"}, description: "Counts only this device."},
					{name: "includeUnknown", schema: tree{"type": "boolean"}, description: includeUnknownNote}}},
			{id: "rotateKeys", method: "POST", path: credentials.RotatePath, serve: need(changes|access.OperationCreate, h.rotate), scope: denied, plans: true,
				summary: "Generate new keys for up to 2000 devices; the command deliverkeys then brings them to the devices",
				body:    keyRotationSchema, example: keySelectionExample, answer: keyOutcomeSchema, audit: "credentials.rotated", quotaFree: true},
			{id: "retireKeys", method: "POST", path: credentials.RetirePath, serve: need(changes, h.retire), scope: denied, plans: true,
				summary: "End the older keys of up to 2000 devices, together with their sessions",
				body:    keyRetirementSchema, example: keySelectionExample, answer: keyOutcomeSchema, audit: "credentials.retired", quotaFree: true},
			{id: "permitPlainBootstrap", method: "POST", path: credentials.PermitPath, serve: need(changes, h.permit), scope: denied, plans: true,
				summary: "Let up to 2000 devices fetch their keys by unencrypted bootstrap again, or take that permission back",
				body:    plainBootstrapSchema, example: `{"filter":"*","allow":"none"}`, answer: keyOutcomeSchema,
				audit: "credentials.allowed", quotaFree: true},
		})
	}}
}

var (
	keyStatusSchema = schemaOf[credentials.RotationStatus]("KeyStatus", notes{
		"old":                  "The number of devices for which an older key is still valid.",
		"states":               "The number of devices for each value of the filter key:.",
		"keyFromEdit":          "The devices whose key was changed by an import or an edit, so that it may be on a leaked list.",
		"withBootstrap":        "The devices that can fetch a new key by bootstrap.",
		"plainBootstrap":       "The devices that bootstrap without DTLS.",
		"awaitingBackup":       "The devices whose new keys are not delivered until a successful backup contains them.",
		"alwaysOpen":           "The devices among plainBootstrap that have the permission to bootstrap at any time.",
		"keysInServers":        "The devices whose field servers has keys for other LwM2M servers, which you must change on those servers.",
		"onlyBootstrapKey":     "The devices whose only pre-shared key is their bootstrap key.",
		"lockedOut":            "The devices that have not used their new key, and that a retirement would lock out.",
		"losingBootstrap":      "The further devices that could no longer bootstrap after a retirement.",
		"unprovenBootstrap":    "The devices that have accepted their new bootstrap key, but have not used it.",
		"usingNewKey":          "The devices that have connected with their new key, even if they still need an older bootstrap key.",
		"usingNewKeyNames":     "The first ten endpoint names of the devices in usingNewKey.",
		"lockedOutNames":       "The first ten endpoint names of the devices in lockedOut.",
		"losingBootstrapNames": "The first ten endpoint names of the devices in losingBootstrap.",
	})
	keyRotationSchema = schemaOf[credentials.Rotation]("KeyRotation", notes{
		"bootstrapKey":  "The default is true. With false, the bootstrap key stays valid, and whoever has it can obtain the new key.",
		"withoutBackup": "Delivers the keys without waiting for a backup. This needs the confirmation no-backup.",
	})
	plainBootstrapSchema = schemaOf[credentials.Permit]("PlainBootstrapPermit", notes{
		"allow": "The value once allows one bootstrap within 24 hours, always allows every bootstrap, and none takes both back. " +
			"The value unused opens a bootstrap that a restore has closed, until the key is used.",
	}).enum("allow", "once always unused none")
	keyRetirementSchema = schemaOf[credentials.Retirement]("KeyRetirement", notes{
		"allowLockout": "Also ends the keys that a device still needs. Otherwise such a device is listed as rejected.",
	})
	keyOutcomeSchema = schemaOf[credentials.RotationOutcome]("KeyChange", notes{
		"next":             "If present, repeat the request with this value as its field after.",
		"confirmed":        "The codes that the request for the next page must have in its header Dormouse-Confirm.",
		"awaitingBackup":   "The number of changed devices whose keys are not delivered until a successful backup contains them.",
		"keysInServers":    "The number of changed devices that keep their keys for other LwM2M servers, which you must change on those servers.",
		"onlyBootstrapKey": "The number of changed devices whose only pre-shared key is their bootstrap key.",
		"deliverable":      "The IDs of the changed devices that use bootstrap.",
		"plainBootstrap":   "The number of changed devices that bootstrap without DTLS.",
	})
)

type keyHandlers struct {
	site *site
	of   func(tenant string) credentials.RotationService
}

func checkKeySelection(r *http.Request, s credentials.RotationSelection) error {
	if (s.Filter == "") == (s.Endpoint == "") {
		return api.Refuse(api.ErrUnprocessable, "Select the devices with either a filter or an %s. The filter * selects all devices.", platform.Field("endpointId"))
	}
	if s.Filter != "" {
		_, err := rollout.ParseFilter(s.Filter) // a filter without a condition would select all devices
		if err != nil {
			return err
		}
	}
	return checkFilterPermission(r, s.Filter)
}

func (h keyHandlers) status(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	selection := credentials.RotationSelection{Filter: q.text("q"), Endpoint: q.text("endpointId"), IncludeUnknown: q.bool("includeUnknown")}
	if q.err != nil {
		return answer{}, q.err
	}
	if selection.Filter == "" && selection.Endpoint == "" {
		selection.Filter = platform.AllDevices
	}
	err := checkKeySelection(r, selection)
	if err != nil {
		return answer{}, err
	}
	status, err := h.of(callerOf(r).Tenant).KeyStatus(r.Context(), selection)
	if err == nil {
		_, notes := h.site.findSpared(r, selection.Filter, selection.IncludeUnknown)
		status.Warnings = append(h.site.reviewSelection(r, selection.Filter).Warnings, notes...)
	}
	return jsonAnswer("", status, err)
}

func (h keyHandlers) rotate(w http.ResponseWriter, r *http.Request) (answer, error) {
	var request credentials.Rotation
	err := h.readChange(w, r, &request, &request.RotationPage)
	if err != nil {
		return answer{}, err
	}
	plan, rotate, err := h.of(callerOf(r).Tenant).PlanRotation(r.Context(), request)
	return h.planAnswer(r, request.RotationPage, credentials.Rotating, plan, rotate, err)
}

func (h keyHandlers) retire(w http.ResponseWriter, r *http.Request) (answer, error) {
	var request credentials.Retirement
	err := h.readChange(w, r, &request, &request.RotationPage)
	if err != nil {
		return answer{}, err
	}
	plan, retire, err := h.of(callerOf(r).Tenant).PlanRetirement(r.Context(), request)
	return h.planAnswer(r, request.RotationPage, credentials.Retiring, plan, retire, err)
}

func (h keyHandlers) permit(w http.ResponseWriter, r *http.Request) (answer, error) {
	var request credentials.Permit
	err := h.readChange(w, r, &request, &request.RotationPage)
	if err != nil {
		return answer{}, err
	}
	plan, permit, err := h.of(callerOf(r).Tenant).PlanPermit(r.Context(), request)
	return h.planAnswer(r, request.RotationPage, credentials.Permitting, plan, permit, err)
}

// planAnswer returns the plan for a page together with the doubts about its filter, unless err is set. The plan of a
// first page is bound to the devices of all pages.
func (h keyHandlers) planAnswer(r *http.Request, page credentials.RotationPage, change credentials.KeyChange, plan api.Plan,
	apply credentials.ApplyToKeys, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	plan.Effects = append(h.doubts(r, page), plan.Effects...)
	if page.After == 0 && page.Filter != "" && isPlanSeen(r, &plan) {
		plan.Selected = api.NewSelection(h.of(callerOf(r).Tenant).DigestTargets(r.Context(), page.RotationSelection, change))
	}
	return planned(plan, func(consent api.Consent) (answer, error) {
		outcome, err := apply(consent)
		return h.outcomeAnswer(r, page, outcome, err)
	})
}

// doubts returns the doubts about the filter of a first page. The filter may select keys even if it selects no device, so
// a doubtful filter always needs a confirmation.
func (h keyHandlers) doubts(r *http.Request, page credentials.RotationPage) []platform.Effect {
	if page.After != 0 {
		return nil
	}
	return h.site.reviewSelection(r, page.Filter).Effects()
}

// outcomeAnswer responds with the outcome of a change. For the first page, it adds the number of spared devices.
func (h keyHandlers) outcomeAnswer(r *http.Request, page credentials.RotationPage, outcome credentials.RotationOutcome, err error) (answer, error) {
	if err == nil && page.After == 0 {
		outcome.Spared, _ = h.site.findSpared(r, page.Filter, page.IncludeUnknown)
	}
	return jsonAnswer("", outcome, err)
}

// submitOperation queues an operation. Only a caller who may change keys can accept that it opens plain bootstrap.
func (s *site) submitOperation(r *http.Request, wanted platform.NewOperation, key api.IdempotencyKey) (platform.Operation, error) {
	forbidden := callerOf(r).Must(access.CredentialsWrite)
	if forbidden != nil && consentOf(r).Covers(keyring.PlainEffectCode) {
		return platform.Operation{}, forbidden
	}
	return s.in(r).CreateOperation(r.Context(), wanted, key, consentOf(r)...)
}

// readChange decodes a request, and checks the page that is part of it.
func (h keyHandlers) readChange(w http.ResponseWriter, r *http.Request, request any, page *credentials.RotationPage) error {
	err := readStrictJSON(w, r, request)
	if err == nil {
		err = checkKeySelection(r, page.RotationSelection)
	}
	return err
}

// credentialsAnswer responds with the current credentials of an endpoint.
func (s *site) credentialsAnswer(r *http.Request, endpoint string) (answer, error) {
	described, err := s.in(r).Credentials().Get(r.Context(), endpoint)
	return answer{status: http.StatusOK, media: mediaCredentials, body: appendDescribed(nil, &described, "")}, err
}

func appendDescribed(dst []byte, c *api.DescribedCredentials, _ string) []byte {
	return appendPlain(dst, &api.ShownCredentials{CredentialsJSON: c.JSON(), Rotation: c.Rotation}, "")
}
