package target

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"dormouse/node/core/outbound"
)

const mqttKeepAlive = 30 // seconds

// mqttClient is a client that is connected to an MQTT 5 broker with support for QoS 1.
type mqttClient struct {
	*paho.Client
	maxPacket int // the broker's maximum packet size, in bytes
	connack   *paho.Connack
}

// connectMQTT dials the MQTT broker through guard and logs in. The arguments options and connect determine
// the client ID, the session and the handling of incoming messages. Ending l closes the MQTT connection, and
// losing the connection ends l. A redirect to another server is never followed.
func (c *Config) connectMQTT(l *link, guard *outbound.Guard, options paho.ClientConfig, connect paho.Connect) (*mqttClient, error) {
	conn, err := guard.DialTLS(l.life, c.address(), c.tlsConfig())
	if err != nil {
		return nil, c.explain(err)
	}
	options.Conn = &mqttConn{framedConn: newFramedConn(l.closeWithLink(conn), measureMQTT)}
	options.PacketTimeout = answerTimeout + time.Second // so that the link's own timeout expires first
	options.AuthHandler = noEnhancedAuth{}
	options.OnClientError = func(err error) { l.end(c.explain(err)) }
	options.OnServerDisconnect = func(d *paho.Disconnect) {
		l.end(errors.New(mqttReason("the broker closed the connection", d.ReasonCode)))
	}
	connect.KeepAlive = mqttKeepAlive
	connect.Username = c.User
	connect.UsernameFlag = c.User != ""
	connect.Password = []byte(c.Password)
	connect.PasswordFlag = c.Password != ""

	client := &mqttClient{Client: paho.NewClient(options), maxPacket: 1 << 28}
	ack, err := client.Connect(l.life, &connect)
	client.connack = ack
	switch {
	case ack != nil && (ack.ReasonCode == packets.ConnackBadUsernameOrPassword || ack.ReasonCode == packets.ConnackNotAuthorized):
		return nil, errors.New("the broker rejected the credentials")
	case ack != nil && ack.ReasonCode >= 0x80:
		return nil, errors.New(mqttReason("the broker rejected the connection", ack.ReasonCode))
	case err != nil && c.explain(err) == errHungUp:
		return nil, errors.New("the broker closed the connection before the login: check that it supports MQTT 5, " +
			"and whether it requires TLS or a client certificate")
	case err != nil:
		return nil, c.explain(err)
	case ack.Properties == nil:
	case ack.Properties.MaximumQoS != nil && *ack.Properties.MaximumQoS == 0:
		return nil, errors.New("the broker supports only QoS 0, but QoS 1 is required so that messages are acknowledged")
	case ack.Properties.MaximumPacketSize != nil:
		client.maxPacket = int(min(*ack.Properties.MaximumPacketSize, 1<<28))
	}
	return client, nil
}

// mqttReasons maps the MQTT 5 reason codes on which an operator can act to their explanations.
var mqttReasons = map[byte]string{
	0x84: "it does not support MQTT 5", 0x85: "it does not accept the client ID", 0x87: "not authorized",
	0x88: "it is unavailable", 0x89: "it is busy", 0x8A: "the client is banned", 0x8B: "it is shutting down",
	0x8E: "another client has the same ID", 0x90: "the topic is not valid", 0x95: "the packet is too large",
	0x96: "the message rate is too high", 0x97: "a quota has been exceeded", 0x99: "the payload is not valid",
	0x9C: "it redirects to another server; set url to that server", 0x9D: "it has moved to another server; set url to that server",
	0x9F: "the connection rate is too high",
}

func mqttReason(sentence string, code byte) string {
	if reason, known := mqttReasons[code]; known {
		sentence += ": " + reason
	}
	return fmt.Sprintf("%s (0x%02X)", sentence, code)
}

// noEnhancedAuth is a paho.Auther that does nothing. It is needed because paho would call a nil
// AuthHandler if a broker named an authentication method that the client had not requested.
type noEnhancedAuth struct{}

func (noEnhancedAuth) Authenticate(*paho.Auth) *paho.Auth {
	return &paho.Auth{Properties: &paho.AuthProperties{}}
}
func (noEnhancedAuth) Authenticated() {}

// mqttConn is a connection that sends each MQTT packet in a single write. The paho library writes the
// parts of a packet separately between calls of Lock and Unlock, so mqttConn buffers the parts until
// Unlock.
type mqttConn struct {
	*framedConn
	mu     sync.Mutex
	packet []byte
}

func (c *mqttConn) Lock() { c.mu.Lock() }

func (c *mqttConn) Write(p []byte) (int, error) {
	c.packet = append(c.packet, p...)
	return len(p), nil
}

// Unlock writes the buffered packet and releases the lock. It ignores a write error, because the next reads
// on the connection will fail too. Leaving the error to the reader lets it first receive any final packet in
// which the broker explains the cause.
func (c *mqttConn) Unlock() {
	defer c.mu.Unlock()
	c.framedConn.Write(c.packet)
	c.packet = c.packet[:0]
}
