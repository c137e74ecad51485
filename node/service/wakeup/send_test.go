package wakeup

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/waking"
	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/target"
)

const clientSecret = "secret/of+the client"

// operator is a mobile operator's API that accepts only the newest of the tokens that it has issued.
type operator struct {
	*httptest.Server
	lifetime, issued, revoked, sent atomic.Int32
}

func newOperator(t *testing.T) *operator {
	o := new(operator)
	o.lifetime.Store(3600)
	mux := http.NewServeMux()
	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.PostFormValue("client_secret") != clientSecret || r.PostFormValue("scope") != "sms read" || r.PostFormValue("audience") != "api" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":"%s is wrong"}`, r.PostFormValue("client_secret"))
			return
		}
		fmt.Fprintf(w, `{"access_token":"issued-token-%d","expires_in":%d}`, o.issued.Add(1), o.lifetime.Load())
	})
	mux.Handle("/moved", http.RedirectHandler("/token", http.StatusTemporaryRedirect))
	mux.HandleFunc("/sms", func(w http.ResponseWriter, r *http.Request) {
		token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		if token != fmt.Sprint("issued-token-", o.issued.Load()) || o.issued.Load() <= o.revoked.Load() {
			http.Error(w, token+" has expired", http.StatusUnauthorized)
			return
		}
		o.sent.Add(1)
		io.WriteString(w, "queued for "+token)
	})
	o.Server = httptest.NewServer(mux)
	t.Cleanup(o.Close)
	return o
}

func (o *operator) call(tenant, tokenPath, secret string) *providerCall {
	return &providerCall{
		Call:  target.Call{Server: serverAt(o.URL+"/sms", "", nil), Method: http.MethodPost},
		grant: &grant{OAuth: waking.OAuth{TokenURL: o.URL + tokenPath, ClientID: "c", Scope: "sms read", Audience: "api"}, Tenant: tenant, Secret: secret},
	}
}

// newSender returns a service that can only send, and only to the given private addresses.
func newSender(t *testing.T, allowed string) *Service {
	targets, err := decoder.ParseTargets(allowed)
	if err != nil {
		t.Fatal(err)
	}
	guard := &outbound.Guard{Targets: targets}
	return &Service{o: Options{Guard: guard}, tokens: newTokenCache(guard)}
}

func TestAccessTokensAreReusedAndRenewed(t *testing.T) {
	o, s := newOperator(t), newSender(t, "127.0.0.1")
	expect := func(when, tenant, want string) {
		t.Helper()
		outcome := s.send(t.Context(), o.call(tenant, "/token", clientSecret))
		got := fmt.Sprintf("%s %s%s; %d tokens, %d SMS", outcome.State, outcome.Response, outcome.Reason, o.issued.Load(), o.sent.Load())
		if got != want {
			t.Errorf("%s: %q, want %q", when, got, want)
		}
	}
	expect("at first", "a", "WOKEN queued for …; 1 tokens, 1 SMS")
	expect("with a valid token", "a", "WOKEN queued for …; 1 tokens, 2 SMS")
	o.revoked.Store(1)
	expect("with a revoked token", "a", "WOKEN queued for …; 2 tokens, 3 SMS")
	o.lifetime.Store(1) // the library renews a token ten seconds before it expires
	expect("in another tenant", "b", "WOKEN queued for …; 3 tokens, 4 SMS")
	expect("with an expiring token", "b", "WOKEN queued for …; 4 tokens, 5 SMS")
	o.revoked.Store(100)
	expect("without any right", "a", "FAILED the webhook responded with 401 Unauthorized: … has expired; 5 tokens, 5 SMS")
}

func TestACallFailsWithoutAnAccessToken(t *testing.T) {
	o := newOperator(t)
	for _, c := range []struct{ allowed, path, secret, want string }{
		{"127.0.0.1", "/token", "a-wrong-secret", `401 Unauthorized: {"error":"invalid_client","error_description":"… is wrong"}`},
		{"127.0.0.1", "/moved", clientSecret, "307 Temporary Redirect"},
		{"127.0.0.2", "/token", clientSecret, "no access token could be fetched: the address is 127.0.0.1, which is not a public address"},
	} {
		outcome := newSender(t, c.allowed).send(t.Context(), o.call("a", c.path, c.secret))
		if outcome.State != platform.WakeFailed || !strings.Contains(outcome.Reason, c.want) || o.issued.Load() != 0 {
			t.Errorf("%+v: the outcome is %+v", c, outcome)
		}
	}
}

func TestOutcomeOfAResponse(t *testing.T) {
	for _, c := range []struct {
		success  string
		response target.Response
		want     string
	}{
		{"", target.Response{Status: 204}, "WOKEN "},
		{"", target.Response{Status: 200, Body: `{"to": "49170111", "session_token": "abc"}`}, `WOKEN {"to":"…","session_token":…}`},
		{"", target.Response{Status: 200, Body: `{"error":"49170111 is barred"}`},
			`FAILED the webhook responded with 200 OK, but its response reports an error (error: … is barred): {"error":"… is barred"}`},
		{"^100", target.Response{Status: 200, Body: "500"},
			"FAILED the webhook responded with 200 OK, but its response does not match the webhook's pattern for success: 500"},
		{"^100", target.Response{Status: 500, Body: "100"}, "FAILED the webhook responded with 500 Internal Server Error: 100"},
		{"^100", target.Response{Status: 200, Body: "100", IsPartial: true}, "WOKEN 100"},
		{"^100", target.Response{Status: 200, IsPartial: true}, "UNKNOWN the webhook responded with 200 OK, but its response was cut off or is too long"},
		{"", target.Response{Status: 200, IsPartial: true}, "UNKNOWN the webhook responded with 200 OK, but its response was cut off or is too long"},
		{"", target.Response{Status: 504}, "UNKNOWN the webhook responded with 504 Gateway Timeout"},
	} {
		call := providerCall{Call: target.Call{Confidential: []string{"49170111"}}, success: c.success}
		outcome := call.outcomeOf(c.response)
		if got := fmt.Sprint(outcome.State, " ", outcome.Response, outcome.Reason); got != c.want {
			t.Errorf("%+v with the pattern %q:\n got %s\nwant %s", c.response, c.success, got, c.want)
		}
	}
}
