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
	Tabs []web.Tab
	Save *web.ChangeForm
}

func showPolicy(v *web.Visit) (web.View, error) {
	var policy login.Policy
	err := v.User.Must(access.TenantAdmin)
	if err == nil {
		err = v.Get(login.PolicyPath(usersTenant(v)), nil, &policy)
	}
	p := policyPage{Tabs: peopleTabs(v)}
	p.Save = web.NewEditForm(v, "save", "Save", "main",
		web.Input{Name: "factor", Field: "requireSecondFactor", Label: "Second factor", Type: "radio", Value: strconv.FormatBool(policy.RequireSecondFactor),
			Options: []web.InputOption{
				{Value: "false", Label: "Optional", Hint: "Each user decides."},
				{Value: "true", Label: "Required", Hint: "Programs must then use tokens instead of passwords."},
			}},
		web.Input{Name: "length", Field: "minPasswordLength", Label: "Minimum length of new passwords", Type: "number", Required: true,
			Value: strconv.Itoa(max(policy.MinPasswordLength, access.MinPassword))},
		web.Input{Name: "idle", Field: "sessionIdleTime", Label: "End an idle session after", Value: limitText(policy.SessionIdleTime),
			Hint: "For example, 30 min. Leave this empty for no limit."},
		web.Input{Name: "age", Field: "sessionMaxAge", Label: "End every session after", Value: limitText(policy.SessionMaxAge),
			Hint: "For example, 12 hours. Leave this empty for the default of 7 days."})
	return web.View{Template: "login-policy", Title: "Login policy", Section: "people", Data: p}, err
}

func limitText(d jsonobject.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// postedLimit reverses limitText for a field of the posted form.
func postedLimit(v *web.Visit, field string) (jsonobject.Duration, error) {
	if v.FormText(field) == "" {
		return 0, nil
	}
	limit, err := jsonobject.ParseDuration(v.FormText(field))
	if err != nil {
		return 0, web.InvalidField(field, "Enter a duration of at most 365 days, such as 30 min or 2 hours.")
	}
	return limit, nil
}

func savePolicy(v *web.Visit) (web.APIChange, error) {
	length, lengthErr := web.ParseNumber(v, "length")
	idle, idleErr := postedLimit(v, "idle")
	age, ageErr := postedLimit(v, "age")
	policy := login.Policy{
		RequireSecondFactor: v.FormText("factor") == "true", MinPasswordLength: int(length), SessionIdleTime: idle, SessionMaxAge: age,
	}
	change := web.APIChange{Method: http.MethodPut, Path: login.PolicyPath(usersTenant(v)), Body: policy}
	return change, cmp.Or(lengthErr, idleErr, ageErr)
}
