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

	"dormouse/internal/changelog"
	"dormouse/node/internal/dataout/feed"
)

const (
	defaultCommandTopic = "dormouse/{tenant}/commands"
	// CommandSessionExpiry is for how long the broker is asked to keep commands while no node is connected.
	// It is well below the life of an Idempotency-Key, so no redelivery runs twice.
	CommandSessionExpiry = 12 * time.Hour
	// commandWindow is how many commands the broker may send before the first is acknowledged.
	commandWindow = 32
	// maxCommandPacket is the size above which the broker drops a command, in bytes.
	maxCommandPacket = 512 << 10
)

// Command is a message that somebody has published for a device.
type Command struct {
	Device   string // the last level of its topic, decoded if it was percent-encoded properly
	Encoded  bool   // the level has a %
	Retained bool
	Payload  []byte
}

// CommandHandler is the caller's side of ReceiveCommands.
type CommandHandler struct {
	Tenant string // as the API names it
	// Connected is called when the broker has accepted the login. resumed is its Session Present, and
	// expiry is for how long it will keep the session without a connection.
	Connected func(resumed bool, expiry time.Duration)
	// Subscribed is called when the broker has accepted the subscription.
	Subscribed func()
	// Handle gets one command at a time, in the broker's order. When it returns no error, the command
	// is acknowledged. A refusal is published before that, to the command's topic with "/error".
	Handle func(context.Context, Command) (refusal *feed.Message, err error)
	// Unpublished gets the reason why a refusal was lost.
	Unpublished func(error)
}

// checkCommands checks the options of commands in an MQTT Config whose topic is checked.
func (c *Config) checkCommands() error {
	switch {
	case !c.Commands && (c.CommandTopic != "" || c.CommandToken != ""):
		return fieldError("commands", "commandTopic and commandToken need it to be true")
	case !c.Commands:
		return nil
	case c.CommandToken == "":
		return fieldError("commandToken", "an API token is needed, under which the commands act")
	}
	prefix, err := mqttSyntax.parse(cmp.Or(c.CommandTopic, defaultCommandTopic))
	if wrong, ok := errors.AsType[*FieldError](err); ok {
		return &FieldError{"commandTopic", wrong.Reason}
	}
	if slices.ContainsFunc(prefix, func(part string) bool { return part[0] == '{' && part != "{tenant}" || part[0] == '$' }) {
		return fieldError("commandTopic", "it can have {tenant}, but no other placeholder and no $: the device is added as its last level")
	}
	if own, _ := mqttSyntax.parse(c.Topic); own.canPublishBelow(strings.Join(prefix, "")) {
		return fieldError("topic", "messages would go to the topic of commands")
	}
	return nil
}

// canPublishBelow reports that the template gives some topic which is prefix and one more level.
func (t template) canPublishBelow(prefix string) bool {
	text := strings.Join(t, "")
	levels := regexp.QuoteMeta(text[:max(strings.LastIndexByte(text, '/'), 0)])
	kinds := strings.Join(changelog.AllKinds.Names(), "|")
	pattern := strings.NewReplacer(`\{kind\}`, "(gap|test|"+kinds+")", `\{deviceId\}`, "[0-9]+", `\{endpoint\}`, "[^/]+").Replace(levels)
	return regexp.MustCompile("^" + pattern + "$").MatchString(prefix)
}

// ReceiveCommands connects to the broker of a Config with Commands, and hands its commands to h.
// It returns a sentence when the connection has ended, or the error of Handle. The session at the
// broker stays, with all that was not acknowledged, and any node can take it over. env.Subscription
// names the session, so another topic needs another one.
func ReceiveCommands(ctx context.Context, c Config, env Env, h CommandHandler) error {
	if err := c.Check(nil); err != nil {
		return err
	}
	prefix := strings.ReplaceAll(cmp.Or(c.CommandTopic, defaultCommandTopic), "{tenant}", string(appendLevel(nil, h.Tenant)))
	// Refusals have a connection of their own, as a PUBACK on this one can be stuck behind commands.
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
	go func() { // the commands of the session may come before the SUBACK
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
			_ = client.Ack(p) // it fails only if the connection has ended, and then the command comes again
		}
	}
	return context.Cause(l.life)
}

func (c *Config) connectForCommands(l *link, env Env, received chan<- *paho.Publish) (*mqttClient, error) {
	defer l.expectAnswer().Stop()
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

// subscribe asks for no stored retained message, and for the retain flag of live ones.
func (c *mqttClient) subscribe(l *link, filter string) error {
	defer l.expectAnswer().Stop()
	const noneAtSubscribe = 2 // a value of Retain Handling
	ack, err := c.Subscribe(l.life, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{
		{Topic: filter, QoS: 1, RetainHandling: noneAtSubscribe, RetainAsPublished: true},
	}})
	switch {
	case ack != nil && len(ack.Reasons) > 0 && ack.Reasons[0] >= 0x80:
		return errors.New(mqttReason("the broker refused the subscription to "+filter, ack.Reasons[0]))
	case errors.Is(err, paho.ErrInvalidArguments):
		return errors.New("the broker has no wildcards")
	case err != nil || len(ack.Reasons) == 0:
		return errHungUp
	case ack.Reasons[0] == 0:
		return errors.New("the broker grants only QoS 0, and so would lose commands")
	}
	return nil
}

func (h *CommandHandler) handlePublish(ctx context.Context, p *paho.Publish, prefix string, refusals mqttTarget) error {
	level, ours := strings.CutPrefix(p.Topic, prefix+"/")
	// An empty retained message only deletes the stored one.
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
	// A refusal that cannot be published must not hold up the commands behind it.
	refusals.topic = template{p.Topic + "/error"}
	for range 2 {
		if _, err = refusals.Send(ctx, []feed.Message{*refusal}); err == nil {
			return nil
		}
	}
	if ctx.Err() == nil {
		h.Unpublished(err)
	}
	return ctx.Err()
}

// isOwnMessage reports that some subscription of some dormouse has published p, in either format.
// Such a message holds what devices and other users have written, so it is never a command.
func isOwnMessage(p *paho.Publish) bool {
	if p.Properties != nil && strings.HasPrefix(p.Properties.User.Get("type"), "dormouse.") {
		return true
	}
	var event struct{ SpecVersion, Type string }
	return json.Unmarshal(p.Payload, &event) == nil && event.SpecVersion != "" && strings.HasPrefix(event.Type, "dormouse.")
}
