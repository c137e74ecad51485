package login

import (
	"context"
	"net/url"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// The paths of the caller's own second factor.
const (
	FactorPath        = platform.CurrentUserPath + "/secondFactor"
	ConfirmFactorPath = FactorPath + "/confirm"
	RemoveFactorPath  = FactorPath + "/remove"
)

// PolicyPath returns the path of a tenant's policy.
func PolicyPath(tenant string) string { return "/user/" + url.PathEscape(tenant) + "/loginPolicy" }

// The headers of a login with a second factor.
const (
	// CodeHeader carries the code in a request. A response with status 401 has it if only the code was missing or wrong.
	CodeHeader = "Dormouse-Code"
	// RunHeader carries access.Request.Run.
	RunHeader = "Dormouse-Run"
)

// The errors of a login whose password is right.
var (
	ErrCodeRequired = api.Refuse(access.ErrUnauthorized,
		"This user has a second factor, so the password alone is not enough. Programs must use a token.")
	ErrWrongCode = api.Refuse(access.ErrUnauthorized,
		"The code is wrong, or has been used already. Each code works once, so wait for the next one. "+
			"If that fails too, check the clocks of your authenticator app and of the server, which may differ by at most 30 seconds.")
	ErrMustEnrol = api.Refuse(access.ErrForbidden, "The tenant requires a second factor. Set one up in the web interface, "+
		"or with dormouse second-factor enrol. Programs must use a token.")
)

// FactorStatus describes the second factor of a user.
type FactorStatus struct {
	Enrolled      bool      `json:"enrolled"`
	Since         time.Time `json:"since,omitzero"`
	RecoveryCodes int       `json:"recoveryCodesLeft"`
	Required      bool      `json:"required"`
	// LockedUntil is set while failed logins block the user, at least from one address.
	LockedUntil time.Time `json:"lockedUntil,omitzero"`
}

// Enrolment is what an authenticator app needs.
type Enrolment struct {
	Secret string `json:"secret"`
	URI    string `json:"uri"`
}

// FactorConfirmation is the request for ConfirmFactorPath. RemoveFactorPath needs only the password.
type FactorConfirmation struct {
	Password string `json:"password"`
	Code     string `json:"code,omitempty"`
}

// RecoveryCodes is the response for ConfirmFactorPath.
type RecoveryCodes struct {
	Codes []string `json:"recoveryCodes"`
}

// RequireFactorEffect is the code of the effect that passwords alone stop working when the second factor becomes required.
const RequireFactorEffect = "require-second-factor"

// PolicyChange is the request that replaces a policy.
type PolicyChange struct {
	Policy
	// Confirm accepts RequireFactorEffect.
	Confirm bool `json:"confirm,omitempty"`
}

// Factors serves the API. Service documents the methods.
type Factors interface {
	Factor(by *access.Principal, user string) (FactorStatus, error)
	BeginEnrolment(context.Context, *access.Principal) (Enrolment, error)
	ConfirmEnrolment(context.Context, *access.Principal, FactorConfirmation) (RecoveryCodes, error)
	RemoveFactor(ctx context.Context, by *access.Principal, password string) error
	ResetFactor(ctx context.Context, by *access.Principal, user string) error
	SignIns(*access.Principal) (SignIns, error)
	LoginPolicy(tenant string) (Policy, error)
	SetLoginPolicy(context.Context, *access.Principal, PolicyChange, ...string) error
}
