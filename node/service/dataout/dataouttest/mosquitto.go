//go:build servers

package dataouttest

import (
	"crypto/tls"
	"fmt"
	"net"
	"os/user"
	"testing"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"dormouse/node/service/dataout/target"
)

// Mosquitto is an MQTT broker for tests. It lets User read and write all topics except those below
// "denied". A built-in client subscribes to all topics, with a session that survives a restart of the
// broker. That client receives each message shortly after the broker has acknowledged it.
type Mosquitto struct {
	*process
	inbox
	certificates *Certificates
}

// StartMosquitto starts a mosquitto broker that runs until the test ends.
func StartMosquitto(t testing.TB, o Options) *Mosquitto {
	program := findProgram(t, "mosquitto", "mosquitto")
	passwd := findProgram(t, "mosquitto_passwd", "mosquitto")
	me, err := user.Current()
	must(t, err)
	m := &Mosquitto{process: newProcess(t, nil), certificates: certificatesFor(t, o)}
	passwords := m.writeFile("passwords", User+":"+Password+"\n")
	m.run(passwd, "-U", passwords)
	settings := fmt.Sprintf("user %s\npassword_file %s\nacl_file %s\npersistence true\npersistence_location %s/\n"+
		"max_queued_messages 10000000\nset_tcp_nodelay true\n%s\nlistener %d 127.0.0.1\n",
		me.Username, passwords, m.writeFile("acl", "user "+User+"\ntopic deny denied/#\ntopic readwrite #\n"), m.dir, o.Settings, m.port)
	if o.TLS {
		settings += fmt.Sprintf("cafile %s\ncertfile %s\nkeyfile %s\nrequire_certificate true\n", m.certificates.writeFiles(m.process)...)
	}
	m.arguments = []string{program, "-c", m.writeFile("mosquitto.conf", settings)}
	m.Start()
	return m
}

// Config implements Server.
func (m *Mosquitto) Config() target.Config {
	return m.certificates.addTo(target.Config{Type: "mqtt", URL: "mqtt://" + loopback(m.port), User: User, Secrets: target.Secrets{Password: Password}})
}

// Start implements Server.
func (m *Mosquitto) Start() {
	m.start()
	conn, err := net.Dial("tcp", loopback(m.port))
	must(m.t, err)
	if m.certificates != nil {
		conn = tls.Client(conn, m.certificates.clientTLS(m.t))
	}
	client := paho.NewClient(paho.ClientConfig{
		Conn: packets.NewThreadSafeConn(conn), OnPublishReceived: []func(paho.PublishReceived) (bool, error){m.receive},
	})
	_, err = client.Connect(patient(m.t), &paho.Connect{
		ClientID: "subscriber", Username: User, UsernameFlag: true, Password: []byte(Password), PasswordFlag: true,
		Properties: &paho.ConnectProperties{SessionExpiryInterval: new(uint32(86400)), ReceiveMaximum: new(uint16(1000))},
	})
	must(m.t, err)
	_, err = client.Subscribe(patient(m.t), &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: "#", QoS: 1}}})
	must(m.t, err)
}

func (m *Mosquitto) receive(r paho.PublishReceived) (bool, error) {
	header := map[string]string{"content-type": r.Packet.Properties.ContentType}
	for _, property := range r.Packet.Properties.User {
		header[property.Key] = property.Value
	}
	m.add(Received{r.Packet.Topic, header, r.Packet.Payload})
	return true, nil
}
