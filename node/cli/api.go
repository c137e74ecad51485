package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/cmdtree"
)

// APIVariable names the variable that says where the API is, and DefaultAPI is
// where it is else.
const (
	APIVariable = "DORMOUSE_API"
	DefaultAPI  = "http://127.0.0.1:8080"
)

// The variables that a command logs in with: a user and his password, or a token. There
// are no flags for secrets, which would stand in the list of processes. CAVariable names a
// file of certificates that the node's is known by.
const (
	UserVariable     = "DORMOUSE_USER"
	DefaultUser      = "management/admin"
	PasswordVariable = "DORMOUSE_PASSWORD"
	TokenVariable    = "DORMOUSE_TOKEN"
	CAVariable       = "DORMOUSE_CA"
)

// timeout bounds one request, the answer included. The node gives up before.
const timeout = time.Minute

// api is the HTTP API of a node.
type api struct {
	base     string // scheme and authority, without a slash at the end
	user     string
	password func() (string, error) // may ask a person, once
	token    string                 // in place of both
	http     http.Client
	media    string // of bodies; "": application/json
	once     string // the Idempotency-Key of a request that may be repeated, "" for none
	accept   string // the Accept header, "" for none
}

// withLoginFlags adds the flags that name the node and the user to a command's own, which may be nil.
func (p *people) withLoginFlags(own func(*flagSet)) func(*flagSet) {
	return func(f *flagSet) {
		if own != nil {
			own(f)
		}
		f.StringVar(&p.apiURL, "api", "", "the `URL` of a node's API; by default "+APIVariable+", or else "+DefaultAPI+". "+
			"To trust a private certificate, set "+CAVariable+" to its CA's file, or to a copy of the node's http.crt")
		f.StringVar(&p.login, "user", "", "log in as `TENANT/NAME`; by default "+UserVariable+", or else "+DefaultUser+". "+
			"The password comes from "+PasswordVariable+", or a terminal asks for it. Without this flag, a token in "+TokenVariable+" replaces both")
		cmdtree.MarkCommon(f, "api", "user")
	}
}

// openAPI sets p.api by the flags of the login. It sends no request.
func (p *people) openAPI() (err error) {
	p.api, err = p.newAPI(p.apiURL, p.login)
	return err
}

func first(list ...string) string {
	for _, s := range list {
		if s != "" {
			return s
		}
	}
	return ""
}

// newAPI takes what the flags say, else what the environment does.
func (s System) newAPI(address, user string) (*api, error) {
	getenv := s.Getenv
	address = first(address, getenv(APIVariable), DefaultAPI)
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
		return nil, wrong("%q is no address of an API, such as %s", address, DefaultAPI)
	}
	a := &api{
		base: strings.TrimRight(address, "/"), user: first(user, getenv(UserVariable), DefaultUser),
		token: getenv(TokenVariable),
		http: http.Client{
			Timeout: timeout,
			// A key goes to the address that was given, and nowhere else.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	a.password = sync.OnceValues(func() (string, error) {
		if _, typed := s.terminal(); typed && getenv(PasswordVariable) == "" {
			return s.secret("Password of " + shown(a.user))
		}
		return getenv(PasswordVariable), nil
	})
	if user != "" { // said here and now, which counts more than a token of the environment
		a.token = ""
	}
	return a, a.trust(getenv(CAVariable))
}

// trust takes the certificates of a file for good, beside those of the system.
func (a *api) trust(file string) error {
	if file == "" {
		return nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("reading %s: %w", CAVariable, err)
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if !roots.AppendCertsFromPEM(text) {
		return wrong("%s: there is no certificate in %s", CAVariable, file)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	a.http.Transport = transport
	return nil
}

// do sends a request; path is escaped. A refusal is an error with the node's
// own sentence.
func (a *api) do(method, path string, body []byte) ([]byte, error) {
	response, err := a.send(method, path, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, platform.MaxCollection))
	if err != nil {
		return nil, fmt.Errorf("reading the answer of %s: %w", a.base, err)
	}
	return text, a.refused(response, text)
}

// copy writes an answer of any length.
func (a *api) copy(path string, to io.Writer) error {
	long := *a
	long.http.Timeout = 0
	response, err := long.send(http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		text, _ := io.ReadAll(io.LimitReader(response.Body, platform.MaxBody))
		return a.refused(response, text)
	}
	if _, err := io.Copy(to, response.Body); err != nil {
		return fmt.Errorf("reading the answer of %s: %w", a.base, err)
	}
	return nil
}

func (a *api) send(method, path string, body []byte) (*http.Response, error) {
	return a.sendWithin(context.Background(), method, path, body)
}

func (a *api) sendWithin(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	if body == nil {
		return a.stream(ctx, method, path, nil)
	}
	return a.stream(ctx, method, path, bytes.NewReader(body))
}

// stream sends a body of any length, nil for none.
func (a *api) stream(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, a.base+path, body)
	if err != nil {
		return nil, fmt.Errorf("asking %s: %w", a.base, err)
	}
	if body != nil {
		request.Header.Set("Content-Type", first(a.media, "application/json"))
	}
	if a.accept != "" {
		request.Header.Set("Accept", a.accept)
	}
	if a.once != "" {
		request.Header.Set("Idempotency-Key", a.once)
	}
	if a.token != "" {
		request.Header.Set("Authorization", "Bearer "+a.token)
	} else {
		password, err := a.password()
		if err != nil {
			return nil, err
		}
		request.SetBasicAuth(a.user, password)
	}
	response, err := a.http.Do(request)
	if err != nil {
		return nil, a.unreachable(err)
	}
	return response, nil
}

// refused is the error of an answer that is one.
func (a *api) refused(response *http.Response, text []byte) error {
	switch {
	case response.StatusCode == http.StatusUnauthorized:
		return a.unauthorized()
	case wantsTLS(response, text):
		return fmt.Errorf("the node speaks TLS there: use %s", a.withScheme("https"))
	case response.StatusCode >= http.StatusMultipleChoices:
		err := refused{response.StatusCode, refusal(response.Status, text)}
		if fits, _ := strconv.Atoi(response.Header.Get(backend.MaxPageSizeHeader)); fits > 0 {
			return pageTooLarge{err, fits}
		}
		return err
	}
	return nil
}

// refused is the refusal of a request, with its HTTP status.
type refused struct {
	status int
	error
}

// pageTooLarge is the refusal of a page, with a size that fits.
type pageTooLarge struct {
	error
	fits int
}

// statusOf is the HTTP status that an error comes from, 0 where nobody answered.
func statusOf(err error) int {
	if r, ok := errors.AsType[refused](err); ok {
		return r.status
	}
	return 0
}

// refusal is the sentence of an error answer, or the status where there is none.
func refusal(status string, body []byte) error {
	fault, err := platform.ParseFault(body)
	if err != nil || fault.Message == "" {
		return fmt.Errorf("the answer is %s", status)
	}
	return errors.New(fault.Message)
}
