package dataout

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/node/client"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// targetForm describes the form for one type of target. It lists fields by their names in JSON.
type targetForm struct {
	Type, Name string
	About      string // description that is shown while there are no subscriptions
	Add        string // the heading of the form, and the button that leads to it
	example    string // an example URL
	urlHint    string
	topic      string // the default topic

	main, tls, more string // space-separated field names; tls and more are collapsible sections
	commands        string // field names of another collapsible section
}

// targetForms has a form for each type of target. While the tenant has no subscriptions, the list page
// describes the first three types and only names the others.
var targetForms = []targetForm{
	{
		Type: "webhook", Name: "Webhook", Add: "Send to a webhook", example: "https://example.com/hook",
		About:   "Sends a signed HTTP request to your own service for each change.",
		urlHint: "This URL receives a POST request for each message, and must respond with a 2xx status.",
		main:    "url secret", tls: "tls ca certificate key", more: "headers format batch connections previousSecret",
	},
	{
		Type:     "mqtt",
		Name:     "MQTT",
		Add:      "Send to an MQTT broker",
		example:  "mqtts://broker.example.com:8883",
		About:    "Publishes to an MQTT 5 broker, with one topic for each device and kind of change.",
		urlHint:  "Use mqtts:// for TLS on port 8883, or mqtt:// for port 1883.",
		topic:    "dormouse/{tenant}/{kind}/{deviceId}",
		main:     "url user password topic",
		tls:      "tls ca certificate key",
		more:     "format",
		commands: "commands commandToken commandTopic",
	},
	{
		Type:    "postgresql",
		Name:    "PostgreSQL",
		Add:     "Send to PostgreSQL",
		example: "postgresql://db.example.com:5432/iot",
		About:   "Inserts a row for each message and each measured value, ready for SQL and Grafana.",
		urlHint: "The URL must end with the database name.",
		main:    "url user password",
		tls:     "tls ca verify certificate key",
		more:    "schema",
	},
	{
		Type:    "nats",
		Name:    "NATS",
		Add:     "Send to NATS JetStream",
		example: "nats://nats.example.com:4222",
		urlHint: "Use tls:// to require TLS even without credentials. " +
			"A JetStream stream must cover the subjects.",
		topic: "dormouse.{tenant}.{kind}.{deviceId}",
		main:  "url user password topic",
		tls:   "tls ca certificate key",
		more:  "token credentials format",
	},
	{
		Type: "kafka", Name: "Kafka", Add: "Send to Kafka", example: "kafka://kafka.example.com:9092",
		urlHint: "The address of one broker in the Kafka cluster.", topic: "dormouse",
		main: "url topic user password sasl", tls: "tls ca certificate key", more: "brokers format compression",
	},
	{Type: "mail", Name: "Mail", Add: "Send alarms by mail", main: "to"},
}

func findTargetForm(typeName string) (targetForm, bool) {
	if i := slices.IndexFunc(targetForms, func(f targetForm) bool { return f.Type == typeName }); i >= 0 {
		return targetForms[i], true
	}
	return targetForm{Type: typeName, Name: typeName}, false
}

// targetFormOf returns the form for a subscription's type of target. The form for an unknown type has no
// fields.
func targetFormOf(s *client.Subscription) targetForm {
	f, _ := findTargetForm(web.FieldText(s.Target["type"]))
	return f
}

func (f *targetForm) fieldNames() []string {
	return strings.Fields(f.main + " " + f.tls + " " + f.more + " " + f.commands)
}

var subscriptionFields = map[string]web.Input{
	"name": {
		Label: "Name", Hint: "Use letters, digits, dots, hyphens and underscores. The name cannot be changed later.",
	},
	"kinds": {Label: "What to send"},
	"selection": {
		Label: "Devices", Type: "selection", Placeholder: "all devices",
		Hint: "Choose groups, models or attributes, or type a filter. Leave empty to send the messages of all devices.",
	},
	fleetview.IncludeUnknown: fleetview.IncludeUnknownField(false),
	"attributes": {
		Label: "Attributes to add", Placeholder: "customer, address",
		Hint: "Each message gets these attributes of its device. Separate the names with commas.",
	},
	"filter": {
		Label:       "Filter",
		Type:        "textarea",
		Placeholder: "endpoint eq 'meter-*'",
		Hint: "A condition on the message's data, endpoint, deviceId, kind or action. " +
			"Leave empty to send all messages.",
	},
	"rateLimit": {
		Label: "Maximum messages per second",
		Type:  "number",
		Hint:  "The limit applies to the whole cluster. Leave empty for no limit.",
	},

	"url":      {Label: "Address"},
	"user":     {Label: "User"},
	"password": {Label: "Password", Secret: true},
	"topic":    {Label: "Topic", Hint: "You can use the placeholders {tenant}, {kind}, {deviceId} and {endpoint}."},
	"format": {Label: "Format", Options: []web.InputOption{
		{Label: "CloudEvent, with ID, type and time"}, {Value: "data", Label: "Data only"},
	}},

	"secret": {
		Label:  "Signing secret",
		Secret: true,
		Hint:   "To generate a new secret, run: echo whsec_$(openssl rand -base64 32)",
	},
	"previousSecret": {
		Label:  "Previous signing secret",
		Secret: true,
		Hint: "During secret rotation, requests are also signed with this secret. To stop that, " +
			"save a new secret and leave this field empty.",
	},
	"headers": {
		Label:       "Headers",
		Type:        "headers",
		Secret:      true,
		Placeholder: "Authorization: Bearer …",
		Hint:        "One header per line. The headers are stored as secrets, and new headers replace all stored ones.",
	},
	"batch": {
		Label: "Maximum messages per request",
		Type:  "number",
		Hint:  "If set, each request contains an array of messages. If empty, each request contains a single message.",
	},
	"connections": {
		Label: "Concurrent requests",
		Type:  "number",
		Hint:  "The limit applies to each node. The default is 8.",
	},

	"token": {Label: "Token", Secret: true, Hint: "An alternative to user and password."},
	"credentials": {
		Label:  "Credentials",
		Type:   "textarea",
		Secret: true,
		Hint:   "The contents of a .creds file, as an alternative to user and password.",
	},
	"brokers": {
		Label:       "More brokers",
		Type:        "list",
		Placeholder: "kafka-2.example.com:9092",
		Hint:        "One broker per line. They are used if the first broker is down.",
	},
	"sasl": {Label: "Login", Options: []web.InputOption{
		{Label: "None"}, {Value: "plain", Label: "SASL PLAIN"}, {Value: "scram-sha-256", Label: "SCRAM-SHA-256"},
		{Value: "scram-sha-512", Label: "SCRAM-SHA-512"},
	}},
	"compression": {Label: "Compression", Options: []web.InputOption{
		{Label: "None"}, {Value: "gzip", Label: "gzip"}, {Value: "snappy", Label: "Snappy"},
		{Value: "lz4", Label: "LZ4"}, {Value: "zstd", Label: "Zstandard"},
	}},
	"schema": {
		Label: "Schema",
		Hint:  "The schema that contains the tables. If empty, the database user's search path is used.",
	},
	"to": {
		Label:       "Recipients",
		Type:        "list",
		Placeholder: "ops@example.com",
		Hint: "Up to 20 addresses, one per line, in domains that the server's operator allows. " +
			"The first alarm is emailed immediately, and later alarms are sent as summaries.",
	},

	"commands": {
		Label: "Take commands from the broker",
		Type:  "checkbox",
		Hint:  "Anyone who can publish to the command topic can control the devices.",
	},
	"commandToken": {
		Label:  "API token for commands",
		Secret: true,
		Hint:   "Commands run with this token's permissions, which must include operation:create.",
	},
	"commandTopic": {
		Label:       "Topic of commands",
		Placeholder: "dormouse/{tenant}/commands",
		Hint:        "Each device's commands use a subtopic one level below this topic.",
	},

	"tls": {Label: "Use TLS", Type: "checkbox", Options: []web.InputOption{
		{Label: "If credentials go to another machine, or the address says so"}, {Value: "true", Label: "Always"},
		{Value: "false", Label: "Only if the address says so, even with credentials"},
	}},
	"ca": {Label: "Own CA", Type: "textarea", Hint: "In PEM format. This CA is trusted instead of the system's CAs."},
	"verify": {
		Label: "Check of the server's certificate",
		Hint:  "Skip the host name check only if the CA is dedicated to this server, as with Cloud SQL.",
		Options: []web.InputOption{
			{Label: "CA and host name"}, {Value: "ca", Label: "CA only"},
		},
	},
	"certificate": {Label: "Client certificate", Type: "textarea", Hint: "In PEM format."},
	"key":         {Label: "Key of the client certificate", Type: "textarea", Secret: true, Hint: "In PEM format."},
}

// field returns the specification of a form field, with its label, hint and placeholder adapted to this type
// of target.
func (f *targetForm) field(name string) web.Input {
	field := subscriptionFields[name]
	switch name {
	case "url":
		field.Placeholder = f.example
		field.Hint = f.urlHint
	case "topic":
		field.Placeholder = f.topic
		switch f.Type {
		case "nats":
			field.Label = "Subject"
		case "kafka":
			field.Hint = "The topic must already exist. The key of each record is the device ID."
		}
	}
	return field
}

var kindOptions = []web.InputOption{
	{Value: "measurements", Label: "Measurements", Hint: "Numeric readings with their units"},
	{Value: "alarms", Label: "Alarms", Hint: "Raised, changed and cleared"},
	{Value: "events", Label: "Events", Hint: "What happened, with a text"},
	{Value: "values", Label: "Values", Hint: "Resource values as devices report them"},
	{Value: "operations", Label: "Operations", Hint: "Each status change, with the result"},
	{Value: "registrations", Label: "Registrations", Hint: "Devices that register or deregister"},
	{Value: "devices", Label: "Devices", Hint: "Added, changed and deleted"},
	{Value: "checkins", Label: "Check-ins", Hint: "Every registration Update from a device"},
}

// parseField converts the non-empty text of a form field into its JSON value. Its errors never contain a
// secret.
func parseField(f *web.Input, text string) (any, error) {
	switch f.Type {
	case "number":
		return web.ParseWhole[int](text)
	case "checkbox":
		return text != "false", nil
	case "list":
		items := strings.Fields(strings.ReplaceAll(text, ",", " "))
		return append([]string{}, items...), nil
	case "headers":
		return parseHeaders(text)
	}
	return text, nil
}

func parseHeaders(text string) (map[string]string, error) {
	headers := map[string]string{}
	for i, line := range strings.Split(text, "\n") {
		name, value, found := strings.Cut(line, ":")
		name = strings.TrimSpace(name)
		switch _, doubled := headers[name]; {
		case !found && name == "":
		case !found:
			return nil, fmt.Errorf("line %d must have a colon after the header name", i+1)
		case doubled:
			return nil, fmt.Errorf("line %d repeats the name of an earlier header", i+1)
		default:
			headers[name] = strings.TrimSpace(value)
		}
	}
	return headers, nil
}
