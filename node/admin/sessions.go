package admin

import (
	"net/http"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// The API paths at which Cumulocity web clients sign in and out.
const (
	oauthPath  = "/tenant/oauth"
	logoutPath = "/user/logout"
)

// sessionRoutes returns the API routes that start and end a browser session.
func (s *site) sessionRoutes() []route {
	form := tree{"type": "object", "required": []string{"grant_type", "username", "password"}, "properties": tree{
		"grant_type": tree{"const": "PASSWORD"}, "username": tree{"type": "string"}, "password": tree{"type": "string"},
		"tfa_code": tree{"type": "string", "description": "The code of the second factor, or a recovery code."}}}
	return inArea("tenant", []route{
		{id: "signIn", method: "POST", path: oauthPath, serve: public(s.signIn), scope: neutral,
			summary: "Start a browser session, which is stored in the cookie authorization. Each request that changes " +
				"data must send the value of the cookie XSRF-TOKEN in the header X-XSRF-TOKEN",
			query: "tenant_id", form: tree{"application/x-www-form-urlencoded": form}, status: http.StatusOK, quotaFree: true},
		{id: "signOut", method: "POST", path: logoutPath, serve: authenticated(s.signOut), scope: neutral,
			summary: "End a browser session", status: http.StatusOK, quotaFree: true, area: "user", purpose: access.ForEnrolment},
	})
}

// authorizationOf returns the request's Authorization header, or an equivalent value for a browser's
// session cookie. If the cookie is used, a request that changes something must also carry the XSRF
// token.
func authorizationOf(r *http.Request) (string, error) {
	header := r.Header.Get("Authorization")
	session := login.SessionOf(r)
	if header != "" || session == "" {
		return header, nil
	}
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
	default:
		if !login.Proves(session, r.Header.Get(login.ProofHeader)) {
			return "", api.Refuse(api.ErrForbidden, "A request that uses a session cookie to change data must have the header %s, set to the value of the cookie XSRF-TOKEN.", login.ProofHeader)
		}
	}
	return login.Authorization(session), nil
}

// signIn starts a browser session and sets its cookies. It reads Cumulocity's login form, with the
// fields grant_type=PASSWORD, username and password.
func (s *site) signIn(w http.ResponseWriter, r *http.Request) (answer, error) {
	r.Body = http.MaxBytesReader(w, r.Body, maxHeader)
	if err := r.ParseForm(); err != nil {
		return answer{}, api.Refuse(api.ErrBadRequest, "The login form cannot be parsed: %v.", err)
	}
	if kind := r.PostForm.Get("grant_type"); kind != "PASSWORD" {
		return answer{}, api.Refuse(api.ErrUnprocessable, "The login form's field grant_type must be PASSWORD, not %.20q.", kind)
	}
	q := parseQuery(r.URL.RawQuery)
	name := r.PostForm.Get("username")
	if tenant := q.text("tenant_id"); tenant != "" && name != "" {
		name = tenant + "/" + name
	}
	session, err := login.BeginSession(r.Context(), s.Access, login.Person{
		Name: name, Password: access.Secret(r.PostForm.Get("password")), Source: s.source(r), Browser: r.UserAgent(),
		Code: access.Secret(r.PostForm.Get("tfa_code")),
	})
	if err != nil {
		askForCode(w, err)
		return answer{}, err
	}
	login.KeepSession(w, session, Encrypted(r))
	return answer{status: http.StatusOK, form: "text/plain", body: []byte{}}, nil
}

func (s *site) signOut(w http.ResponseWriter, r *http.Request) (answer, error) {
	if err := login.EndSession(r.Context(), s.Access, callerOf(r), false); err != nil {
		return answer{}, err
	}
	login.KeepSession(w, "", Encrypted(r))
	return answer{status: http.StatusOK, form: "text/plain", body: []byte{}}, nil
}

// Encrypted reports whether the client uses TLS, with the node or with a proxy in front of it.
func Encrypted(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
}
