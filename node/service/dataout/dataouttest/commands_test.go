//go:build servers

package dataouttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"dormouse/codec/platform"
	"dormouse/internal/domain/decoder"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/core/outbound"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/target"
)

const (
	commandTopic = "dormouse/management/commands/"
	tokensPath   = "/service/lwm2m-agent/tokens"
)

// commander publishes commands.
type commander struct {
	*Mosquitto
	client *paho.Client
}

func newCommander(t *testing.T) commander {
	m := StartMosquitto(t, Options{})
	conn, err := net.Dial("tcp", loopback(m.port))
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	client := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn)})
	_, err = client.Connect(patient(t), &paho.Connect{ClientID: "commander", Username: User, UsernameFlag: true, Password: []byte(Password), PasswordFlag: true})
	must(t, err)
	return commander{m, client}
}

func (c commander) publish(device, body string, retain bool) {
	_, err := c.client.Publish(patient(c.t), &paho.Publish{Topic: commandTopic + device, QoS: 1, Retain: retain, Payload: []byte(body)})
	must(c.t, err)
}

func (c commander) restart(device, requestID string) {
	c.publish(device, fmt.Sprintf(`{"requestId":%q,"c8y_Restart":{}}`, requestID), false)
}

// await waits for a message with all the parts, on a topic that has topicPart.
func (c commander) await(topicPart string, parts ...string) {
	c.t.Helper()
	Eventually(c.t, func() error {
		var seen []string
		for _, r := range c.Received() {
			if !strings.Contains(r.Topic, topicPart) {
				continue
			}
			if seen = append(seen, string(r.Payload)); !slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(string(r.Payload), p) }) {
				return nil
			}
		}
		return fmt.Errorf("no message on %s has %q: %s", topicPart, parts, seen)
	})
}

func (c commander) target(token string) string {
	to := c.Config()
	to.Commands, to.CommandToken = true, token
	text, _ := json.Marshal(to)
	return string(text)
}

func (in *installation) subscribeWithCommands(status int, to string) string {
	in.t.Helper()
	return in.call(status, http.MethodPost, subscriptions.Path, `{"name":"s","kinds":["operations"],"target":`+to+`}`)
}

func (in *installation) newToken(permissions string) (id, token string) {
	made := in.create(tokensPath, `{"label":"commands","permissions":[`+permissions+`]}`)
	return made["id"], made["token"]
}

func (in *installation) register(endpoint string) (d *apptest.Device, id string) {
	d, err := apptest.NewDevice(in.nodes[0].CoAP()[0], endpoint)
	must(in.t, err)
	in.t.Cleanup(func() { d.Close() })
	must(in.t, d.Register())
	object, err := in.api.DeviceAt(d.Location, endpoint)
	must(in.t, err)
	return d, object.ID.String()
}

// awaitRequests waits until a device has operations with exactly these requestIds, in this order.
func (in *installation) awaitRequests(device string, want ...string) {
	in.t.Helper()
	Eventually(in.t, func() error {
		var got []string
		err := in.api.Each("/devicecontrol/operations?pageSize=500&deviceId="+device, "operations", func(item []byte) error {
			var o struct{ RequestID string }
			err := json.Unmarshal(item, &o)
			got = append(got, o.RequestID)
			return err
		})
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("device %s has the operations %q, want %q", device, got, want)
		}
		return err
	})
}

func TestCommandsAreCarriedOutOrRefused(t *testing.T) {
	t.Parallel()
	broker, in := newCommander(t), install(t, 1, config.Default().Mail)
	device, id := in.register("a/b+#")
	_, namesake := in.register(id)
	_, token := in.newToken(`"operation:create","inventory:read"`)
	broker.publish(id, `{"requestId":"stored","c8y_Restart":{}}`, true)
	if text := in.subscribeWithCommands(http.StatusCreated, broker.target(token)); strings.Contains(text, token) {
		t.Errorf("the token is shown: %s", text)
	}

	broker.restart(id, "first")
	broker.await("/operations/"+id, `"requestId":"first"`, `"SUCCESSFUL"`, `"creator":"management/admin"`)
	broker.restart(id, "first")
	broker.restart("a%2Fb%2B%23", "by name")
	broker.restart(fmt.Sprintf("%%%X", id[0])+id[1:], "for the namesake")
	for _, c := range []struct{ device, body, want string }{
		{id, `{"requestId":"first","c8y_Command":{"text":"read /3/0"}}`, "different request body"},
		{id, `{"requestId":"r","deviceId":"` + namesake + `","c8y_Restart":{}}`, "device that the topic names"},
		{id, `{"c8y_Restart":{}}`, "requestId must"},
		{id, `restart`, `"status":400`},
		{id, `{"requestId":"large","c8y_Restart":{},"x":"` + strings.Repeat("x", 70_000) + `"}`, `"requestId":"large","status":413`},
		{id, `{"requestId":"bridged","id":"1","status":"PENDING","c8y_Restart":{}}`, "messages that the server itself publishes"},
		{"12345", `{"requestId":"r","c8y_Restart":{}}`, `"status":404`},
		{"no.such%", `{"requestId":"r","c8y_Restart":{}}`, `"status":404`},
		{"%2E%2E", `{"requestId":"r","c8y_Restart":{}}`, `"status":404`},
	} {
		broker.publish(c.device, c.body, false)
		broker.await(commandTopic+c.device+"/error", "dormouse.command.refused", c.want)
	}
	broker.publish(id, `{"requestId":"retained","c8y_Restart":{}}`, true)
	broker.await("/error", `"requestId":"retained"`)
	broker.publish(id, strings.Repeat("x", 3<<20), false) // the broker drops it

	// Another subscription publishes alarms, with fragments of a user, to the topic of commands.
	to := broker.Config()
	to.Topic, to.Format = commandTopic+id, "data"
	text, _ := json.Marshal(to)
	in.create(subscriptions.Path, `{"name":"loop","kinds":["alarms"],"target":`+string(text)+`}`)
	in.raise(`"hot","requestId":"own","c8y_Restart":{}`)
	broker.await(commandTopic+id, `"requestId":"own"`)

	broker.restart(id, "last")
	broker.await("/operations/"+id, `"requestId":"last"`, `"SUCCESSFUL"`)
	in.awaitRequests(id, "first", "by name", "last")
	in.awaitRequests(namesake, "for the namesake")
	if executed := device.Executed(); len(executed) != 3 {
		t.Errorf("the device has executed %q", executed)
	}
}

func TestCommandsNeedTheirTokenAndStopWithPause(t *testing.T) {
	t.Parallel()
	broker, in := newCommander(t), install(t, 1, config.Default().Mail)
	_, id := in.register("d")
	in.create("/tenant/tenants", `{"id":"acme","company":"Acme","adminName":"ann","adminPass":"a word that nobody guesses"}`)
	acme := &installation{t: t, api: in.api.As("acme/ann", "a word that nobody guesses")}
	_, foreign := acme.newToken(`"operation:create"`)
	_, weak := in.newToken(`"inventory:read"`)
	for _, token := range []string{"", "nonsense", foreign, weak} {
		expectText(t, in.subscribeWithCommands(422, broker.target(token)), "target.commandToken")
	}
	theirs := acme.create("/inventory/managedObjects", `{"name":"pump","c8y_IsDevice":{},"com_cumulocity_model_Agent":{}}`)["id"]

	tokenID, token := in.newToken(`"operation:create"`)
	in.subscribeWithCommands(http.StatusCreated, broker.target(token))
	broker.restart(theirs, "foreign")
	broker.await(theirs+"/error", `"requestId":"foreign"`)
	broker.restart("d", "by name")
	broker.await("d/error", `"status":403`)

	in.call(http.StatusOK, http.MethodPost, subscriptions.Path+"/s/pause", "")
	broker.restart(id, "in the pause")
	in.stop(0) // time for a listener that should not be there
	in.start(0)
	in.awaitRequests(id)
	in.call(http.StatusOK, http.MethodPost, subscriptions.Path+"/s/resume", "")
	in.awaitRequests(id, "in the pause")

	in.call(http.StatusNoContent, http.MethodDelete, tokensPath+"/"+tokenID, "")
	broker.restart(id, "revoked")
	in.awaitStatus(func(s *subscriptions.Status, problem string) bool {
		return s.State == subscriptions.Failing && strings.Contains(problem, "commandToken")
	})
	in.awaitRequests(id, "in the pause")
	_, token = in.newToken(`"operation:create"`)
	in.call(http.StatusOK, http.MethodPut, subscriptions.Path+"/s", `{"target":`+broker.target(token)+`}`)
	in.awaitRequests(id, "in the pause", "revoked")
	in.awaitStatus(func(s *subscriptions.Status, _ string) bool { return s.State == subscriptions.Active })
}

func TestCommandsOfAnEarlierSessionNeverRun(t *testing.T) {
	t.Parallel()
	broker, in := newCommander(t), install(t, 1, config.Default().Mail)
	_, id := in.register("d")
	_, token := in.newToken(`"operation:create"`)
	in.subscribeWithCommands(http.StatusCreated, broker.target(token))
	change := func(to string) { in.call(http.StatusOK, http.MethodPut, subscriptions.Path+"/s", `{"target":`+to+`}`) }
	off, _ := json.Marshal(broker.Config())
	var want []string
	for i, leave := range []func(){
		func() { change(string(off)) },
		func() { change(`{"commandTopic":"elsewhere",` + broker.target(token)[1:]) },
		func() {
			in.call(http.StatusNoContent, http.MethodDelete, subscriptions.Path+"/s", "", platform.ConfirmHeader, subscriptions.DiscardMessages)
			in.subscribeWithCommands(http.StatusCreated, string(off))
		},
	} {
		leave()
		broker.restart(id, fmt.Sprint("meanwhile ", i))
		change(broker.target(token))
		want = append(want, fmt.Sprint("afterwards ", i))
		broker.restart(id, want[i])
		in.awaitRequests(id, want...)
	}
}

func TestCommandThatWasNotHandledComesAgain(t *testing.T) {
	t.Parallel()
	broker := newCommander(t)
	to := broker.Config()
	to.Commands, to.CommandToken = true, "token"
	loopbackOnly, err := decoder.ParseTargets("127.0.0.1")
	must(t, err)
	errCrash := errors.New("crash")
	receive := func(subscribed func(), crashAt string) (got string) {
		err := target.ReceiveCommands(patient(t), to, target.Env{Guard: &outbound.Guard{Targets: loopbackOnly}, Subscription: "s"}, target.CommandHandler{
			Tenant: "management", Connected: func(bool, time.Duration) {}, Subscribed: subscribed,
			Handle: func(_ context.Context, c target.Command) (*feed.Message, error) {
				if got += string(c.Payload); string(c.Payload) == crashAt {
					return nil, errCrash
				}
				return nil, nil
			},
		})
		if err != errCrash {
			t.Fatal(err)
		}
		return got
	}
	first := receive(func() {
		for _, body := range []string{"a", "b", "c"} {
			broker.publish("d", body, false)
		}
	}, "b")
	// The acknowledgement of a may have been lost with the connection.
	if second := receive(func() {}, "c"); first != "ab" || second != "bc" && second != "abc" {
		t.Errorf("got %q, and then %q", first, second)
	}
}

// Each node stops in turn while commands flow, so the one that receives them changes at least once.
func TestCommandsKeepTheirOrderThroughChangesOfTheLeader(t *testing.T) {
	t.Parallel()
	broker, in := newCommander(t), install(t, 3, config.Default().Mail)
	sent := map[string][]string{}
	for i := range 4 { // leaders still move in a young cluster
		sent[in.create("/inventory/managedObjects", `{"name":"pump","c8y_IsDevice":{},"com_cumulocity_model_Agent":{}}`, "Idempotency-Key", fmt.Sprint("pump-", i))["id"]] = nil
	}
	_, token := in.newToken(`"operation:create","inventory:read"`)
	in.subscribeWithCommands(http.StatusCreated, broker.target(token))
	for node := range 3 {
		for range 50 {
			for device := range sent {
				requestID := fmt.Sprint(device, "-", len(sent[device]))
				sent[device] = append(sent[device], requestID)
				broker.restart(device, requestID)
			}
		}
		in.stop(node)
		in.start(node)
	}
	for device, requestIDs := range sent {
		in.awaitRequests(device, requestIDs...)
	}
	for _, r := range broker.Received() {
		if strings.HasSuffix(r.Topic, "/error") {
			t.Errorf("refused: %s", r.Payload)
		}
	}
}
