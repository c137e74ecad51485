package app_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// recorded is what the API tells of the messages of a device.
type recorded struct {
	Recording    bool
	Until, Since string
	Next         string
	Messages     []trace.Explained
}

func (n node) recorded(t testing.TB, device, query string) (r recorded) {
	t.Helper()
	reply := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.DevicesPath+"/"+device+"/messages"+query, ""))
	check(t, json.Unmarshal(reply.Body, &r))
	return r
}

// find is the newest exchange of a kind.
func (r *recorded) find(what string) *trace.Explained {
	i := slices.IndexFunc(r.Messages, func(e trace.Explained) bool { return e.What == what })
	if i < 0 {
		return &trace.Explained{}
	}
	return &r.Messages[i]
}

// TestMessages: what new devices say, over CoAP and over DTLS, is recorded by the node that
// leads their shards, and told by each; keys are not in it.
func TestMessages(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := memberOf(t.TempDir(), "a")
	c.CoAPS = []string{"127.0.0.1:0"}
	first := start(t, c, app.Options{})
	check(t, apptest.Eventually(first.Planned)) // a recording does not move with its shard
	nodes := []node{first, start(t, memberOf(t.TempDir(), "b", first.ClusterAddress().String()), app.Options{})}
	awaitBalance(t, nodes)
	plain := must[*apptest.Device](t)(apptest.NewDevice(first.CoAP()[0], "plain"))
	t.Cleanup(func() { check(t, plain.Close()) })
	plain.Set(lwm2m.NewPath(3, 0, 9), lwm2m.Integer(71))
	check(t, plain.Register())
	first.announced(t, `{"endpointId":"mouse","securityMode":"PSK","lwm2mPskId":"mouse","lwm2mPskKey":"`+fmt.Sprintf("%x", mouseKey)+`"}`)
	m := &mouse{t: t, name: "mouse", server: first.CoAPS()[0]}
	t.Cleanup(func() { _ = m.conn.Close() })
	m.rebind()
	check(t, m.handshake(secure.Options{}))
	check(t, m.register())

	devices := map[string]string{}
	for name, location := range map[string]string{"plain": plain.Location, "mouse": m.location} {
		devices[name] = must[platform.ManagedObject](t)(first.api.DeviceAt(location, name)).ID.String()
	}
	id := must[platform.ManagedObject](t)(first.api.DeviceAt(plain.Location, "plain")).ID
	const secret = "706c616e74656420736563726574" // in hexadecimal digits: planted secret
	for _, text := range []string{"read /3/0/9", "writeb /0/0/5 " + secret} {
		op := must[platform.Operation](t)(nodes[1].api.Submit(id, text, text))
		op = must[platform.Operation](t)(first.api.Ended(op.ID))
		for _, n := range nodes {
			r := n.recorded(t, devices["plain"], "?pageSize=1")
			if e := r.Messages[0]; e.Operation != op.ID.String() || e.From != "server" || e.Duration == nil || r.Next == "" {
				t.Errorf("%s: the newest is %+v, next %q", text, e, r.Next)
			}
		}
	}
	for _, n := range nodes {
		r := n.recorded(t, devices["plain"], "")
		if e := r.find("Register"); !r.Recording || r.Until == "" || r.Since != e.Time || e.Code != "2.01" || e.Secure || !strings.Contains(e.Detail, "ep=plain") {
			t.Errorf("%+v, since %s", e, r.Since)
		}
		if e := r.find("Read"); e.Path != "/3/0/9" || len(e.Values) != 1 || e.Values[0].Value != "71" {
			t.Errorf("%+v", e)
		}
		if e := r.find("Write"); !e.Blanked || e.Path != "/0/0/5" {
			t.Errorf("%+v", e)
		}
		if all, err := json.Marshal(r); err != nil || bytes.Contains(all, []byte(secret)) || bytes.Contains(all, []byte("planted")) {
			t.Errorf("a key is in %s", all)
		}
		r = n.recorded(t, devices["mouse"], "")
		if e := r.find("DTLS"); e.Detail != `handshake, PSK identity "mouse"` || !r.find("Register").Secure {
			t.Errorf("%+v", r)
		}
		rhythm := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.DevicesPath+"/"+devices["mouse"]+"/rhythm", ""))
		if !strings.Contains(string(rhythm.Body), `"state":"alwaysOn"`) {
			t.Errorf("%s", rhythm.Body)
		}
	}

	t.Run("tshark", func(t *testing.T) {
		shark, err := exec.LookPath("tshark")
		if err != nil && os.Getenv("CI") != "true" {
			t.Skip("tshark is not installed (Debian: tshark)")
		}
		check(t, err)
		for name, want := range map[string]string{"plain": "POST 2.01 Created GET 2.05 Content /3/0/9", "mouse": "POST 2.01 Created DTLS"} {
			file := filepath.Join(t.TempDir(), name)
			export := must[apptest.Reply](t)(nodes[1].api.Expect(http.StatusOK, http.MethodGet, platform.DevicesPath+"/"+devices[name]+"/messages.pcapng", ""))
			check(t, os.WriteFile(file, export.Body, 0o600))
			out, err := exec.Command(shark, "-r", file, "-Y", "coap && !_ws.malformed", "-T", "fields", "-e", "_ws.col.Info", "-e", "frame.comment").Output()
			check(t, err)
			for _, word := range strings.Fields(want) {
				if !bytes.Contains(out, []byte(word)) {
					t.Errorf("%s: there is no %s in\n%s", name, word, out)
				}
			}
		}
	})

	// Off, and on again, by the node that does not lead the shard, or the other one.
	address := platform.DevicesPath + "/" + devices["plain"] + "/messages"
	must[apptest.Reply](t)(nodes[1].api.Expect(http.StatusOK, http.MethodPut, address, `{"recording":false}`))
	before := first.recorded(t, devices["plain"], "")
	must[coap.Code](t)(plain.Update())
	if r := first.recorded(t, devices["plain"], ""); r.Recording || r.Until != "" || len(r.Messages) != len(before.Messages) {
		t.Errorf("it goes on: %+v", r)
	}
	must[apptest.Reply](t)(first.api.Expect(http.StatusOK, http.MethodPut, address, `{"recording":true}`))
	must[coap.Code](t)(plain.Update())
	if r := nodes[1].recorded(t, devices["plain"], ""); !r.Recording || r.Messages[0].What != "Update" || r.Messages[0].Code != "2.04" {
		t.Errorf("it does not go on: %+v", r)
	}
}
