package browser

import (
	"bufio"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"dormouse/node/api/access"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// provider is a running testdata/provider.mjs.
type provider struct {
	t      *testing.T
	issuer string
	input  *json.Encoder
	output *bufio.Scanner
	stop   func()
}

func startProvider(t *testing.T) *provider {
	t.Helper()
	if _, err := os.Stat("node_modules/oidc-provider"); err != nil {
		missing(t, "oidc-provider is not installed (npm ci in node/test/browser): %v", err)
	}
	cmd := exec.Command("node", "testdata/provider.mjs")
	cmd.Stderr = t.Output()
	in, _ := cmd.StdinPipe() // both fail only after Start
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		missing(t, "%v (Debian: nodejs)", err)
	}
	p := &provider{t: t, input: json.NewEncoder(in), output: bufio.NewScanner(out)}
	p.stop = sync.OnceFunc(func() {
		in.Close()
		_ = cmd.Wait() // its errors are in the test's output
	})
	t.Cleanup(p.stop)
	p.issuer = p.readLine()
	return p
}

func (p *provider) readLine() string {
	if !p.output.Scan() {
		p.t.Fatal("the provider has ended")
	}
	return p.output.Text()
}

// register makes the client "dormouse", which is public if the secret is "".
func (p *provider) register(secret string, claimsInIDToken bool, fronts ...*node) {
	client := map[string]any{"client_id": "dormouse", "token_endpoint_auth_method": "none"}
	if secret != "" {
		client["client_secret"], client["token_endpoint_auth_method"] = secret, "client_secret_basic"
	}
	var callbacks []string
	for _, front := range fronts {
		callbacks = append(callbacks, "http://"+front.address+"/ui/signin/callback")
	}
	client["redirect_uris"] = callbacks
	if err := p.input.Encode(map[string]any{"clients": []any{client}, "claimsInIDToken": claimsInIDToken}); err != nil {
		p.t.Fatal(err)
	}
	for p.readLine() != "ready" {
	}
}

// setAccount gives a subject its claims, which are members of a JSON object.
func (p *provider) setAccount(subject, claims string) {
	answer, err := http.Post(p.issuer+"/accounts", "application/json", strings.NewReader(`{"`+subject+`":{`+claims+`}}`))
	if err != nil {
		p.t.Fatal(err)
	}
	answer.Body.Close()
}

func (p *provider) configure(c *config.Config) {
	c.OIDCIssuer, c.SingleSignOn.ClientID = p.issuer, "dormouse"
	c.SingleSignOn.Groups = map[string]config.GroupGrant{
		"admins": {Tenant: "acme", Role: access.RoleTenantAdmin}, "staff": {Tenant: "acme", Role: access.RoleReader},
		"platform": {Tenant: access.Management, Role: access.RolePlatformAdmin},
	}
}

// enterAccount passes the provider's page.
func (w *window) enterAccount(subject string) {
	w.t.Helper()
	w.fill("Account", subject)
	w.press("Enter")
}

// singleSignOn signs in anew, while the provider still has its session.
func (w *window) singleSignOn() {
	w.t.Helper()
	w.visit("/ui/signin?to=/ui/me")
	w.press("Use single sign-on")
}

func (n *node) expect(t *testing.T, status int, method, path, body string) string {
	t.Helper()
	reply, err := n.Expect(status, method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return string(reply.Body)
}

// A confidential client on three nodes. The groups come from userinfo.
func TestSingleSignOn(t *testing.T) {
	t.Parallel()
	const secret, ann = "a secret: with + and %", `"name":"Ann Müller","email":"ann@example.com","email_verified":true,"groups":`
	p := startProvider(t)
	nodes := threeNodes(t, func(c *config.Config) {
		p.configure(c)
		c.SingleSignOn.ClientSecret, c.SingleSignOn.Scopes = secret, "profile,email,groups"
	})
	a, c := nodes[0], nodes[2]
	front, failover := roundRobinBalancer(t, nodes...), balancer(t, c, a)
	p.register(secret, false, front, failover)
	a.expect(t, 201, "POST", "/tenant/tenants", `{"id":"acme"}`)
	a.expect(t, 201, "POST", "/user/acme/users", `{"userName":"ann@example.com","password":"a word that nobody guesses"}`)

	w := open(t, front, desktop)
	refused := func(sentence string) {
		t.Helper()
		w.see(sentence)
		w.expected("403")
	}
	w.visit("/ui/people/audit?topic=people")
	w.inspectInPlace("signin-sso")
	w.press("Use single sign-on")
	w.press("Cancel")
	refused("The sign-in was cancelled")
	p.setAccount("u-1", ann+`["guests"]`)
	w.press("Use single sign-on")
	w.enterAccount("u-1")
	refused("none of your groups has access to this server")
	w.inspectInPlace("signin-refused")
	p.setAccount("u-1", ann+`["staff","admins"]`)
	w.press("Use single sign-on")
	w.enterAccount("u-1")
	w.see("ann@example.com-2 signed in") // on the page that was asked for, and not as the local user
	w.visit("/ui/people")
	w.see("Ann Müller")
	w.inspect("people-sso")
	w.visit("/ui/people/users/ann@example.com-2")
	w.see("u-1")
	w.inspect("user-sso")
	w.visit("/ui/people/tokens")
	w.see("Single sign-on users cannot create tokens")

	p.setAccount("u-1", ann+`"staff"`)
	w.singleSignOn()
	w.see("you have no password here")
	w.lacks("user:admin")
	w.inspect("me-sso")
	a.expect(t, 200, "PUT", "/tenant/tenants/acme", `{"status":"SUSPENDED"}`)
	w.singleSignOn()
	refused("Your tenant acme is suspended")
	a.expect(t, 200, "PUT", "/tenant/tenants/acme", `{"status":"ACTIVE"}`)
	p.setAccount("u-1", ann+`["staff","platform"]`)
	w.singleSignOn()
	refused("several tenants (acme, management)")

	p.setAccount("u-2", `"preferred_username":"admin","groups":["staff"]`)
	other := open(t, failover, desktop)
	other.singleSignOn()
	other.see("Account")
	c.stop() // it began the sign-in
	other.enterAccount("u-2")
	other.see("admin@sso")

	p.stop()
	local := open(t, failover, desktop)
	local.signIn("admin", apptest.AdminPassword)
	other.visit("/ui/me")
	other.see("User of tenant acme")
}

// A public client, with a nested claim in the ID token. Its session ends under a form.
func TestSingleSignOnKeepsTheForm(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	n := start(t, p.configure, func(c *config.Config) { c.SingleSignOn.GroupsClaim = "realm_access.roles" })
	p.register("", true, n)
	p.setAccount("u-1", `"email":"bo@example.com","email_verified":true,"realm_access":{"roles":["platform"]}`)
	w := open(t, n, desktop)
	w.visit("/ui/signin?to=//elsewhere.invalid/ui/")
	w.press("Use single sign-on")
	w.enterAccount("u-1")
	w.see("Waiting for your first device")
	w.visit("/ui/devices")
	w.see("devices add meter-0 --api http://")
	w.see(" --user management/LOCAL-USER")
	w.visit("/ui/tenants")
	w.fill("Company", "Kept Ltd")
	n.endSessions(t, "bo@example.com")
	w.see("Your session has ended")
	w.until("single sign-on to lead", `document.activeElement.innerText === "Use single sign-on" && !document.getElementById("signin-password").checkVisibility()`)
	w.inspectInPlace("session-dialog-sso")
	w.press("Use single sign-on")
	w.until("the page to go on", `!document.querySelector("dialog") && document.querySelector("[name=company]").value === "Kept Ltd"`)
}
