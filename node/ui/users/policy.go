package users

import (
	"cmp"
	"net/http"
	"strconv"

	"dormouse/internal/util/jsonobject"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
	"dormouse/node/ui/web"
)

type policyPage struct {
	Tabs  []web.Tab
	Save  *web.ChangeForm
	Saved bool
}

func showPolicy(v *web.Visit) (web.View, error) {
	var policy login.Policy
	err := v.User.Must(access.TenantAdmin)
	if err == nil {
		err = v.Get(login.PolicyPath(v.User.Tenant), nil, &policy)
	}
	p := policyPage{Tabs: v.SectionTabs(v.Site.Catalog.PeopleTabs), Saved: v.JustSaved()}
	p.Save = web.NewChangeForm(v, "save", "Save", "main",
		web.Input{Name: "factor", Label: "Second factor", Type: "radio", Value: strconv.FormatBool(policy.RequireSecondFactor),
			Options: []web.InputOption{
				{Value: "false", Label: "Optional", Hint: "Each user decides."},
				{Value: "true", Label: "Required", Hint: "Programs must then use tokens instead of passwords."},
			}},
		web.Input{Name: "length", Label: "Minimum length of new passwords", Type: "number", Required: true,
			Value: strconv.Itoa(max(policy.MinPasswordLength, access.MinPassword))},
		web.Input{Name: "idle", Label: "End an idle session after", Value: limitText(policy.SessionIdleTime),
			Hint: "For example, 30m. Leave this empty for no limit."},
		web.Input{Name: "age", Label: "End every session after", Value: limitText(policy.SessionMaxAge),
			Hint: "For example, 12h. Leave this empty for the default of 7 days."})
	return web.View{Template: "login-policy", Title: "Login policy", Section: "people", Data: p}, err
}

func limitText(d jsonobject.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

func savePolicy(v *web.Visit) (web.APIChange, error) {
	length, err := web.ParseNumber(v, "length", "Minimum length")
	return web.APIChange{Method: http.MethodPut, Path: login.PolicyPath(v.User.Tenant), Body: map[string]any{
		"requireSecondFactor": v.FormText("factor") == "true", "minPasswordLength": length,
		"sessionIdleTime": cmp.Or(v.FormText("idle"), "0s"), "sessionMaxAge": cmp.Or(v.FormText("age"), "0s"),
	}}, err
}
