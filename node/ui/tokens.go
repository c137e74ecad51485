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
	pages["people/tokens"] = page{show: showTokens, acts: map[string]act{"add": changing(addToken), "revoke": changing(revokeToken)}}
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
	Secret   string // of the token that this request made
}

type tokenRow struct {
	ID, Label, May string
	Made, Ends     words.Moment
	Expired        bool
	Revoke         *changeForm
}

// tokenRows are the tokens of a user, without the sessions of browsers.
func (v *visit) tokenRows(user string) (rows []tokenRow, err error) {
	var list struct {
		Tokens []struct {
			ID, Label        string
			Permissions      []string
			Created, Expires instant
			Session          bool
		}
	}
	err = v.get(tokensPath, url.Values{"userName": {user}, "pageSize": {"2000"}}, &list)
	for _, t := range list.Tokens {
		if !t.Session {
			rows = append(rows, tokenRow{
				ID: t.ID, Label: cmp.Or(t.Label, "Without a purpose"), May: scopeWords(t.Permissions),
				Ends: v.clock.Moment(t.Expires.Time), Made: v.clock.Moment(t.Created.Time), Expired: t.Expires.Before(v.clock.Now),
				Revoke: v.form("revoke", "Revoke for good", "mini red", hiddenInput("token", t.ID)),
			})
		}
	}
	return rows, err
}

// scopeWords names the role that has just these permissions, or else lists them.
func scopeWords(permissions []string) string {
	for _, o := range roleOptions {
		if role, err := access.ParseRoles(o.Value); err == nil && slices.Equal(role.Permissions().Names(), permissions) {
			return o.Label
		}
	}
	return strings.Join(permissions, ", ")
}

func showTokens(v *visit) (view, error) {
	rows, err := v.tokenRows("")
	p := tokensPage{Sentence: "You have no token", Tabs: v.sectionTabs(peopleTabs), Tokens: rows, Secret: v.secret}
	if len(rows) > 0 {
		p.Sentence = "You have " + words.Count(int64(len(rows)), "token")
	}
	p.Add = v.form("add", "Make the token", "main",
		input{Name: "label", Label: "Purpose", Required: true, Hint: "Which program uses it."},
		input{Name: "days", Label: "Days until it ends", Type: "number", Value: "90", Required: true},
		input{Name: "role", Label: "Rights", Type: "radio", Value: "reader", Options: v.grantableRoles(v.by.Tenant)})
	return view{template: "tokens", title: "Tokens", section: "people", data: p}, err
}

func addToken(v *visit) (c apiChange, err error) {
	days, err := v.typedNumber("days", "Days")
	if err != nil || days < 1 || days > maxTokenDays {
		return c, unfit("A token lasts from 1 to %d days.", maxTokenDays)
	}
	role, err := access.ParseRoles(v.typed("role"))
	if err != nil {
		return c, unfit("Choose the rights of the token.")
	}
	expires := v.clock.Now.UTC().AddDate(0, 0, int(days)).Truncate(time.Minute)
	return apiChange{
		method: http.MethodPost, path: tokensPath,
		body: map[string]any{"label": v.typed("label"), "permissions": role.Permissions().Names(), "expires": expires},
		then: func(answer []byte) (string, error) { // no redirect: the text must not get into an address
			var made struct{ Token string }
			err := json.Unmarshal(answer, &made)
			v.secret, v.PostForm = made.Token, url.Values{}
			return "", cmp.Or(err, errStay)
		},
	}, nil
}

func revokeToken(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodDelete, path: tokensPath + "/" + url.PathEscape(v.typed("token"))}, nil
}
