package app_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// pair is two nodes, of which the first leads the system group, with all that they log
// and answer.
type pair struct {
	t     *testing.T
	nodes []node
	log   words
}

func newPair(t *testing.T) *pair {
	p := &pair{t: t}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the log of both nodes:\n" + p.log.String())
		}
	})
	var join []string
	for _, name := range []string{"a", "b"} {
		o := app.Options{Logger: slog.New(slog.NewTextHandler(&p.log, &slog.HandlerOptions{Level: slog.LevelDebug}))}
		n := start(t, memberOf(t.TempDir(), name, join...), o)
		join = []string{n.ClusterAddress().String()}
		p.nodes = append(p.nodes, n)
	}
	awaitBalance(t, p.nodes)
	return p
}

// at asks one of the nodes as somebody, and wants a status.
func (p *pair) at(n int, user, password string, status int, method, path, body string, header ...string) string {
	p.t.Helper()
	r, err := p.nodes[n].api.As(user, password).Do(method, path, body, header...)
	check(p.t, err)
	if r.Status != status {
		p.t.Errorf("%s at node %d: %s %s: %d %s, want %d", user, n, method, path, r.Status, r.Body, status)
	}
	fmt.Fprintf(&p.log, "%v %s\n", r.Header, r.Body)
	return string(r.Body)
}

const (
	boss      = "management/admin"
	annsWord  = "planted-ann-1"
	annsNext  = "planted-ann-2"
	bobsWord  = "planted-bob-1"
	wrongWord = "planted-wrong"
)

// TestPeopleOnTwoNodes: whoever is made, changed, locked or removed at one node is so at
// the other, and nobody reads a secret anywhere.
func TestPeopleOnTwoNodes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	p := newPair(t)
	p.at(1, boss, apptest.AdminPassword, 201, "POST", "/tenant/tenants", `{"id":"Acme","company":"Acme Inc.","adminName":"ann","adminPass":"`+annsWord+`"}`)
	p.at(1, boss, apptest.AdminPassword, 409, "POST", "/tenant/tenants", `{"id":"acme"}`)
	if got := p.at(1, "acme/ann", annsWord, 200, "GET", "/tenant/currentTenant", ""); !strings.Contains(got, `"name":"acme"`) {
		t.Errorf("her tenant is %s", got)
	}
	p.at(0, "acme/ann", annsWord, 403, "GET", "/cluster/nodes", "")
	p.at(0, "acme/ann", annsWord, 404, "GET", "/user/management/users", "")

	// The leader has what was made by way of the other node, and that one has it when it answers.
	p.at(1, "acme/ann", annsWord, 201, "POST", "/user/acme/users", `{"userName":"bob","password":"`+bobsWord+`","accessRoles":["reader"]}`)
	for n := range p.nodes {
		p.at(n, "acme/bob", bobsWord, 200, "GET", platform.ObjectsPath, "")
		p.at(n, "acme/bob", bobsWord, 403, "POST", platform.ObjectsPath, `{"name":"x"}`)
	}
	p.at(1, "acme/ann", annsWord, 201, "POST", "/user/acme/groups/2/users", `{"user":{"self":"http://x/user/acme/users/bob"}}`)
	made := p.at(1, "acme/bob", bobsWord, 201, "POST", platform.ObjectsPath, `{"name":"x"}`)
	p.at(1, "acme/ann", annsWord, 204, "DELETE", "/user/acme/groups/2/users/bob", "")
	p.at(1, "acme/bob", bobsWord, 403, "POST", platform.ObjectsPath, `{"name":"x"}`)
	if got := p.at(0, "acme/bob", bobsWord, 200, "GET", "/user/currentUser", "", "Accept", "application/vnd.com.nsn.cumulocity.currentUser+json;"); !strings.Contains(got, `"effectiveRoles":[{"id":"ROLE_INVENTORY_READ"`) {
		t.Errorf("he is %s", got)
	}

	// A token has less than its user, and ends with him.
	var token struct{ ID, Token string }
	check(t, json.Unmarshal([]byte(p.secret(1, "acme/ann", annsWord, "/service/lwm2m-agent/tokens", `{"label":"robot","permissions":["inventory:read"]}`)), &token))
	p.at(1, "", token.Token, 200, "GET", platform.ObjectsPath, "")
	p.at(1, "", token.Token, 403, "GET", platform.OperationsPath, "")
	p.at(1, "", token.Token, 403, "POST", "/service/lwm2m-agent/tokens", `{}`)
	p.at(1, "acme/ann", annsWord, 204, "DELETE", "/service/lwm2m-agent/tokens/"+token.ID, "")
	p.at(1, "", token.Token, 401, "GET", platform.ObjectsPath, "")

	// Another password counts at once, and the old one no more.
	p.at(1, "acme/ann", annsWord, 403, "PUT", "/user/currentUser/password", `{"currentUserPassword":"`+wrongWord+`","newPassword":"`+annsNext+`"}`)
	p.at(1, "acme/ann", annsWord, 200, "PUT", "/user/currentUser/password", `{"currentUserPassword":"`+annsWord+`","newPassword":"`+annsNext+`"}`)
	p.at(1, "acme/ann", annsWord, 401, "GET", platform.ObjectsPath, "")
	p.at(1, "acme/ann", annsNext, 200, "GET", platform.ObjectsPath, "")

	records := ""
	check(t, apptest.Eventually(func() error { // that of the object comes behind the change
		records = p.at(1, "acme/ann", annsNext, 200, "GET", "/audit/auditRecords?pageSize=100&withTotalElements=true", "")
		if !strings.Contains(records, `"activity":"object.created","text":"`+platform.ObjectsPath+"/"+textOf(t, made, "id")) {
			return fmt.Errorf("the audit has no object: %s", records)
		}
		return nil
	}))
	for _, want := range []string{`"totalElements":8`, `"activity":"user.password"`, `"text":"user/bob from 127.0.0.1"`, `"attribute":"roles","changeType":"REPLACED","type":"Array","previousValue":["reader"],"newValue":["reader","operator"]`} {
		if !strings.Contains(records, want) {
			t.Errorf("the audit has no %s: %s", want, records)
		}
	}

	// A tenant that has something stays; a suspended one lets nobody in.
	p.at(1, boss, apptest.AdminPassword, 409, "DELETE", "/tenant/tenants/acme", "")
	p.at(1, boss, apptest.AdminPassword, 200, "PUT", "/tenant/tenants/acme", `{"status":"SUSPENDED"}`)
	p.at(1, "acme/ann", annsNext, 401, "GET", platform.ObjectsPath, "")
	p.at(1, boss, apptest.AdminPassword, 200, "PUT", "/tenant/tenants/acme", `{"status":"ACTIVE","customProperties":{"quotas":{"requestsPerSecond":1}}}`)
	p.limited("acme/ann", annsNext)
	p.limited("acme/management/admin", apptest.AdminPassword)
	p.at(1, boss, apptest.AdminPassword, 200, "PUT", "/tenant/tenants/acme", `{"customProperties":{"quotas":{"requestsPerSecond":0}}}`)
	p.at(0, "acme/management/admin", apptest.AdminPassword, 204, "DELETE", platform.ObjectsPath+"/"+textOf(t, made, "id"), "")
	p.at(1, boss, apptest.AdminPassword, 204, "DELETE", "/tenant/tenants/acme", "")
	p.at(1, "acme/ann", annsNext, 401, "GET", platform.ObjectsPath, "")
	p.keepsSecrets(token.Token[20:])
}

// limited asks node 1 more often at a time than a tenant may that has one request a
// second, and again where the machine was too slow for that.
func (p *pair) limited(user, password string) {
	p.t.Helper()
	const together = 20
	check(p.t, apptest.Eventually(func() error {
		replies := make(chan apptest.Reply, together)
		for range together {
			go func() {
				r, err := p.nodes[1].api.As(user, password).Do("GET", platform.ObjectsPath, "")
				if err != nil {
					r.Body = []byte(err.Error())
				}
				replies <- r
			}()
		}
		refused := 0
		for range together {
			switch r := <-replies; {
			case r.Status == http.StatusTooManyRequests && r.Header.Get("Retry-After") == "1":
				refused++
			case r.Status != http.StatusOK:
				p.t.Errorf("%s: %d %v %s", user, r.Status, r.Header, r.Body)
			}
		}
		if refused == 0 {
			return fmt.Errorf("%s: none of %d requests was refused", user, together)
		}
		return nil
	}))
}

// secret posts something whose answer has a secret, rightly.
func (p *pair) secret(n int, user, password, path, body string) string {
	p.t.Helper()
	return string(must[apptest.Reply](p.t)(p.nodes[n].api.As(user, password).Expect(201, "POST", path, body)).Body)
}

func textOf(t *testing.T, body, name string) string {
	t.Helper()
	f := must[platform.Fragments](t)(platform.ParseFragments([]byte(body)))
	return must[string](t)(f.Text(name))
}

// keepsSecrets looks for what was planted in all that was logged and answered.
func (p *pair) keepsSecrets(more ...string) {
	p.t.Helper()
	all := p.log.String()
	for _, secret := range append(more, "planted-", apptest.AdminPassword, "$argon2id") {
		if at := strings.Index(all, secret); at >= 0 {
			p.t.Errorf("%q was told: %s", secret, all[max(0, at-200):min(len(all), at+80)])
		}
	}
	if !strings.Contains(all, "currentTenant") {
		p.t.Error("nothing was looked through")
	}
}

// TestAttacksAreSlowed: guesses at one node lock the name at the other, whether or not
// there is such a user; who was let in before from where he is goes on.
func TestAttacksAreSlowed(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	p := newPair(t)
	p.at(1, boss, apptest.AdminPassword, 422, "POST", "/tenant/tenants", `{"id":"acme","adminName":"ann","adminPass":"password"}`)
	p.at(1, boss, apptest.AdminPassword, 201, "POST", "/tenant/tenants", `{"id":"acme","adminName":"ann","adminPass":"`+annsWord+`"}`)
	for _, name := range []string{"acme/ann", "acme/nobody", "nowhere/nobody"} {
		answers := map[int]int{}
		for range 20 {
			r := must[apptest.Reply](t)(p.nodes[0].api.As(name, wrongWord).Do("GET", platform.ObjectsPath, ""))
			answers[r.Status]++
			if retry := r.Header.Get("Retry-After"); (r.Status == http.StatusTooManyRequests) != (retry != "") {
				t.Errorf("%s: %d, Retry-After %q", name, r.Status, retry)
			}
		}
		if answers[401] < 5 || answers[401] > 10 || answers[401]+answers[429] != 20 {
			t.Errorf("%s: 20 guesses were answered %v", name, answers)
		}
	}
	p.at(0, boss, apptest.AdminPassword, 204, "DELETE", "/user/acme/users/ann/lock", "")
	p.at(0, "acme/ann", annsWord, 200, "GET", platform.ObjectsPath, "")
	// The other node has heard of it: the first guess there is not looked at. The lock is a
	// second long, which may be over on a machine that is busy; then it is another name.
	names := 0
	check(t, apptest.Eventually(func() error {
		names++
		name, status := fmt.Sprintf("acme/guessed-%d", names), 0
		for status != http.StatusTooManyRequests {
			status = must[apptest.Reply](t)(p.nodes[0].api.As(name, wrongWord).Do("GET", platform.ObjectsPath, "")).Status
		}
		_, err := p.nodes[1].api.As(name, wrongWord).Expect(http.StatusTooManyRequests, "GET", platform.ObjectsPath, "")
		return err
	}))
	// Tokens are guessed by source: 50 failures, and strangers there wait. Who was here
	// before does not.
	slowed := false
	for i := range 80 {
		r := must[apptest.Reply](t)(p.nodes[0].api.As("", fmt.Sprintf("dm_%016x_%s", i+1, strings.Repeat("A", 43))).Do("GET", platform.ObjectsPath, ""))
		slowed = slowed || r.Status == http.StatusTooManyRequests
	}
	if !slowed {
		t.Error("80 tokens were tried at once")
	}
	p.at(0, boss, apptest.AdminPassword, 200, "GET", "/tenant/currentTenant", "")
	p.keepsSecrets()
}
