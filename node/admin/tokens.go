package admin

import (
	"encoding/json"
	"net/http"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// tokensPath is where programs get what they log in with.
const tokensPath = "/service/lwm2m-agent/tokens"

const (
	mediaToken  = "lwm2mtoken"
	mediaTokens = "lwm2mtokencollection"
	// tokenLife is how long a token is good for where the client does not say.
	tokenLife = 90 * 24 * time.Hour
)

// tokenRoutes keep the tokens with which programs log in.
func (s *site) tokenRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "listTokens", method: "GET", path: tokensPath, serve: authenticated(s.listTokens), scope: neutral,
			summary: "List your own API tokens, or the tokens of a specified user", query: pagingParams + "userName",
			answer: pageSchema("tokens", shared("Token"))},
		{id: "createToken", method: "POST", path: tokensPath, serve: authenticated(withBody(s.createToken)), scope: neutral,
			summary: "Create an API token; its secret value is shown only in this response", body: shared("NewToken"),
			example: `{"label":"dashboard","permissions":["inventory:read"]}`, status: http.StatusCreated, answer: shared("Token"), quotaFree: true},
		{id: "revokeToken", method: "DELETE", path: tokensPath + "/{id}", serve: authenticated(s.revokeToken), scope: neutral,
			summary: "Revoke a token"},
	})
}

// listTokens shows one's own, or those of userName.
func (s *site) listTokens(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g, user := q.paging(platform.DefaultPageSize), q.text("userName")
	if q.err != nil {
		return answer{}, q.err
	}
	by := callerOf(r)
	list, err := cut(g.page(), func(after string, _ int) (list []access.Token, _ error) {
		all, err := s.Access.Tokens(by, user)
		for _, t := range all {
			if t.ID.String() > after {
				list = append(list, t)
			}
		}
		return list, err
	}, func(t *access.Token) string { return t.ID.String() })
	return pageOf(r, "tokens", mediaTokens, g, list, appendJSON, err)
}

// createToken answers with the token's text, this once.
func (s *site) createToken(w http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	f, err := platform.ParseFragments(body)
	if err != nil {
		return answer{}, err
	}
	if err := f.Only("label", "permissions", "expires"); err != nil {
		return answer{}, err
	}
	n := access.NewToken{Scope: callerOf(r).Permissions, Expires: time.Now().Add(tokenLife)}
	if n.Label, err = f.Text("label"); err != nil {
		return answer{}, err
	}
	names, err := platform.ParseNames(body, "permissions")
	if err != nil {
		return answer{}, err
	}
	if names != nil {
		if n.Scope, err = access.ParsePermissions(names...); err != nil {
			return answer{}, unprocessable(err)
		}
	}
	if expires, err := f.Text("expires"); err != nil {
		return answer{}, err
	} else if expires != "" {
		if n.Expires, err = platform.ParseTime(expires); err != nil {
			return answer{}, platform.Messagef("%s: %w", platform.Field("expires"), err)
		}
	}
	t, text, err := s.Access.MakeToken(r.Context(), callerOf(r), n)
	if err != nil {
		return answer{}, err
	}
	shown := t.JSON()
	shown.Token = string(text)
	body, err = json.Marshal(shown)
	return answer{status: http.StatusCreated, media: mediaToken, body: body, location: baseOf(r) + tokensPath + "/" + t.ID.String()}, err
}

func (s *site) revokeToken(_ http.ResponseWriter, r *http.Request) (answer, error) {
	id, err := access.ParseTokenID(r.PathValue("id"))
	if err != nil {
		return answer{}, api.Refuse(api.ErrNotFound, "There is no token %q.", r.PathValue("id"))
	}
	return answer{}, s.Access.RevokeToken(r.Context(), callerOf(r), id)
}
