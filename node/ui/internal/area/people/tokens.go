package ui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/ui/words"
)

func init() {
	pages["people/tokens"] = page{show: showTokens, actions: map[string]formAction{"add": changeAction(addToken), "revoke": changeAction(revokeToken)}}
	peopleTabs.add(menuItem{order: 20, name: "Tokens", address: "people/tokens"})
	searchItems.add(menuItem{order: 120, name: "Tokens", address: "people/tokens", keywords: "api keys"})
}

const (
	tokensPath   = "/service/lwm2m-agent/tokens"
	maxTokenDays = 366
)

type tokensPage struct {
	Sentence string
	Tabs     []tab
	Tokens   []tokenRow
	Add      *changeForm
	Secret   string // the secret of the token that this request created
}

type tokenRow struct {
	ID, Label, Permissions string
	Made, Ends             words.Moment
	Expired                bool
	Revoke                 *changeForm
}

// tokenRows reads the API tokens of a user, or of the signed-in user for "". It leaves out browser
// sessions.
func (v *visit) tokenRows(user string) (rows []tokenRow, err error) {
	var list struct {
		Tokens []struct {
			ID, Label        string
			Permissions      []string
			Created, Expires optionalTime
			Session          bool
		}
	}
	err = v.get(tokensPath, url.Values{"userName": {user}, "pageSize": {"2000"}}, &list)
	for _, t := range list.Tokens {
		if !t.Session {
			rows = append(rows, tokenRow{
				ID: t.ID, Label: cmp.Or(t.Label, "No purpose specified"), Permissions: describePermissions(t.Permissions),
				Ends: v.clock.Moment(t.Expires.Time), Made: v.clock.Moment(t.Created.Time), Expired: t.Expires.Before(v.clock.Now),
				Revoke: v.newChangeForm("revoke", "Revoke permanently", "mini red", hiddenInput("token", t.ID)),
			})
		}
	}
	return rows, err
}

// describePermissions returns the name of the role that has exactly these permissions, or else
// lists them.
func describePermissions(permissions []string) string {
	for _, o := range roleOptions {
		if role, err := access.ParseRoles(o.Value); err == nil && slices.Equal(role.Permissions().Names(), permissions) {
			return o.Label
		}
	}
	return strings.Join(permissions, ", ")
}

func showTokens(v *visit) (view, error) {
	rows, err := v.tokenRows("")
	p := tokensPage{Sentence: "You have no tokens", Tabs: v.sectionTabs(peopleTabs), Tokens: rows, Secret: v.secret}
	if len(rows) > 0 {
		p.Sentence = "You have " + words.Count(int64(len(rows)), "token")
	}
	if !v.usesSingleSignOn() {
		p.Add = v.newChangeForm("add", "Create the token", "main",
			input{Name: "label", Label: "Purpose", Required: true, Hint: "For example, the name of the program that uses the token."},
			input{Name: "days", Label: "Days until it expires", Type: "number", Value: "90", Required: true},
			input{Name: "role", Label: "Rights", Type: "radio", Value: "reader", Options: v.grantableRoles(v.user.Tenant)})
	}
	return view{template: "tokens", title: "Tokens", section: "people", data: p}, err
}

// addToken builds the request that creates a token. The page shows the token's secret once, in the
// answer to the form.
func addToken(v *visit) (c apiChange, err error) {
	days, err := v.formNumber("days", "Days")
	if err != nil || days < 1 || days > maxTokenDays {
		return c, invalidInput("The token's lifetime must be between 1 and %d days.", maxTokenDays)
	}
	role, err := access.ParseRoles(v.formText("role"))
	if err != nil {
		return c, invalidInput("Choose the token's permissions.")
	}
	expires := v.clock.Now.UTC().AddDate(0, 0, int(days)).Truncate(time.Minute)
	return apiChange{
		method: http.MethodPost, path: tokensPath,
		body: map[string]any{"label": v.formText("label"), "permissions": role.Permissions().Names(), "expires": expires},
		onAnswer: func(answer []byte) (string, error) { // no redirect: the secret must not get into a URL
			var made struct{ Token string }
			err := json.Unmarshal(answer, &made)
			v.secret, v.PostForm = made.Token, url.Values{}
			return "", cmp.Or(err, errShowFormAgain)
		},
	}, nil
}

func revokeToken(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodDelete, path: tokensPath + "/" + url.PathEscape(v.formText("token"))}, nil
}
