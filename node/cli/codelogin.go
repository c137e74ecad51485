package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/service/login"
)

// CodeVariable names the environment variable with the code of the user's second factor.
const CodeVariable = "DORMOUSE_CODE"

// codeLogin is the login of a user with a second factor. A code works only once, but a command may need many requests, so
// it exchanges the code for a session. If the cluster cannot store a session, each request carries the code instead,
// which a node accepts for diagnosis and recovery.
type codeLogin struct {
	askCode func() (string, error)

	mu      sync.Mutex
	session string
	code    string // set if there is no session
	run     string // see access.Request.Run
	err     error
}

func (s System) askCode() (string, error) {
	if code := s.Getenv(CodeVariable); code != "" {
		return code, nil
	}
	if _, typed := s.terminal(); typed {
		return s.secret("Code of your second factor")
	}
	return "", fmt.Errorf("this user has a second factor: set %s to its current code, or use a token in %s", CodeVariable, TokenVariable)
}

// authorize adds what the login has obtained to a request that has a password. It reports whether there was anything.
func (c *codeLogin) authorize(request *http.Request, user string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session != "" {
		request.Header.Set("Authorization", "Bearer "+c.session)
		if parts := strings.Split(user, "/"); len(parts) == 3 {
			request.Header.Set("X-Dormouse-Tenant", parts[0])
		}
	} else if c.code != "" {
		request.Header.Set(login.CodeHeader, c.code)
		request.Header.Set(login.RunHeader, c.run)
	}
	return c.session != "" || c.code != ""
}

// sendWithCode sends a request that has a password, and repeats it if the node asks for a code.
func (a *nodeAPI) sendWithCode(request *http.Request) (*http.Response, error) {
	if request.Body != nil && request.Body != http.NoBody && request.GetBody == nil { // it cannot be repeated
		probe, _ := http.NewRequestWithContext(request.Context(), http.MethodGet, a.base+platform.CurrentUserPath, nil) // the URL is valid
		probe.Header.Set("Authorization", request.Header.Get("Authorization"))
		response, err := a.sendWithCode(probe)
		if err != nil {
			return nil, err
		}
		response.Body.Close()
	}
	hasCode := a.second.authorize(request, a.user)
	response, err := a.send(request)
	if err != nil || response.Header.Get(login.CodeHeader) == "" {
		return response, err
	}
	response.Body.Close()
	if hasCode {
		return nil, errWrongCode()
	}
	err = a.useCode(request.Context())
	if err == nil && request.GetBody != nil {
		request.Body, err = request.GetBody()
	}
	if err != nil {
		return nil, err
	}
	return a.sendWithCode(request)
}

func (a *nodeAPI) send(request *http.Request) (*http.Response, error) {
	response, err := a.http.Do(request)
	if err != nil {
		return nil, a.unreachable(err)
	}
	return response, nil
}

func errWrongCode() error {
	_, sentence := api.Judge(login.ErrWrongCode)
	return errors.New(sentence)
}

// useCode asks for the code and tries to begin a session, once for all requests.
func (a *nodeAPI) useCode(ctx context.Context) error {
	c := a.second
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.run == "" {
		c.run = rand.Text()
		c.err = a.beginSession(ctx)
	}
	return c.err
}

func (a *nodeAPI) beginSession(ctx context.Context) error {
	code, err := a.second.askCode()
	if err != nil {
		return err
	}
	password, _ := a.password() // the node has accepted it
	form := url.Values{"grant_type": {"PASSWORD"}, "username": {a.user}, "password": {password}, "tfa_code": {code}}
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, a.base+"/tenant/oauth", strings.NewReader(form.Encode())) // the URL is valid
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("User-Agent", "dormouse")
	response, err := a.send(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if code == "" || response.Header.Get(login.CodeHeader) != "" {
		return errWrongCode()
	}
	if response.StatusCode >= http.StatusBadRequest && response.StatusCode < http.StatusInternalServerError {
		// The code may be used up, so sending it again would hide this cause.
		body, _ := io.ReadAll(io.LimitReader(response.Body, platform.MaxCollection)) // the status is enough if this fails
		return a.explain(&client.Error{Status: response.StatusCode, Body: string(body)})
	}
	a.second.code = code // without a session, the response to the request itself names the cause
	a.second.session = string(login.SessionInResponse(response))
	return nil
}

// close ends the session that the command has begun, if any.
func (a *nodeAPI) close() {
	if a == nil || a.second.session == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = a.client().Do(ctx, http.MethodPost, "/user/logout", nil, nil) // nobody else knows the session, which expires
}
