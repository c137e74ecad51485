package config

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
)

// These are the headings under which the help text groups the settings.
const (
	processTopic    = "Configuration, logging and memory"
	storageTopic    = "Storage"
	httpTopic       = "HTTP API and web pages"
	loginsTopic     = "Logins"
	devicesTopic    = "Device connections"
	operationsTopic = "Registrations, operations and decoders"
	firmwareTopic   = "Files and firmware downloads"
	dataOutTopic    = "Data forwarding"
	clusterTopic    = "Cluster"
)

// under assigns a help topic to the given settings and returns them.
func under(topic string, rows ...setting) []setting {
	for i := range rows {
		rows[i].topic = topic
	}
	return rows
}

// Topic is a group of related settings that the help text shows under one heading.
type Topic struct {
	Title    string
	Settings []Description
}

// Description contains the help text of one setting.
type Description struct {
	Name    string // the flag's name, without leading dashes
	Form    string // placeholder for the value, such as FILE; "" if the flag takes no value
	Help    string
	Default string // "" if there is no default
}

// Synopsis returns the flag with the form of its value, such as "--data DIR".
func (d Description) Synopsis() string { return strings.TrimSpace("--" + d.Name + " " + d.Form) }

// Explanation returns the setting's help text, followed by the name of its environment variable and its
// default value.
func (d Description) Explanation() string {
	return fmt.Sprintf("%s (%s, default %s)", d.Help, variable(d.Name), cmp.Or(d.Default, "none"))
}

// Topics returns the descriptions of --config and of all settings, grouped by help topic.
func Topics() []Topic {
	defaults := Default()
	topics := []Topic{{processTopic, []Description{{Name: fileName, Form: "FILE", Help: "read settings from this YAML file"}}}}
	for _, s := range settings {
		i := slices.IndexFunc(topics, func(t Topic) bool { return t.Title == s.topic })
		if i < 0 {
			i = len(topics)
			topics = append(topics, Topic{Title: s.topic})
		}
		topics[i].Settings = append(topics[i].Settings, Description{s.name, s.form, s.help, s.show(&defaults)})
	}
	return topics
}

// Usage writes the help text of all flags.
func Usage(w io.Writer) {
	for _, topic := range Topics() {
		for _, d := range topic.Settings {
			fmt.Fprintf(w, "  %s\n    \t%s\n", d.Synopsis(), d.Explanation())
		}
	}
}
