//go:build servers

package dataouttest

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/eclipse/paho.golang/packets"

	"dormouse/codec/platform"
	"dormouse/node/config"
	"dormouse/node/service/dataout/subscriptions"
)

const doctorPath = "/cluster/doctor"

func (in *installation) awaitWarning(part string) {
	in.t.Helper()
	in.awaitStatus(func(s *subscriptions.Status, _ string) bool { return strings.Contains(s.Warning, part) })
	expectText(in.t, in.call(http.StatusOK, http.MethodGet, doctorPath, ""), "subscription_session", part)
}

func TestLostSessionIsReported(t *testing.T) {
	t.Parallel()
	broker, in := newCommander(t), install(t, 1, config.Default().Mail)
	_, id := in.register("d")
	_, token := in.newToken(`"operation:create"`)
	in.subscribeWithCommands(http.StatusCreated, broker.target(token))
	broker.restart(id, "first")
	in.awaitRequests(id, "first")

	in.stop(0)
	broker.restart(id, "kept")
	broker.Stop()
	broker.Start()
	in.start(0)
	in.awaitRequests(id, "first", "kept")
	in.awaitStatus(func(s *subscriptions.Status, _ string) bool { return s.Warning == "" })

	in.stop(0)
	broker.Stop()
	must(t, os.Remove(filepath.Join(broker.dir, "mosquitto.db")))
	broker.Start()
	in.start(0)
	in.awaitWarning("had lost the session")
	in.stop(0)
	in.start(0)
	in.awaitWarning("had lost the session")

	in.call(http.StatusOK, http.MethodPut, subscriptions.Path+"/s", `{"target":{"commandTopic":"elsewhere",`+broker.target(token)[1:]+`}`)
	in.awaitStatus(func(s *subscriptions.Status, _ string) bool { return s.Warning == "" })
}

// shortenSessions relays connections to the broker, and adds a Session Expiry Interval to each CONNACK.
// mosquitto 2.0 has no setting for that.
func (m *Mosquitto) shortenSessions(seconds uint32) (url string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(m.t, err)
	m.t.Cleanup(func() { listener.Close() })
	relay := func(client net.Conn) {
		defer client.Close()
		broker, err := net.Dial("tcp", loopback(m.port))
		if err != nil {
			return
		}
		go func() { io.Copy(broker, client); broker.Close() }()
		if first, err := packets.ReadPacket(broker); err == nil {
			ack := first.Content.(*packets.Connack)
			ack.Properties.SessionExpiryInterval = &seconds
			ack.WriteTo(client)
			io.Copy(client, broker)
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go relay(client)
		}
	}()
	return "mqtt://" + listener.Addr().String()
}

func TestShortSessionIsReported(t *testing.T) {
	t.Parallel()
	broker, in := newCommander(t), install(t, 1, config.Default().Mail)
	to := broker.Config()
	_, to.CommandToken = in.newToken(`"operation:create"`)
	for seconds, want := range map[uint32]string{0: "does not keep sessions", 3600: "only 3600 s"} {
		to.Commands, to.URL = true, broker.shortenSessions(seconds)
		text, _ := json.Marshal(to)
		in.subscribeWithCommands(http.StatusCreated, string(text))
		in.awaitWarning(want)
		in.call(http.StatusNoContent, http.MethodDelete, subscriptions.Path+"/s", "", platform.ConfirmHeader, subscriptions.DiscardMessages)
	}
}
