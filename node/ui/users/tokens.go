package users

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	tokensPath   = "/service/lwm2m-agent/tokens"
	maxTokenDays = 366
)

type tokensPage struct {
	Sentence string
	Tabs     []web.Tab
	Tokens   []tokenRow
	Add      *web.ChangeForm
	Secret   string // the secret of the token that this request created
}

type tokenRow struct {
	ID, Label, Permissions string
	Made, Ends             words.Moment
	Expired                bool
	Revoke                 *web.ChangeForm
}

// tokenRows reads the API tokens of the named user, or those of the signed-in user if user is "". It
// leaves out browser sessions.
func tokenRows(v *web.Visit, user string) (rows []tokenRow, err error) {
	var list platform.Page[access.TokenJSON]
	err = v.Get(tokensPath, url.Values{"userName": {user}, "pageSize": {"2000"}}, &list)
	for _, t := range list.Items {
		if !t.Session {
			label := cmp.Or(t.Label, "No purpose specified")
			rows = append(rows, tokenRow{
				ID: t.ID, Label: label,
				Permissions: describePermissions(t.Permissions),
				Ends:        v.Clock.Moment(t.Expires), Made: v.Clock.Moment(t.Created),
				Expired: t.Expires.Before(v.Clock.Now),
				Revoke: web.NewChangeForm(v, "revoke", "Revoke permanently", "mini red",
					web.HiddenInput("token", t.ID), web.HiddenInput("purpose", label)),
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

func showTokens(v *web.Visit) (web.View, error) {
	rows, err := tokenRows(v, "")
	p := tokensPage{
		Sentence: "You have no tokens", Tabs: v.SectionTabs(v.Site.Catalog.PeopleTabs), Tokens: rows, Secret: v.Secret,
	}
	if len(rows) > 0 {
		p.Sentence = "You have " + words.Count(int64(len(rows)), "token")
	}
	if !v.UsesSingleSignOn() {
		p.Add = web.NewChangeForm(v, "add", "Create the token", "main",
			web.Input{
				Name: "label", Label: "Purpose", Required: true,
				Hint: "For example, the name of the program that uses the token.",
			},
			web.Input{Name: "days", Field: "expires", Label: "Days until it expires", Value: "90", Required: true},
			web.Input{
				Name: "role", Field: "permissions", Label: "Rights", Type: "radio", Value: "reader", Options: grantableRoles(v, v.User.Tenant),
			})
	}
	return web.View{Template: "tokens", Title: "Tokens", Section: "people", Data: p}, err
}

// addToken builds the request that creates a token. The page shows the token's secret only once, in the
// response to the submitted form.
func addToken(v *web.Visit) (c web.APIChange, err error) {
	days, err := web.ParseDays(v, "days")
	if err != nil || days < 1 || days > maxTokenDays {
		return c, web.InvalidField("days", "The token's lifetime must be between 1 and %d days.", maxTokenDays)
	}
	role, err := access.ParseRoles(v.FormText("role"))
	if err != nil {
		return c, web.InvalidField("role", "Choose the token's permissions.")
	}
	expires := v.Clock.Now.UTC().AddDate(0, 0, int(days)).Truncate(time.Minute)
	return web.APIChange{
		Method: http.MethodPost, Path: tokensPath,
		Body: api.NewToken{
			Label: v.FormText("label"), Permissions: role.Permissions().Names(), Expires: expires.Format(time.RFC3339),
		},
		OnAnswer: func(answer []byte) (string, error) { // no redirect: the secret must not get into a URL
			var made access.TokenJSON
			err := json.Unmarshal(answer, &made)
			v.Secret = made.Token
			v.PostForm = url.Values{}
			return "", cmp.Or(err, web.ErrShowFormAgain)
		},
	}, nil
}

func revokeToken(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: tokensPath + "/" + url.PathEscape(v.FormText("token"))}, nil
}
