package target

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/eclipse/paho.golang/paho"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/node/service/dataout/feed"
)

const (
	defaultCommandTopic = "dormouse/{tenant}/commands"
	// CommandSessionExpiry is the MQTT session expiry interval that a node requests, so that the broker keeps
	// device commands for this long while no node is connected. The server remembers each command's
	// Idempotency-Key for much longer, so a redelivered command is recognized and never runs twice.
	CommandSessionExpiry = 12 * time.Hour
	// commandWindow is the maximum number of unacknowledged commands that the MQTT broker may send to
	// the node.
	commandWindow = 32
	// maxCommandPacket is the maximum size of an incoming MQTT packet, in bytes. The broker discards
	// larger commands.
	maxCommandPacket = 512 << 10
)

// Command is a message that a client has published to the MQTT broker in order to create an operation
// for a device.
type Command struct {
	Device   string // the last level of the topic, decoded if it is validly percent-encoded
	Encoded  bool   // the topic level was percent-encoded
	Retained bool
	Payload  []byte
}

// CommandHandler holds the tenant and the callbacks through which ReceiveCommands reports commands and
// connection events to its caller.
type CommandHandler struct {
	Tenant string // the tenant's ID in the API
	// Connected is called when the broker has accepted the login. resumed is the broker's Session
	// Present flag, and expiry is how long the broker will keep the session after a disconnect.
	Connected func(resumed bool, expiry time.Duration)
	// Subscribed is called when the broker has accepted the MQTT subscription to the command topics.
	Subscribed func()
	// Handle is called for one command at a time, in the order in which the broker sent them. If Handle
	// returns no error, the command is acknowledged. If it returns a rejection message, that message is
	// first published to the command's topic with the suffix "/error".
	Handle func(context.Context, Command) (refusal *feed.Message, err error)
	// Unpublished is called with the cause when a rejection message could not be published and is lost.
	Unpublished func(error)
}

// checkCommands validates the options for receiving commands in an MQTT Config. The caller must already
// have validated Config.Topic.
func (c *Config) checkCommands() error {
	switch {
	case !c.Commands && (c.CommandTopic != "" || c.CommandToken != ""):
		return fieldError("commands", "must be true when %s or %s is set", platform.Field("commandTopic"), platform.Field("commandToken"))
	case !c.Commands:
		return nil
	case c.CommandToken == "":
		return fieldError("commandToken", "is required: specify the API token whose permissions the commands will use")
	}
	prefix, err := mqttSyntax.parse(cmp.Or(c.CommandTopic, defaultCommandTopic))
	if wrong, ok := errors.AsType[*FieldError](err); ok {
		return &FieldError{Field: "commandTopic", Reason: wrong.Reason}
	}
	if slices.ContainsFunc(prefix, func(part string) bool { return part[0] == '{' && part != "{tenant}" || part[0] == '$' }) {
		return fieldError("commandTopic", "must not contain $ or any placeholder other than {tenant}; the device is appended as the last topic level")
	}
	if own, _ := mqttSyntax.parse(c.Topic); own.canPublishBelow(strings.Join(prefix, "")) {
		return fieldError("topic", "must not overlap with the command topic, or outgoing messages would be published as commands")
	}
	return nil
}

// canPublishBelow reports whether the topic template can expand to a topic directly below prefix, that is,
// prefix followed by exactly one more level.
func (t template) canPublishBelow(prefix string) bool {
	text := strings.Join(t, "")
	levels := regexp.QuoteMeta(text[:max(strings.LastIndexByte(text, '/'), 0)])
	kinds := strings.Join(changelog.AllKinds.Names(), "|")
	pattern := strings.NewReplacer(`\{kind\}`, "(gap|test|"+kinds+")", `\{deviceId\}`, "[0-9]+", `\{endpoint\}`, "[^/]+").Replace(levels)
	return regexp.MustCompile("^" + pattern + "$").MatchString(prefix)
}

// ReceiveCommands connects to an MQTT broker and passes each device command that is published there to h. The
// Config must have Commands enabled.
//
// It blocks until the connection ends, and then returns a readable description of the cause. If h.Handle
// fails, it stops and returns that error.
//
// The broker keeps the MQTT session with all unacknowledged commands, so any node can resume it. The session
// is named after env.Subscription. When the command topic changes, the caller must pass a different
// env.Subscription to get a new session.
func ReceiveCommands(ctx context.Context, c Config, env Env, h CommandHandler) error {
	if err := c.Check(nil); err != nil {
		return err
	}
	prefix := strings.ReplaceAll(cmp.Or(c.CommandTopic, defaultCommandTopic), "{tenant}", string(appendLevel(nil, h.Tenant)))
	// Rejections are published on a separate connection, because on the receiving connection their
	// PUBACK could be stuck behind incoming commands.
	refusals := openMQTT(&c, env).(*mqttTarget)
	defer refusals.Close()

	l := &link{}
	l.life, l.end = context.WithCancelCause(ctx)
	defer l.end(errClosed)
	received := make(chan *paho.Publish)
	client, err := c.connectForCommands(l, env, received)
	if err != nil {
		return l.fail(err)
	}
	expiry := CommandSessionExpiry
	if p := client.connack.Properties; p != nil && p.SessionExpiryInterval != nil {
		expiry = time.Duration(*p.SessionExpiryInterval) * time.Second
	}
	h.Connected(client.connack.SessionPresent, expiry)
	subscribed := make(chan struct{})
	go func() { // commands of a resumed session may arrive before the SUBACK
		if err := client.subscribe(l, prefix+"/+"); err != nil {
			l.end(err)
		} else {
			close(subscribed)
		}
	}()
	for waiting := subscribed; l.life.Err() == nil; {
		select {
		case <-l.life.Done():
		case <-waiting:
			waiting = nil
			h.Subscribed()
		case p := <-received:
			if err := h.handlePublish(l.life, p, prefix, *refusals); err != nil {
				return l.fail(err)
			}
			_ = client.Ack(p) // fails only if the connection has ended, and then the broker redelivers the command
		}
	}
	return context.Cause(l.life)
}

// connectForCommands connects to the MQTT broker with a persistent session and manual acknowledgements, in
// order to receive device commands. Incoming messages are sent to the channel named received.
func (c *Config) connectForCommands(l *link, env Env, received chan<- *paho.Publish) (*mqttClient, error) {
	defer l.startResponseTimer().Stop()
	pass := func(r paho.PublishReceived) (bool, error) {
		select {
		case received <- r.Packet:
		case <-l.life.Done():
		}
		return true, nil
	}
	return c.connectMQTT(l, env.Guard,
		paho.ClientConfig{EnableManualAcknowledgment: true, OnPublishReceived: []func(paho.PublishReceived) (bool, error){pass}},
		paho.Connect{
			ClientID: "dormouse-commands-" + env.Subscription,
			Properties: &paho.ConnectProperties{
				SessionExpiryInterval: new(uint32(CommandSessionExpiry / time.Second)), ReceiveMaximum: new(uint16(commandWindow)),
				MaximumPacketSize: new(uint32(maxCommandPacket)), RequestProblemInfo: true,
			},
		})
}

// subscribe subscribes to an MQTT topic filter with QoS 1. It asks the broker not to send stored
// retained messages, and to preserve the retain flag of newly published messages.
func (c *mqttClient) subscribe(l *link, filter string) error {
	defer l.startResponseTimer().Stop()
	const noneAtSubscribe = 2 // Retain Handling: send no retained messages on subscribing
	ack, err := c.Subscribe(l.life, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{
		{Topic: filter, QoS: 1, RetainHandling: noneAtSubscribe, RetainAsPublished: true},
	}})
	switch {
	case ack != nil && len(ack.Reasons) > 0 && ack.Reasons[0] >= 0x80:
		return errors.New(mqttReason("the broker rejected the subscription to "+filter, ack.Reasons[0]))
	case errors.Is(err, paho.ErrInvalidArguments):
		return errors.New("the broker does not support wildcard subscriptions, which are required to receive commands")
	case err != nil || len(ack.Reasons) == 0:
		return errHungUp
	case ack.Reasons[0] == 0:
		return errors.New("the broker grants only QoS 0, but QoS 1 is required so that commands are not lost")
	}
	return nil
}

// handlePublish passes an incoming MQTT message to h.Handle if the message is a device command. If h.Handle
// rejects the command, handlePublish publishes the rejection on the command's topic with "/error" appended. A
// nil result means that the caller can acknowledge the message.
func (h *CommandHandler) handlePublish(ctx context.Context, p *paho.Publish, prefix string, refusals mqttTarget) error {
	level, ours := strings.CutPrefix(p.Topic, prefix+"/")
	// An empty retained message is not a command. It only deletes the broker's stored retained message.
	if !ours || strings.Contains(level, "/") || isOwnMessage(p) || p.Retain && len(p.Payload) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	device, err := url.PathUnescape(level)
	if err != nil {
		device = level
	}
	refusal, err := h.Handle(ctx, Command{device, device != level, p.Retain, p.Payload})
	if err != nil || refusal == nil {
		return err
	}
	// Give up after two attempts, because a rejection that cannot be published must not delay the
	// following commands.
	refusals.topic = template{p.Topic + "/error"}
	for range 2 {
		_, err = refusals.Send(ctx, []feed.Message{*refusal})
		if err == nil {
			return nil
		}
	}
	if ctx.Err() == nil {
		h.Unpublished(err)
	}
	return ctx.Err()
}

// isOwnMessage reports whether an MQTT message is data that a dormouse server (this one or any other) has
// forwarded for a subscription. It recognizes both payload formats. Such a message contains text written by
// devices and other users, so it must never be treated as a device command.
func isOwnMessage(p *paho.Publish) bool {
	if p.Properties != nil && strings.HasPrefix(p.Properties.User.Get("type"), "dormouse.") {
		return true
	}
	var event struct{ SpecVersion, Type string }
	return json.Unmarshal(p.Payload, &event) == nil && event.SpecVersion != "" && strings.HasPrefix(event.Type, "dormouse.")
}
