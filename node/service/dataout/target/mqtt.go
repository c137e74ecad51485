package target

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"

	"dormouse/node/service/dataout/feed"
)

// mqttLanes is the maximum number of messages of one batch that can be waiting for their PUBACK. The
// client library additionally respects the broker's Receive Maximum.
const mqttLanes = 32

func init() {
	targetTypes["mqtt"] = &targetType{
		fields:  "url user password topic format tls ca certificate key commands commandTopic commandToken",
		schemes: []scheme{{"mqtts", "8883", true}, {"mqtt", "1883", false}},
		example: "mqtts://broker.example.com:8883",
		check:   (*Config).checkMQTT, open: openMQTT,
	}
}

func (c *Config) checkMQTT() error {
	if err := c.checkBroker(mqttSyntax); err != nil {
		return err
	}
	return c.checkCommands()
}

// checkBroker validates the options that MQTT and NATS targets have in common: the topic template and
// the URL.
func (c *Config) checkBroker(syntax topicSyntax) error {
	if _, err := syntax.parse(c.Topic); err != nil {
		return err
	}
	return c.checkBareURL()
}

// mqttTarget is a Target that publishes messages to an MQTT broker with QoS 1 and without the retain
// flag. Its MQTT session ends with the connection.
type mqttTarget struct {
	*Config
	*redialer[*mqttClient]
	topic template
}

func openMQTT(c *Config, env Env) Target {
	topic, _ := mqttSyntax.parse(c.Topic)
	// The random suffix keeps client IDs distinct. Otherwise, testing a subscription would make the
	// broker disconnect that subscription's sender.
	clientID := env.clientName() + "-" + rand.Text()[:6]
	return &mqttTarget{c, newRedialer(false, func(l *link) (*mqttClient, error) {
		return c.connectMQTT(l, env.Guard, paho.ClientConfig{}, paho.Connect{
			ClientID: clientID, CleanStart: true,
			Properties: &paho.ConnectProperties{ReceiveMaximum: new(uint16(1)), RequestProblemInfo: true},
		})
	}), topic}
}

func (t *mqttTarget) Send(ctx context.Context, batch []feed.Message) (int, error) {
	return t.use(ctx, func(ctx context.Context, l *link, client *mqttClient) (int, error) {
		return sendInLanes(batch, mqttLanes, func(m *feed.Message) error { return t.publish(ctx, l, client, m) })
	})
}

// publish publishes one message to the MQTT broker and waits for the PUBACK. It returns a *RefusedError
// if the message itself is unacceptable, for example because it is too large.
func (t *mqttTarget) publish(ctx context.Context, l *link, client *mqttClient, m *feed.Message) error {
	topic, err := t.topic.expand(m)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return err
	}
	p := &paho.Publish{QoS: 1, Topic: topic, Payload: t.payload(m), Properties: &paho.PublishProperties{ContentType: t.contentType()}}
	// Check the size here. The library would send an oversized packet, and the broker would then close
	// the connection that all messages share.
	const overhead = 16 // upper limit for the fixed header, the packet ID and the length fields
	size := overhead + len(topic) + len(p.Payload) + len(p.Properties.ContentType)
	for name, value := range t.attributes(m) {
		p.Properties.User.Add(name, value)
		size += 5 + len(name) + len(value)
	}
	if size > client.maxPacket {
		return &RefusedError{fmt.Sprintf("the message has %d bytes, which exceeds the broker's limit of %d bytes", size, client.maxPacket), 1}
	}

	defer l.startResponseTimer().Stop()
	ack, err := client.Publish(ctx, p)
	switch {
	case err == nil:
		return nil
	case ack == nil:
		<-ctx.Done() // wait until the library ends the link with the actual cause
		return err
	}
	switch ack.ReasonCode {
	case packets.PubackTopicNameInvalid, packets.PubackPayloadFormatInvalid, packets.DisconnectPacketTooLarge:
		return &RefusedError{mqttReason("the broker rejected the message", ack.ReasonCode), 1}
	case packets.PubackNotAuthorized:
		return fmt.Errorf("the broker does not allow the user to publish to %s", t.excerpt(topic))
	}
	return errors.New(mqttReason("the broker did not accept the message", ack.ReasonCode))
}
