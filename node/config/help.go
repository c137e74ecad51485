package config

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
)

// The headings under which the help lists the settings.
const (
	processTopic    = "Configuration, log and memory"
	storageTopic    = "Storage"
	httpTopic       = "HTTP API and web pages"
	loginsTopic     = "Logins"
	devicesTopic    = "Connections of devices"
	operationsTopic = "Registrations, operations and decoders"
	firmwareTopic   = "Files and firmware downloads"
	dataOutTopic    = "Data out"
	clusterTopic    = "Cluster"
)

// under sets the help topic of some settings.
func under(topic string, rows ...setting) []setting {
	for i := range rows {
		rows[i].topic = topic
	}
	return rows
}

// Topic is a group of settings in the help.
type Topic struct {
	Title    string
	Settings []Description
}

// Description is the help for one setting.
type Description struct {
	Name    string // of the flag, without dashes
	Form    string // of the value, such as FILE; "" if the flag needs none
	Help    string
	Default string // "" for none
}

// Synopsis returns the flag with the form of its value, such as "--data DIR".
func (d Description) Synopsis() string { return strings.TrimSpace("--" + d.Name + " " + d.Form) }

// Explanation returns the help text with the variable and the default.
func (d Description) Explanation() string {
	return fmt.Sprintf("%s (%s, default %s)", d.Help, variable(d.Name), cmp.Or(d.Default, "none"))
}

// Topics describes --config and all settings.
func Topics() []Topic {
	defaults := Default()
	topics := []Topic{{processTopic, []Description{{Name: fileName, Form: "FILE", Help: "read settings from this YAML file"}}}}
	for _, s := range settings {
		i := slices.IndexFunc(topics, func(t Topic) bool { return t.Title == s.topic })
		if i < 0 {
			i, topics = len(topics), append(topics, Topic{Title: s.topic})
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
