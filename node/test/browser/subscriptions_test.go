package browser

import (
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

const (
	subscriptionsPath = "/service/lwm2m-agent/subscriptions"
	markup            = `<img src=x id="injected"></textarea>`
)

// maySendOut lets subscriptions reach the receivers of a test.
func maySendOut(c *config.Config) { c.OutboundTargets = "127.0.0.1/32" }

// receiver is a webhook that answers with a status which the test sets.
type receiver struct {
	url    string
	mu     sync.Mutex
	status int
	header http.Header // of the last request
}

func newReceiver(t *testing.T, status int) *receiver {
	r := &receiver{status: status}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.header = request.Header
		w.WriteHeader(r.status)
		io.WriteString(w, "the receiver says "+markup)
	}))
	t.Cleanup(server.Close)
	r.url = server.URL + "/hook"
	return r
}

func (r *receiver) answerWith(status int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.status = status
}

func (r *receiver) lastHeader(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.header.Get(name)
}

// subscribe adds a subscription whose webhook always answers with one status.
func (n *node) subscribe(t *testing.T, name string, status int, kinds ...string) {
	t.Helper()
	n.store(t, http.MethodPost, subscriptionsPath, fields{"name": name, "kinds": kinds, "target": fields{"type": "webhook", "url": newReceiver(t, status).url}})
}

// addSubscriptionVariants gives the town a subscription that fails and one with a dead letter.
func addSubscriptionVariants(t *testing.T, n *node, device string, pages map[string]string) map[string]string {
	t.Helper()
	long := "billing-" + strings.Repeat("W", 56)
	n.subscribe(t, long, http.StatusServiceUnavailable, "events", "values", "operations")
	n.subscribe(t, "strict", http.StatusBadRequest, "events")
	n.store(t, http.MethodPost, "/event/events", fields{"source": fields{"id": path.Base(device)}, "type": "note", "text": strings.Repeat(markup, 50), "time": time.Now()})
	r := reader(t, n)
	r.await(t, "/ui/out/"+long, "Delivery to the target is failing")
	r.await(t, "/ui/out/strict/dead", "1 dead letter")
	r.await(t, "/ui/out", "1 dead letter")
	pages["out-failing"], pages["out-refusing"], pages["out-dead"] = "/ui/out/"+long, "/ui/out/strict", "/ui/out/strict/dead"
	for _, target := range []string{"mqtt", "nats", "kafka", "postgresql", "mail"} {
		pages["out-new-"+target] = "/ui/out/_new?type=" + target
	}
	return pages
}

// await waits until a page has a text.
func (r *plainReader) await(t *testing.T, page, text string) {
	t.Helper()
	if err := apptest.Eventually(func() error {
		if !strings.Contains(r.text(t, page), text) {
			return errNothing
		}
		return nil
	}); err != nil {
		t.Fatalf("%s lacks %q:\n%s", page, text, r.text(t, page))
	}
}

// Somebody goes from the empty page to a delivered message, and through all that can happen then.
func TestDataOut(t *testing.T) {
	t.Parallel()
	hook := newReceiver(t, http.StatusUnauthorized)
	n := start(t, maySendOut)
	device := n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "<b>meter</b>", "securityMode": "NO_SEC"})
	raise := func(kind string) {
		n.store(t, http.MethodPost, "/alarm/alarms", fields{"source": fields{"id": device}, "type": kind, "text": markup, "severity": "MAJOR", "time": time.Now()})
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	isText := func() {
		t.Helper()
		if ask[bool](w, `!!document.querySelector("#injected")`) {
			t.Errorf("a text has become markup in %s", ask[string](w, "location.pathname"))
		}
	}
	w.press("Data forwarding")
	w.see("No data is forwarded yet")
	w.press("Send to a webhook")
	w.fill("Name", "plant")
	w.fill("Address", "example.com")
	w.press("More options")
	w.fill("Headers", "X-Key: open sesame")
	w.press("Add")
	w.until("the error at its field", `document.activeElement.name === "url" && document.querySelector("#wrong-url").innerText.includes("Must be a URL such as")`)
	w.expected("422")
	w.fill("Address", hook.url)
	w.press("Try it")
	w.see("Delivery of the test message failed")
	isText()
	hook.answerWith(http.StatusOK)
	w.press("Try it")
	w.see("The target accepted the test message")
	w.press("Add")
	w.see("Copy the signing secret now")
	secret := ask[string](w, `document.querySelector("#secret").innerText`)
	w.press("Show the subscription")
	w.see("Up to date")

	raise("leak")
	w.see("<b>meter</b>") // without a reload
	ask[bool](w, `document.querySelector("#messages summary").click(), true`)
	w.see(`"type": "dormouse.alarm.created"`)
	if isText(); hook.lastHeader("X-Key") != "open sesame" || !strings.HasPrefix(secret, "whsec_") {
		t.Errorf("the header is %q, and the secret %q", hook.lastHeader("X-Key"), secret)
	}
	raise("flood")
	w.see("2 messages")
	w.see(`"type": "dormouse.alarm.created"`) // the list stands still while a message is open
	ask[bool](w, `document.querySelector("#messages summary").click(), true`)
	w.until("the second message", `document.querySelectorAll("#messages li").length === 2`)
	hook.answerWith(http.StatusBadRequest)
	raise("frost")
	w.see("All dead letters")
	isText()

	w.press("Pause")
	w.see("Paused: management/admin has paused it")
	hook.answerWith(http.StatusOK)
	w.visit("/ui/me")
	w.fill("Time zone", "Asia/Kolkata")
	w.press("Save")
	w.until("the zone", `document.body.innerHTML.includes('value="Asia/Kolkata"')`)
	w.visit("/ui/out/plant")
	before := time.Now().Add(-time.Minute).Truncate(time.Minute)
	w.fill("Time", before.In(time.FixedZone("", 330*60)).Format("2006-01-02T15:04"))
	w.press("Go back")
	w.see("Delivery continues with the changes from")
	w.see("behind")
	w.press("Resume")
	w.until("the dead letter's delivery", `document.querySelector("#status").innerText.includes("Active") && !document.querySelector("#dead li")`)
	w.press("Send a test message")
	w.see("The target accepted the test message")

	w.press("Data forwarding")
	w.see("1 subscription, up to date")
	hook.answerWith(http.StatusServiceUnavailable)
	raise("fire")
	w.see("1 subscription, 1 failing")
	w.see("503")
	isText()
	w.visit("/ui/cluster")
	w.see("The subscription plant of the tenant management is failing")
	isText()

	w.visit("/ui/out/plant")
	w.press("Delete")
	w.see("Delete the subscription plant?")
	w.press("Delete it")
	w.see("No data is forwarded yet")
	w.visit("/ui/people/audit?topic=out")
	for _, sentence := range []string{
		"created the subscription plant", "sent a test message for the subscription plant", "paused the subscription plant", "resumed the subscription plant",
		"rewound the subscription plant", before.UTC().Format(time.RFC3339), "deleted the subscription plant",
	} {
		w.see(sentence)
	}
	isText()
}

var hiddenField = regexp.MustCompile(`<input type="hidden" name="(proof|seen|edit-version)" value="([^"]*)"`)

// openForm returns the hidden fields of a page's form.
func (r *plainReader) openForm(t *testing.T, page string) url.Values {
	t.Helper()
	form := url.Values{}
	for _, m := range hiddenField.FindAllStringSubmatch(r.text(t, page), -1) {
		form.Set(m[1], html.UnescapeString(m[2]))
	}
	return form
}

// submit posts a form with some fields set, and expects a status and a text. It returns the page.
func (r *plainReader) submit(t *testing.T, page string, form url.Values, status int, want string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	a, err := r.PostForm(r.base+page, form)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Body.Close()
	body, _ := io.ReadAll(a.Body)
	text := html.UnescapeString(string(body))
	if a.StatusCode != status || !strings.Contains(text, want) {
		t.Fatalf("%v: %s, want %d and %q:\n%s", pairs, a.Status, status, want, text)
	}
	return text
}

// Without scripts, a change keeps stored secrets and options, and does not overwrite a newer one unasked.
func TestChangeSubscription(t *testing.T) {
	t.Parallel()
	hook := newReceiver(t, http.StatusOK)
	n := start(t, maySendOut)
	n.store(t, http.MethodPost, subscriptionsPath, fields{"name": "new", "kinds": []string{"alarms"}, "rateLimit": 5,
		"target": fields{"type": "webhook", "url": hook.url, "format": "cloudevent", "batch": 7, "headers": fields{"X-Key": "sesame"}}})
	const page = "/ui/out/new/edit"
	r := reader(t, n)
	if text := r.text(t, page); strings.Contains(text, "sesame") || !strings.Contains(text, `value="cloudevent" selected`) {
		t.Errorf("the form: %s", text)
	}
	form := r.openForm(t, page)
	r.submit(t, page, form, 422, "Choose at least one", "do", "save", "url", hook.url, "format", "cloudevent", "batch", "7", "rateLimit", "5")
	r.submit(t, page, form, 422, `aria-invalid="true" aria-describedby="wrong-filter say-filter"`, "kinds", "events", "filter", "endpoint eq")
	r.submit(t, page, form, 422, "Must be entered again because the server has changed", "filter", "", "url", hook.url+"/other")
	n.store(t, http.MethodPut, subscriptionsPath+"/new", fields{"rateLimit": 6})
	r.submit(t, page, form, 409, "someone else has changed", "url", hook.url, "rateLimit", "4")
	r.submit(t, page, form, 200, "has been changed.", "edit-version", r.openForm(t, page).Get("edit-version"))
	var stored struct {
		Kinds, Secrets []string
		Target         struct {
			Format string
			Batch  int
		}
		RateLimit int
	}
	n.readJSON(t, subscriptionsPath+"/new", &stored)
	const want = `{"Kinds":["events"],"Secrets":["secret","headers"],"Target":{"Format":"cloudevent","Batch":7},"RateLimit":4}`
	if got, _ := json.Marshal(stored); string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if r.submit(t, page, form, 200, "The target accepted", "do", "try"); hook.lastHeader("X-Key") != "sesame" {
		t.Error("the test lacks the stored header")
	}
	r.submit(t, page, form, 200, "has been changed.", "do", "save", "edit-version", r.openForm(t, page).Get("edit-version"), "remove-headers", "yes")
	if r.submit(t, "/ui/out/new", form, 200, "The target accepted", "do", "test"); hook.lastHeader("X-Key") != "" {
		t.Error("the header was not removed")
	}

	form = r.openForm(t, "/ui/out/_new")
	r.submit(t, "/ui/out/_new", form, 422, "Another subscription already has this name", "do", "try", "name", "new", "kinds", "alarms", "url", hook.url)
	r.submit(t, "/ui/out/_new", form, 422, "must consist of 1 to 64", "do", "save", "name", "<b>")
	r.submit(t, "/ui/out/_new?type=mail", form, 422, `aria-invalid="true" aria-describedby="wrong-to say-to"`, "name", "on-call", "to", "ops@example.com")
	r.submit(t, "/ui/out/_new", form, 200, `"headers":{"X-Key":"..."}`, "headers", "X-Key: sesame", "as-command", "yes")

	const password = "a word that nobody guesses"
	n.store(t, http.MethodPost, "/user/management/users", fields{"userName": "ann", "password": password, "accessRoles": []string{"operator"}})
	ann := readerAs(t, n, "ann", password)
	if strings.Contains(ann.text(t, "/ui/me"), "Data forwarding") {
		t.Error("an operator has the menu item")
	}
	for _, page := range []string{"/ui/out/_new", "/ui/out/new", page} {
		ann.submit(t, page, ann.openForm(t, "/ui/me"), 403, "Access denied", "do", "save")
	}
}

// A full page of long dead letters is light, and they can be deleted.
func TestDeadLetters(t *testing.T) {
	t.Parallel()
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "unwanted") {
			http.Error(w, strings.Repeat("no ", 1000), http.StatusBadRequest)
		}
	}))
	t.Cleanup(hook.Close)
	n := start(t, maySendOut)
	source := fields{"id": path.Base(n.keyedDevice(t, "meter"))}
	n.store(t, http.MethodPost, subscriptionsPath, fields{"name": "a", "kinds": []string{"events"}, "target": fields{"type": "webhook", "url": hook.URL}})
	for range 51 {
		for _, kind := range []string{"unwanted", "wanted"} { // refusals in a row would count as a failing target
			n.store(t, http.MethodPost, "/event/events", fields{"source": source, "type": kind, "text": strings.Repeat(`a "long" text `, 500), "time": time.Now()})
		}
	}
	reader(t, n).await(t, "/ui/out/a/dead", "51 dead letters")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for _, page := range []string{"/ui/out/a", "/ui/out/a/dead"} {
		if w.visit(page); ask[int](w, weighs) > maxWeight {
			t.Errorf("%s weighs %d bytes", page, ask[int](w, weighs))
		}
	}
	w.press("Next 50")
	w.until("the last one", `document.querySelectorAll(".sent li").length === 1`)
	w.press("Delete all")
	w.press("Delete them")
	w.see("Last messages")
	w.lacks("All dead letters")
	w.visit("/ui/people/audit?topic=out")
	w.see("deleted the dead letters of a")
}
