package admin

import (
	"errors"
	"net/http"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

const (
	factorProofExample = `{"password":"the password of admin","code":"123456"}`
	removalExample     = `{"password":"the password of admin"}`
	policyExample      = `{"minPasswordLength":12,"sessionIdleTime":"30m"}`
)

// LoginRoutes returns the API routes for second factors and login policies.
func LoginRoutes(service login.Factors) RouteSet {
	const ofUser, ofTenant = "/user/{tenant}/users/{id}/secondFactor", "/user/{tenant}/loginPolicy"
	h := loginHandlers{service}
	return RouteSet{func(s *site) []route {
		return inArea("user", []route{
			{id: "getOwnSecondFactor", method: "GET", path: login.FactorPath, serve: authenticated(h.showOwn), scope: neutral,
				summary: "Show whether you have a second factor", answer: factorSchema, purpose: access.ForEnrolment},
			{id: "enrolSecondFactor", method: "POST", path: login.FactorPath, serve: authenticated(h.enrol), scope: neutral,
				summary: "Generate a TOTP secret, which takes effect when you confirm it", answer: enrolmentSchema,
				purpose: access.ForEnrolment, quotaFree: true},
			{id: "confirmSecondFactor", method: "POST", path: login.ConfirmFactorPath, serve: authenticated(withJSON(h.confirm)), scope: neutral,
				summary: "Confirm your new secret with a code, which ends your other sessions", body: factorProofSchema,
				example: factorProofExample, answer: recoveryCodesSchema, purpose: access.ForEnrolment, quotaFree: true},
			{id: "removeSecondFactor", method: "POST", path: login.RemoveFactorPath, serve: authenticated(withJSON(h.remove)), scope: neutral,
				summary: "Remove your own second factor", body: factorProofSchema, example: removalExample, quotaFree: true},
			{id: "getSecondFactor", method: "GET", path: ofUser, serve: need(access.UserRead, withInput(s.actingFor, h.show)), scope: denied,
				summary: "Show whether a user has a second factor", answer: factorSchema},
			{id: "resetSecondFactor", method: "DELETE", path: ofUser, serve: need(access.UserAdmin, withInput(s.actingFor, h.reset)), scope: denied,
				summary: "Remove the second factor of another user, and end that user's sessions"},
			{id: "getSignIns", method: "GET", path: "/user/{tenant}/signIns", serve: need(access.AuditRead, withInput(s.actingFor, h.showSignIns)), scope: denied,
				summary: "Show when each user has last begun a session, as far as the audit log reaches", answer: signInsSchema},
			{id: "getLoginPolicy", method: "GET", path: ofTenant, serve: need(access.TenantRead, withInput(s.actingFor, h.showPolicy)), scope: denied,
				summary: "Show the login policy of a tenant", answer: policySchema},
			{id: "updateLoginPolicy", method: "PUT", path: ofTenant, serve: need(access.TenantAdmin, withInput(s.actingFor, h.changePolicy)), scope: denied,
				summary: "Change the given fields of a tenant's login policy", body: policyChangeSchema, example: policyExample,
				answer: policySchema, quotaFree: true},
		})
	}}
}

// policyChange is the request that changes a login policy.
type policyChange struct {
	login.PolicyChange
	RejectCommonPasswords bool `json:"rejectCommonPasswords"` // must be true, because they are always rejected
}

var (
	factorSchema = schemaOf[login.FactorStatus]("SecondFactor", notes{
		"required":    "Whether the tenant's login policy requires it.",
		"lockedUntil": "Present while wrong passwords or codes block the user, at least from one address.",
	})
	signInsSchema       = schemaOf[login.SignIns]("SignIns", notes{"lastSignIns": "The time of the last sign-in, by user name."})
	enrolmentSchema     = schemaOf[login.Enrolment]("SecondFactorSecret", notes{"uri": "The content of the QR code for an authenticator app."})
	factorProofSchema   = schemaOf[login.FactorConfirmation]("SecondFactorConfirmation", nil)
	recoveryCodesSchema = schemaOf[login.RecoveryCodes]("RecoveryCodes", notes{"recoveryCodes": "Each works once. They are not shown again."})
	policySchema        = schemaOf[login.Policy]("LoginPolicy", notes{"": "0 and 0s stand for the defaults."}).require()
	policyChangeSchema  = schemaOf[policyChange]("LoginPolicyChange", notes{
		"confirm":               "Confirms the effect require-second-factor.",
		"rejectCommonPasswords": "Must be true if it is present, because common passwords are always rejected.",
	}).require()
)

type loginHandlers struct{ service login.Factors }

func (h loginHandlers) showOwn(w http.ResponseWriter, r *http.Request) (answer, error) {
	return h.show(w, r, callerOf(r))
}

func (h loginHandlers) show(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	status, err := h.service.Factor(by, r.PathValue("id"))
	return jsonAnswer("", status, err)
}

func (h loginHandlers) enrol(_ http.ResponseWriter, r *http.Request) (answer, error) {
	enrolment, err := h.service.BeginEnrolment(r.Context(), callerOf(r))
	return jsonAnswer("", enrolment, err)
}

func (h loginHandlers) confirm(_ http.ResponseWriter, r *http.Request, c login.FactorConfirmation) (answer, error) {
	codes, err := h.service.ConfirmEnrolment(r.Context(), callerOf(r), c)
	return jsonAnswer("", codes, err)
}

func (h loginHandlers) remove(_ http.ResponseWriter, r *http.Request, c login.FactorConfirmation) (answer, error) {
	return answer{}, h.service.RemoveFactor(r.Context(), callerOf(r), c.Password)
}

func (h loginHandlers) reset(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	return answer{}, h.service.ResetFactor(r.Context(), by, r.PathValue("id"))
}

func (h loginHandlers) showSignIns(_ http.ResponseWriter, _ *http.Request, by *access.Principal) (answer, error) {
	signIns, err := h.service.SignIns(by)
	return jsonAnswer("", signIns, err)
}

func (h loginHandlers) showPolicy(_ http.ResponseWriter, _ *http.Request, by *access.Principal) (answer, error) {
	policy, err := h.service.LoginPolicy(by.Tenant)
	return jsonAnswer("", policy, err)
}

func (h loginHandlers) changePolicy(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	policy, err := h.service.LoginPolicy(by.Tenant)
	if err != nil {
		return answer{}, err
	}
	change := policyChange{RejectCommonPasswords: true}
	change.Policy = policy
	err = readStrictJSON(w, r, &change)
	if err == nil && !change.RejectCommonPasswords {
		err = api.RefuseField(api.ErrUnprocessable, "rejectCommonPasswords", "cannot be turned off, because very common passwords are always rejected.")
	}
	if err == nil {
		err = h.service.SetLoginPolicy(r.Context(), by, change.PolicyChange, consentOf(r)...)
	}
	return jsonAnswer("", change.Policy, err)
}

// askForCode tells a client whose password was right that its code was missing or wrong.
func askForCode(w http.ResponseWriter, err error) {
	if errors.Is(err, login.ErrCodeRequired) || errors.Is(err, login.ErrWrongCode) {
		w.Header().Set(login.CodeHeader, "required")
	}
}
