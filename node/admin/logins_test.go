package admin_test

import (
	"context"
	"testing"
	"time"

	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/login"
)

// anyCode accepts every request. The real service needs a code that no example can contain.
type anyCode struct{ policy *login.Policy }

func (anyCode) Factor(*access.Principal, string) (login.FactorStatus, error) {
	return login.FactorStatus{}, nil
}

func (anyCode) SignIns(*access.Principal) (login.SignIns, error) {
	return login.SignIns{Last: map[string]time.Time{}}, nil
}

func (anyCode) BeginEnrolment(_ context.Context, by *access.Principal) (login.Enrolment, error) {
	return login.NewEnrolment("dormouse", by.User)
}

func (anyCode) ConfirmEnrolment(context.Context, *access.Principal, login.FactorConfirmation) (login.RecoveryCodes, error) {
	return login.RecoveryCodes{Codes: []string{"aaaa-bbbb-cccc-dddd"}}, nil
}

func (anyCode) RemoveFactor(context.Context, *access.Principal, string) error { return nil }
func (anyCode) ResetFactor(context.Context, *access.Principal, string) error  { return nil }
func (c anyCode) LoginPolicy(string) (login.Policy, error)                    { return *c.policy, nil }
func (c anyCode) SetLoginPolicy(_ context.Context, _ *access.Principal, change login.PolicyChange, _ ...string) error {
	*c.policy = change.Policy
	return nil
}

func init() {
	signed["POST "+login.FactorPath] = "the secret has no effect until it is confirmed"
	for _, route := range []string{
		"POST " + login.ConfirmFactorPath, "POST " + login.RemoveFactorPath, "PUT /user/{tenant}/loginPolicy", "DELETE /user/{tenant}/users/{id}/secondFactor",
	} {
		signed[route] = "node/service/login writes the entry together with the record; here a stand-in replaces it"
	}
	features["LoginRoutes"] = feature{
		declared: admin.LoginRoutes(anyCode{}),
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return admin.LoginRoutes(anyCode{new(login.Policy)}) },
		populate: func(*world, string) map[string]string {
			return map[string]string{"/user/{tenant}/users/{id}/secondFactor": "ann"}
		},
	}
}
