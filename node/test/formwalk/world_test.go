package formwalk

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base32"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

// world is a node on which the cases of one area run in their order. The texts of a case may contain variables in
// braces, such as {id}. Besides those of newWorld, a case can define its own.
type world struct {
	*node
	user, colleague *browser
	cases           []formCase
	variables       map[string]string
	markers         int // the entries that the function changes has added to the audit log
}

const pumpDefinition = `<?xml version="1.0" encoding="UTF-8"?><LWM2M><Object ObjectType="MODefinition"><Name>Pump</Name>` +
	`<ObjectID>33000</ObjectID><ObjectURN>urn:oma:lwm2m:x:33000</ObjectURN><LWM2MVersion>1.0</LWM2MVersion>` +
	`<ObjectVersion>1.0</ObjectVersion><MultipleInstances>Multiple</MultipleInstances><Mandatory>Optional</Mandatory><Resources>` +
	`<Item ID="1"><Name>Flow</Name><Operations>RW</Operations><MultipleInstances>Single</MultipleInstances>` +
	`<Mandatory>Optional</Mandatory><Type>Float</Type><RangeEnumeration/><Units/><Description/></Item></Resources></Object></LWM2M>`

func newWorld(t *testing.T, n *node) *world {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	t.Cleanup(receiver.Close)
	ca := pkitest.NewCA("Meters", nil)
	w := &world{node: n, user: signIn(t, n), colleague: signIn(t, n), variables: map[string]string{
		"$": "", "agent": "/service/lwm2m-agent", "password": apptest.AdminPassword, "receiver": receiver.URL,
		"now": time.Now().UTC().Format(time.RFC3339), "definition": pumpDefinition,
		"ca": ca.PEM(), "fingerprint": pki.Fingerprint(ca.Certificate),
	}}
	w.variables["id"] = n.register(t, "meter", 3600)
	w.variables["other"] = n.register(t, "spare", 60)
	return w
}

// register starts a device that answers until the end of the test, and returns its ID.
func (n *node) register(t *testing.T, name string, lifetime int64) string {
	t.Helper()
	d, err := apptest.NewDevice(n.app.CoAP()[0], name)
	must(t, err)
	t.Cleanup(func() { d.Close() })
	values := []lwm2m.Node{
		{Path: lwm2m.NewPath(1, 0, 1), Value: lwm2m.Integer(lifetime)}, {Path: lwm2m.NewPath(1, 0, 2), Value: lwm2m.Integer(lifetime / 10)},
		{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Integer(80)},
	}
	for _, v := range values {
		d.Set(v.Path, v.Value)
	}
	request := d.Registration(name)
	request.Payload = []byte(`</>;rt="oma.lwm2m";ct="110 112",</1/0>,</3/0>,</5/0>,</9/0>,</3303/0>,</33000/0>`)
	response, err := d.Exchange(request)
	must(t, err)
	d.Location = response.LocationPath()
	_, err = d.Send(values...)
	must(t, err)
	object, err := n.DeviceAt(d.Location, name)
	must(t, err)
	return object.ID.String()
}

var variable = regexp.MustCompile(`\{([\w$]+)\}`)

func (w *world) expand(text string) string {
	return variable.ReplaceAllStringFunc(text, func(braced string) string {
		value, isDefined := w.variables[strings.Trim(braced, "{}")]
		if !isDefined {
			return braced
		}
		return value
	})
}

var apiRequest = regexp.MustCompile(`(?s)^(?:(\w+) = )?([A-Z]+) (\S+) ?(.*)$`)

// call sends a request such as `rule = POST /retention/retentions {"maximumAge":30}` to the API. The optional name
// at its start becomes a variable with the first ID in the response.
func (w *world) call(t *testing.T, request string) {
	t.Helper()
	parts := apiRequest.FindStringSubmatch(w.expand(request))
	if parts == nil {
		t.Fatalf("%q is no request", request)
	}
	var header []string
	if strings.HasPrefix(parts[4], "<") {
		header = []string{"Content-Type", "application/xml"}
	}
	reply, err := w.Do(parts[2], parts[3], parts[4], header...)
	if err != nil || reply.Status >= http.StatusMultipleChoices {
		t.Fatalf("%s: %d %s %v", request, reply.Status, reply.Body, err)
	}
	if id := regexp.MustCompile(`"id":"?(\w+)`).FindSubmatch(reply.Body); id != nil && parts[1] != "" {
		w.variables[parts[1]] = string(id[1])
	}
}

// changes returns the number of the administrator's entries in the audit log. Entries are written in the background, so
// it makes a change of its own, and waits for that entry.
func (w *world) changes(t *testing.T) int {
	t.Helper()
	w.markers++
	marker := fmt.Sprintf(`"marker %d"`, w.markers)
	w.call(t, `POST /inventory/managedObjects {"name":`+marker+`}`)
	var reply apptest.Reply
	must(t, apptest.Eventually(func() (err error) {
		reply, err = w.Expect(http.StatusOK, http.MethodGet, platform.AuditPath+"?pageSize=2000&user=management/admin", "")
		if err == nil && !strings.Contains(string(reply.Body), strings.Trim(marker, `"`)) {
			err = fmt.Errorf("the audit log lacks the %s", marker)
		}
		return err
	}))
	var list struct{ AuditRecords []json.RawMessage }
	must(t, json.Unmarshal(reply.Body, &list))
	return len(list.AuditRecords) - w.markers
}

// currentCode returns the code of an authenticator app (RFC 6238).
func currentCode(t *testing.T, secret string) string {
	key, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(secret)
	must(t, err)
	mac := hmac.New(sha1.New, key)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Now().Unix()/30)))
	sum := mac.Sum(nil)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[19]&15:])&0x7fffffff%1_000_000)
}
