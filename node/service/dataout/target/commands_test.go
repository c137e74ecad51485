package target

import (
	"errors"
	"testing"

	"github.com/eclipse/paho.golang/paho"

	"dormouse/node/service/dataout/feed"
)

func withCommands(topic, commandTopic, token string) Config {
	return Config{Type: "mqtt", URL: "mqtt://broker.example.com", Topic: topic, Commands: true, CommandTopic: commandTopic, Secrets: Secrets{CommandToken: token}}
}

func wrongField(err error) string {
	if wrong, ok := errors.AsType[*FieldError](err); ok {
		return wrong.Field
	}
	return ""
}

func TestOptionsOfCommands(t *testing.T) {
	off := withCommands("", "", "t")
	off.Commands = false
	for _, c := range []struct {
		Config
		wrong string
	}{
		{withCommands("", "", "t"), ""},
		{withCommands("out", "plant(1)/{tenant}/in", "t"), ""},
		{withCommands("dormouse/{tenant}/commands/{deviceId}/result", "", "t"), ""},
		{off, "commands"},
		{withCommands("", "", ""), "commandToken"},
		{withCommands("", "in/#", "t"), "commandTopic"},
		{withCommands("", "in/{deviceId}", "t"), "commandTopic"},
		{withCommands("", "$share/g/in", "t"), "commandTopic"},
		{withCommands("dormouse/{tenant}/commands/{deviceId}", "", "t"), "topic"},
		{withCommands("dormouse/{tenant}/{endpoint}/{kind}", "", "t"), "topic"},
		{withCommands("", "dormouse/{tenant}/operations", "t"), "topic"},
	} {
		if err := c.Check(nil); wrongField(err) != c.wrong {
			t.Errorf("%+v: %v", c.Config, err)
		}
	}
}

func TestCommandTokenStaysOnlyForTheSameTopic(t *testing.T) {
	old, same, off, moved := withCommands("", "", "t"), withCommands("out", "", ""), withCommands("", "", ""), withCommands("", "", "")
	off.Commands, moved.URL = false, "mqtt://other.example.com"
	if c, err := same.KeepSecrets(old); err != nil || c.CommandToken != "t" {
		t.Errorf("with the same topic: %+v, %v", c, err)
	}
	if c, err := off.KeepSecrets(old); err != nil || c.CommandToken != "" {
		t.Errorf("without commands: %+v, %v", c, err)
	}
	for _, c := range []Config{moved, withCommands("", "in", "")} {
		if _, err := c.KeepSecrets(old); wrongField(err) != "commandToken" {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestOwnMessagesAreNoCommands(t *testing.T) {
	m := &feed.Message{Type: "dormouse.event.created", Data: []byte(`{"requestId":"r","c8y_Restart":{}}`)}
	if isOwnMessage(&paho.Publish{Payload: m.Data}) {
		t.Error("a command is taken for a message")
	}
	for _, c := range []Config{{}, {Format: formatData}} {
		p := &paho.Publish{Payload: c.payload(m), Properties: &paho.PublishProperties{}}
		for name, value := range c.attributes(m) {
			p.Properties.User.Add(name, value)
		}
		if !isOwnMessage(p) {
			t.Errorf("%s is taken for a command", p.Payload)
		}
	}
}
