package target

import (
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/core/outbound"
)

// Config describes the external server, such as a webhook or an MQTT broker, to which a subscription forwards
// data. It is the subscription's JSON field "target". Each type of target uses only some of the fields.
type Config struct {
	Type string `json:"type"`
	// URL is the address of the target server. It must not contain a user name or password.
	URL string `json:"url,omitempty"`
	// Brokers lists additional brokers of a Kafka cluster as host:port, in case the broker in URL is
	// down.
	Brokers []string `json:"brokers,omitempty"`
	User    string   `json:"user,omitempty"`
	// Topic is the template for an MQTT topic or a NATS subject, or the name of a Kafka topic.
	Topic string `json:"topic,omitempty"`
	// Format is "cloudevent" (the default) to send complete CloudEvents, or "data" to send only each
	// event's data.
	Format string `json:"format,omitempty"`
	// Batch, if positive, makes a webhook send JSON arrays of up to this many messages.
	Batch int `json:"batch,omitempty"`
	// Connections is the maximum number of concurrent requests from one node to a webhook. It ranges
	// from 1 to 8, and defaults to 8.
	Connections int `json:"connections,omitempty"`
	// SASL is the mechanism with which User logs in to Kafka: "plain", "scram-sha-256" or
	// "scram-sha-512".
	SASL string `json:"sasl,omitempty"`
	// Compression selects the compression of Kafka batches: "gzip", "snappy", "lz4" or "zstd". By
	// default, batches are not compressed.
	Compression string `json:"compression,omitempty"`
	// Schema is the PostgreSQL schema that contains the tables. If it is empty, the user's search path
	// applies.
	Schema string `json:"schema,omitempty"`

	// To lists the email addresses to which a mail target sends.
	To []string `json:"to,omitempty"`
	// Commands makes an MQTT subscription also receive device commands from the topics one level below
	// CommandTopic. CommandTopic defaults to "dormouse/{tenant}/commands".
	Commands     bool   `json:"commands,omitempty"`
	CommandTopic string `json:"commandTopic,omitempty"`

	// TLS, if true, enables TLS even if the scheme of URL does not imply it. If it is false, credentials may travel
	// unencrypted. See Config.ProtectCredentials for the default.
	TLS *bool `json:"tls,omitempty"`
	// CA holds the CA certificates to trust instead of the system's, and Certificate holds the client
	// certificate. Both are PEM text.
	CA          string `json:"ca,omitempty"`
	Certificate string `json:"certificate,omitempty"`
	// Verify selects how the certificate of a PostgreSQL server is verified. The default, "full",
	// includes the host name, and "ca" skips the host name.
	Verify string `json:"verify,omitempty"`

	Secrets
}

// These constants limit the size of the text fields of a Config.
const (
	maxText = 2048      // bytes in an ordinary field
	maxPEM  = 32 << 10  // bytes in a field that holds certificates or keys
	maxCA   = 256 << 10 // bytes in the field "ca", which may hold all the CAs of a cloud provider
)

// targetType describes one type of target, such as "webhook": the options that it supports, and how to
// validate and open it.
type targetType struct {
	fields string // JSON names of the supported Config fields, separated by spaces
	// schemes lists the URL schemes that the type accepts. It is empty for a type whose Config names no
	// server.
	schemes []scheme
	example string
	check   func(*Config) error
	open    func(*Config, Env) Target // requires a validated Config
}

type scheme struct {
	name, port string
	tls        bool
}

var targetTypes = map[string]*targetType{}

// Types returns the valid values of Config.Type in alphabetical order.
func Types() []string { return slices.Sorted(maps.Keys(targetTypes)) }

// Fields returns the JSON names of the Config fields that a target type supports, apart from "type". It
// returns nil for an unknown type.
func Fields(typeName string) []string {
	if t := targetTypes[typeName]; t != nil {
		return strings.Fields(t.fields)
	}
	return nil
}

// FieldError reports which field of a Config is invalid, and why. Its text never contains a secret.
type FieldError = platform.InvalidField

func fieldError(field, format string, args ...any) error {
	return &FieldError{Field: field, Reason: platform.Messagef(format, args...)}
}

// Open validates a Config and returns the Target that it describes. The Target does not connect until
// it is first used.
func Open(c Config, env Env) (Target, error) {
	if err := c.Check(nil); err != nil {
		return nil, err
	}
	return targetTypes[c.Type].open(&c, env), nil
}

// Check validates the Config, including its secrets, and returns a *FieldError if a field is invalid. The
// optional guard restricts which addresses the node may connect to, and Check rejects a literal IP address
// that it forbids. Check does not contact any server.
func (c Config) Check(guard *outbound.Guard) error {
	t := targetTypes[c.Type]
	if t == nil {
		return fieldError("type", "%.40q is not valid: it must be one of %s", c.Type, strings.Join(Types(), ", "))
	}
	uses := Fields(c.Type)
	for name, value := range nonEmptyFields(c) {
		limit := maxText
		switch name {
		case "ca":
			limit = maxCA
		case "certificate", "key", "credentials":
			limit = maxPEM
		}
		switch text, _ := value.(string); {
		case name != "type" && !slices.Contains(uses, name):
			return fieldError(name, "is not an option of the target type %s, which supports only %s", c.Type, strings.Join(uses, ", "))
		case len(text) > limit:
			return fieldError(name, "must not be longer than %d bytes", limit)
		case limit == maxText && !isPlainText(text):
			return fieldError(name, "must be valid UTF-8 without control characters")
		}
	}
	if c.Format != "" && c.Format != "cloudevent" && c.Format != formatData {
		return fieldError("format", "%.40q is not valid: it must be \"cloudevent\" or \"data\"", c.Format)
	}
	if len(t.schemes) > 0 {
		if err := c.checkServer(t, guard); err != nil {
			return err
		}
	}
	return t.check(&c)
}

// nonEmptyFields returns an iterator over the JSON name and the value of each field of a struct that is
// neither zero nor empty.
func nonEmptyFields(of any) func(yield func(string, any) bool) {
	return func(yield func(string, any) bool) {
		v := reflect.ValueOf(of)
		for _, f := range reflect.VisibleFields(v.Type()) {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			value := v.FieldByIndex(f.Index)
			empty := value.IsZero() || (value.Kind() == reflect.Map || value.Kind() == reflect.Slice) && value.Len() == 0
			if !f.Anonymous && !empty && !yield(name, value.Interface()) {
				return
			}
		}
	}
}

// checkServer validates the URL, the broker addresses and the TLS settings of a Config. Its errors
// never quote the URL, because a user may have put a password into it.
func (c *Config) checkServer(t *targetType, guard *outbound.Guard) error {
	u, s := c.parseURL()
	switch {
	case s == nil || !isHostPort(c.address()):
		return fieldError("url", "must be a URL such as %s", t.example)
	case u.User != nil:
		return fieldError("url", "must not contain a user name or password, because the URL is not stored as a secret; use the separate credential fields")
	case strings.Contains(c.URL, "#"):
		return fieldError("url", "must not contain a fragment (#)")
	}
	for i, address := range append([]string{c.address()}, c.Brokers...) {
		field := "url"
		if i > 0 {
			field = "brokers"
		}
		if !isHostPort(address) {
			return fieldError(field, "each address must consist of a host and a port, such as kafka-2.example.com:9092")
		}
		if guard != nil {
			if err := outbound.CheckURL(guard, (&url.URL{Host: address}).String()); err != nil {
				return &FieldError{Field: field, Reason: c.explain(err)}
			}
		}
	}
	_, err := outbound.NewTLS(c.CA, c.Certificate, c.Key)
	switch {
	case strings.Contains(c.CA, "PRIVATE KEY"):
		return fieldError("ca", "must not contain a private key, because this field is not stored as a secret")
	case strings.Contains(c.Certificate, "PRIVATE KEY"):
		return fieldError("certificate", "must not contain a private key; put the private key in the field \"key\"")
	case errors.Is(err, outbound.ErrCA):
		return &FieldError{Field: "ca", Reason: err}
	case err != nil && c.Certificate == "":
		return &FieldError{Field: "certificate", Reason: err}
	case err != nil:
		return &FieldError{Field: "key", Reason: err}
	case c.Type == "webhook" && c.usesTLS() && !s.tls:
		return fieldError("url", "must begin with https:// when tls is true")
	case (c.CA != "" || c.Certificate != "") && !c.usesTLS():
		if c.Type == "webhook" {
			return fieldError("url", "must begin with https:// when a CA or client certificate is set")
		}
		return fieldError("tls", "must be true when a CA or client certificate is set")
	}
	return nil
}

// checkBareURL returns an error if the Config's URL has a path or a query in addition to its scheme,
// host and port.
func (c *Config) checkBareURL() error {
	if u, _ := c.parseURL(); strings.Trim(u.Path, "/") != "" || u.RawQuery != "" {
		return fieldError("url", "must contain only a scheme, a host and a port, without a path or query")
	}
	return nil
}

func isHostPort(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, _ := strconv.ParseUint(port, 10, 32)
	return err == nil && host != "" && len(host) <= 253 && number > 0 && number < 1<<16 &&
		isPlainText(host) && !strings.ContainsAny(host, `/\,@%?# '"`)
}

// parseURL parses the Config's URL and looks up its scheme. The returned scheme is nil if the URL is
// malformed or the target type does not support its scheme.
func (c *Config) parseURL() (*url.URL, *scheme) {
	u, err := url.Parse(c.URL)
	if err != nil {
		return nil, nil
	}
	for _, s := range targetTypes[c.Type].schemes {
		if s.name == u.Scheme {
			return u, &s
		}
	}
	return u, nil
}

// address returns the host:port of the Config's URL, using the scheme's default port if the URL has no
// port. The URL must have a supported scheme.
func (c *Config) address() string {
	u, s := c.parseURL()
	if u.Port() == "" {
		return net.JoinHostPort(u.Hostname(), s.port)
	}
	return net.JoinHostPort(u.Hostname(), u.Port())
}

// tlsConfig returns the TLS settings of a validated Config, or nil if the target does not use TLS.
func (c *Config) tlsConfig() *tls.Config {
	if !c.usesTLS() {
		return nil
	}
	u, _ := c.parseURL()
	config, _ := outbound.NewTLS(c.CA, c.Certificate, c.Key)
	config.ServerName = u.Hostname()
	if c.Verify == verifyCA {
		outbound.AcceptAnyName(config)
	}
	return config
}
