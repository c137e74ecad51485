package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/login/logins"
)

// anyCode accepts every request. The real service needs a code that no example can contain.
type anyCode struct{}

func (anyCode) Factor(*access.Principal, string) (logins.FactorStatus, error) {
	return logins.FactorStatus{}, nil
}

func (anyCode) BeginEnrolment(_ context.Context, by *access.Principal) (logins.Enrolment, error) {
	return logins.NewEnrolment("dormouse", by.User)
}

func (anyCode) ConfirmEnrolment(context.Context, *access.Principal, logins.Confirmation) (logins.RecoveryCodes, error) {
	return logins.RecoveryCodes{Codes: []string{"aaaa-bbbb-cccc-dddd"}}, nil
}

func (anyCode) RemoveFactor(context.Context, *access.Principal, string) error { return nil }
func (anyCode) ResetFactor(context.Context, *access.Principal, string) error  { return nil }
func (anyCode) LoginPolicy(string) (logins.Policy, error)                     { return logins.Policy{}, nil }
func (anyCode) SetLoginPolicy(context.Context, *access.Principal, logins.PolicyChange) error {
	return nil
}

func init() {
	signed["POST "+logins.FactorPath] = "the secret has no effect until it is confirmed"
	for _, route := range []string{
		"POST " + logins.ConfirmPath, "POST " + logins.RemovePath, "PUT /user/{tenant}/loginPolicy", "DELETE /user/{tenant}/users/{id}/secondFactor",
	} {
		signed[route] = "node/service/login writes the entry together with the record; here a stand-in replaces it"
	}
	routes := admin.LoginRoutes(anyCode{})
	features["LoginRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string {
			return map[string]string{"/user/{tenant}/users/{id}/secondFactor": "ann"}
		},
	}
}
