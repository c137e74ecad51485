package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/textfile"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/localpath"
	"dormouse/node/api"
	"dormouse/node/client"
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

// nodeAPI is the HTTP API of a node. It calls through node/client, as whose transport it adds the
// login and the time limit. It words the client's errors for people.
type nodeAPI struct {
	base     string // scheme and authority, without a slash at the end
	user     string
	password func() (string, error) // may ask a person, once
	token    string                 // in place of both
	second   *codeLogin
	tenant   string // in which a platform-admin acts, "" for the user's own
	http     http.Client
	media    string // of bodies; "": application/json
	accept   string // the media type of responses, "" for the route's default
	once     string // the Idempotency-Key of a request that may be repeated, "" for none

	confirmed []string                        // the codes of --confirm
	askUser   func(*platform.Plan) (yes bool) // nil without a terminal

	warnings *log.Logger // prints the Warning headers of responses, which may arrive concurrently
}

// withLoginFlags adds the flags that name the node and the user to a command's own, which may be nil.
func (p *people) withLoginFlags(own func(*flagSet)) func(*flagSet) {
	return func(f *flagSet) {
		if own != nil {
			own(f)
		}
		f.StringVar(&p.apiURL, "api", "", "the `URL` of a node's API. The default is the "+
			"environment variable "+APIVariable+", or "+DefaultAPI+" if that is not set. "+
			"If the node uses a private certificate, set "+CAVariable+" to the certificate file of its CA, or to a copy of the node's http.crt")
		f.StringVar(&p.login, "user", "", "log in as the user `TENANT/NAME`. The default is the "+
			"environment variable "+UserVariable+", or "+DefaultUser+" if that is not set. "+
			"The password is read from "+PasswordVariable+", or prompted for at a terminal. "+
			"If you omit this flag and set "+TokenVariable+", that token is used instead of a user name and password")
		f.StringSliceVar(&p.confirmed, "confirm", nil, "accept the harmful effect with this `CODE`, for which the node would otherwise "+
			"reject the command. The rejection names the code. At a terminal, the command asks you instead. Separate several codes with commas")
		cmdtree.MarkCommon(f, "api", "user", "confirm")
	}
}

// openAPI sets p.api by the flags of the login. It sends no request.
func (p *people) openAPI() (err error) {
	p.api, err = p.newAPI(p.apiURL, p.login)
	if err != nil {
		return err
	}
	p.api.actIn(p.tenant)
	p.api.confirmed = p.confirmed
	p.api.askUser = p.askAboutEffects()
	return nil
}

// newAPI takes what the flags say, else what the environment does.
func (s System) newAPI(address, user string) (*nodeAPI, error) {
	getenv := s.Getenv
	address = cmp.Or(address, getenv(APIVariable), DefaultAPI)
	if _, err := client.New(client.Config{URL: address}); err != nil {
		return nil, wrong("%q is not a valid API address: specify a URL such as %s", platform.MaskURL(address), DefaultAPI)
	}
	a := &nodeAPI{
		base: strings.TrimRight(address, "/"), user: cmp.Or(user, getenv(UserVariable), DefaultUser),
		token: getenv(TokenVariable), warnings: log.New(s.Err, "warning: ", 0), second: &codeLogin{askCode: s.askCode},
		http: http.Client{
			Timeout: timeout,
			// A key goes to the address that was given, and nowhere else.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	a.password = sync.OnceValues(func() (string, error) {
		if _, typed := s.terminal(); typed && getenv(PasswordVariable) == "" {
			return s.secret("Password for " + shown(a.user))
		}
		return getenv(PasswordVariable), nil
	})
	if user != "" { // said here and now, which counts more than a token of the environment
		a.token = ""
	}
	return a, a.trust(getenv(CAVariable))
}

// trust takes the certificates of a file for good, beside those of the system.
func (a *nodeAPI) trust(file string) error {
	if file == "" {
		return nil
	}
	if err := localpath.Check(file); err != nil {
		return fmt.Errorf("%s: %w", CAVariable, err)
	}
	text, err := os.ReadFile(file)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return fmt.Errorf("cannot read the CA certificate file that %s names: %w", CAVariable, err)
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	if !roots.AppendCertsFromPEM(text) {
		return wrong("%s: the file %s does not contain a PEM certificate", CAVariable, file)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	a.http.Transport = transport
	return nil
}

// do sends a request; path is escaped. A refusal is an error with the node's
// own sentence.
func (a *nodeAPI) do(method, path string, body []byte) ([]byte, error) {
	var content io.Reader
	if body != nil {
		content = bytes.NewReader(body)
	}
	answer, err := a.stream(context.Background(), method, path, content)
	if err != nil {
		return nil, err
	}
	defer answer.Close()
	text, err := io.ReadAll(io.LimitReader(answer, platform.MaxCollection))
	if err != nil {
		return nil, fmt.Errorf("cannot read the response from %s: %w", a.base, err)
	}
	return text, nil
}

// copy writes an answer of any length.
func (a *nodeAPI) copy(path string, to io.Writer) error {
	answer, err := a.withoutTimeout().stream(context.Background(), http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer answer.Close()
	if _, err := io.Copy(to, answer); err != nil {
		return fmt.Errorf("cannot read the response from %s: %w", a.base, err)
	}
	return nil
}

// withoutTimeout returns a copy of a for transfers of any length.
func (a *nodeAPI) withoutTimeout() *nodeAPI {
	long := *a
	long.http.Timeout = 0
	return &long
}

// stream sends a body of any length, nil for none. The caller closes the answer.
func (a *nodeAPI) stream(ctx context.Context, method, path string, body io.Reader) (io.ReadCloser, error) {
	response, err := a.client().Send(ctx, method, path, nil, body)
	if err != nil {
		return nil, a.explain(err)
	}
	return response.Body, nil
}

// client returns the client for typed calls. Pass its errors through explain.
func (a *nodeAPI) client() *client.Client {
	c, _ := client.New(client.Config{URL: a.base, Transport: a}) // newAPI has checked the URL
	return c
}

// RoundTrip implements http.RoundTripper.
func (a *nodeAPI) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	headers := map[string]string{"Content-Type": a.media, "Idempotency-Key": a.once, "X-Dormouse-Tenant": a.tenant}
	if request.Header.Get(platform.PreviewHeader) == "" { // the media type of a preview keeps an earlier release from carrying it out
		request.Header.Del("Accept") // not every answer is JSON
		headers["Accept"] = a.accept
	}
	for name, value := range headers {
		if value != "" {
			request.Header.Set(name, value)
		}
	}
	send := a.sendWithCode
	if a.token != "" {
		send = a.send
		request.Header.Set("Authorization", "Bearer "+a.token)
	} else {
		password, err := a.password()
		if err != nil {
			return nil, apiError{0, err}
		}
		request.SetBasicAuth(a.user, password)
	}
	response, err := a.sendConfirmed(request, send)
	if err != nil {
		return nil, apiError{client.StatusCode(err), err}
	}
	for _, text := range api.HeaderWarnings(response.Header) {
		a.warnings.Print(printable(text))
	}
	return response, nil
}

// apiError is a failed request, worded for people.
type apiError struct {
	status int // of the answer, 0 if there was none
	error
}

func (e apiError) Unwrap() error { return e.error }

// explain turns an error of the client into an apiError.
func (a *nodeAPI) explain(err error) error {
	if unanswered, ok := errors.AsType[apiError](err); ok {
		return unanswered
	}
	answer, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	fault, malformed := platform.ParseFault([]byte(answer.Body))
	switch {
	case answer.Status == http.StatusUnauthorized:
		return a.unauthorized()
	case a.wantsTLS(answer):
		return fmt.Errorf("the node requires HTTPS at this address: use %s", a.withScheme("https"))
	case answer.Plan() != nil:
		return apiError{answer.Status, errUnconfirmed(answer.Plan())}
	case malformed != nil || fault.Message == "":
		return apiError{answer.Status, fmt.Errorf("the server responded with HTTP status %d %s", answer.Status, http.StatusText(answer.Status))}
	}
	return apiError{answer.Status, answer.Wording()}
}

// statusOf is the HTTP status that an error comes from, 0 where nobody answered.
func statusOf(err error) int {
	failed, _ := errors.AsType[apiError](err)
	return failed.status
}
