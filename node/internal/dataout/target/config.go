package target

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/format"
	"dormouse/node/internal/outbound"
)

// Config is the JSON of a subscription's "target". Each type uses only some of the fields.
type Config struct {
	Type string `json:"type"`
	// URL names the server. It has no user or password.
	URL string `json:"url,omitempty"`
	// Brokers are more hosts of a Kafka cluster, as host:port, for when that of URL is down.
	Brokers []string `json:"brokers,omitempty"`
	User    string   `json:"user,omitempty"`
	// Topic is the template of an MQTT topic or a NATS subject, or the name of a Kafka topic.
	Topic string `json:"topic,omitempty"`
	// Format is "cloudevent", the default, or "data" for the event's data alone.
	Format string `json:"format,omitempty"`
	// Batch makes a webhook send arrays of up to so many messages.
	Batch int `json:"batch,omitempty"`
	// Connections is how many requests a node sends to a webhook at a time: 1 to 8, by default 8.
	Connections int `json:"connections,omitempty"`
	// SASL is how User logs in at Kafka: "plain", "scram-sha-256" or "scram-sha-512".
	SASL string `json:"sasl,omitempty"`
	// Compression is that of Kafka's batches: "gzip", "snappy", "lz4" or "zstd"; by default none.
	Compression string `json:"compression,omitempty"`
	// Schema holds the tables in PostgreSQL. By default the user's search path decides.
	Schema string `json:"schema,omitempty"`

	// To are the recipients of mail.
	To []string `json:"to,omitempty"`
	// Commands makes an MQTT subscription also take commands, from the topics one level below
	// CommandTopic. That is "dormouse/{tenant}/commands" by default.
	Commands     bool   `json:"commands,omitempty"`
	CommandTopic string `json:"commandTopic,omitempty"`

	// TLS turns on TLS where the scheme of URL does not.
	TLS bool `json:"tls,omitempty"`
	// CA replaces the system's CAs, and Certificate is the client's. Both are PEM text.
	CA          string `json:"ca,omitempty"`
	Certificate string `json:"certificate,omitempty"`
	// Verify is "ca" if the certificate of a PostgreSQL server need not name its host. The default is "full".
	Verify string `json:"verify,omitempty"`

	Secrets
}

// Limits of the JSON of a Config.
const (
	maxText = 2048      // bytes of a field
	maxPEM  = 32 << 10  // bytes of a field with certificates or keys
	maxCA   = 256 << 10 // bytes of ca, which may be a bundle of all the CAs of a cloud
)

// FormatLevel returns the level from which all nodes can use the Config.
func (c *Config) FormatLevel() format.Level {
	if c.Verify != "" || len(c.CA) > maxPEM {
		return format.Fourth
	}
	return format.Third
}

// targetType is what the package knows about one value of Config.Type.
type targetType struct {
	fields string // those that it uses, by their names in JSON
	// schemes are those of its URL. A type without any has no server of its own.
	schemes []scheme
	example string
	check   func(*Config) error
	open    func(*Config, Env) Target // gets a checked Config
}

type scheme struct {
	name, port string
	tls        bool
}

var targetTypes = map[string]*targetType{}

// Types lists the values of Config.Type.
func Types() []string { return slices.Sorted(maps.Keys(targetTypes)) }

// Fields lists the fields that a type uses besides "type", by their names in JSON.
func Fields(typeName string) []string {
	if t := targetTypes[typeName]; t != nil {
		return strings.Fields(t.fields)
	}
	return nil
}

// FieldError says which field of a Config is wrong. It never repeats a secret.
type FieldError struct{ Field, Reason string }

func (e *FieldError) Error() string { return e.Field + ": " + e.Reason }

func fieldError(field, format string, args ...any) error {
	return &FieldError{field, fmt.Sprintf(format, args...)}
}

// Open checks a Config and returns its Target, which has not connected yet.
func Open(c Config, env Env) (Target, error) {
	if err := c.Check(nil); err != nil {
		return nil, err
	}
	return targetTypes[c.Type].open(&c, env), nil
}

// Check returns a *FieldError unless the Config, with its secrets, can be opened. With a guard it
// also refuses literal addresses that the guard would not dial. It asks no server.
func (c Config) Check(guard *outbound.Guard) error {
	t := targetTypes[c.Type]
	if t == nil {
		return fieldError("type", "%.40q is none of %s", c.Type, strings.Join(Types(), ", "))
	}
	uses := Fields(c.Type)
	for name, value := range setFields(c) {
		limit := maxText
		switch name {
		case "ca":
			limit = maxCA
		case "certificate", "key", "credentials":
			limit = maxPEM
		}
		switch text, _ := value.(string); {
		case name != "type" && !slices.Contains(uses, name):
			return fieldError(name, "the type %s has no such option, only %s", c.Type, strings.Join(uses, ", "))
		case len(text) > limit:
			return fieldError(name, "it has more than %d bytes", limit)
		case limit == maxText && !isPlainText(text):
			return fieldError(name, "it has a control character, or is not UTF-8")
		}
	}
	if c.Format != "" && c.Format != "cloudevent" && c.Format != formatData {
		return fieldError("format", "%.40q is neither cloudevent nor data", c.Format)
	}
	if len(t.schemes) > 0 {
		if err := c.checkServer(t, guard); err != nil {
			return err
		}
	}
	return t.check(&c)
}

// setFields yields the fields of a struct that are not zero, by their names in JSON.
func setFields(of any) func(yield func(string, any) bool) {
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

// checkServer checks the URL, the brokers and TLS. It does not repeat a URL, where a user may
// have put a password.
func (c *Config) checkServer(t *targetType, guard *outbound.Guard) error {
	u, s := c.parseURL()
	switch {
	case s == nil || !isHostPort(c.address()):
		return fieldError("url", "an address such as %s is needed", t.example)
	case u.User != nil:
		return fieldError("url", "it must have no user or password, because it is no secret: there are fields for them")
	case strings.Contains(c.URL, "#"):
		return fieldError("url", "it must have no #")
	}
	for i, address := range append([]string{c.address()}, c.Brokers...) {
		field := "url"
		if i > 0 {
			field = "brokers"
		}
		if !isHostPort(address) {
			return fieldError(field, "each must be a host and a port, such as kafka-2.example.com:9092")
		}
		if guard != nil {
			if err := outbound.CheckURL(guard, (&url.URL{Host: address}).String()); err != nil {
				return &FieldError{field, c.explain(err).Error()}
			}
		}
	}
	_, err := outbound.NewTLS(c.CA, c.Certificate, c.Key)
	switch {
	case strings.Contains(c.CA, "PRIVATE KEY"):
		return fieldError("ca", "it holds a private key, and is no secret")
	case strings.Contains(c.Certificate, "PRIVATE KEY"):
		return fieldError("certificate", "it holds a private key, which belongs in the field key")
	case errors.Is(err, outbound.ErrCA):
		return &FieldError{"ca", err.Error()}
	case err != nil && c.Certificate == "":
		return &FieldError{"certificate", err.Error()}
	case err != nil:
		return &FieldError{"key", err.Error()}
	case (c.CA != "" || c.Certificate != "") && !c.TLS && !s.tls:
		if c.Type == "webhook" {
			return fieldError("url", "certificates need https")
		}
		return fieldError("tls", "certificates need TLS: set it to true")
	}
	return nil
}

// checkBareURL refuses a URL with more than a scheme, a host and a port.
func (c *Config) checkBareURL() error {
	if u, _ := c.parseURL(); strings.Trim(u.Path, "/") != "" || u.RawQuery != "" {
		return fieldError("url", "it must have only a host and a port")
	}
	return nil
}

func isHostPort(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, _ := strconv.ParseUint(port, 10, 32)
	return err == nil && host != "" && len(host) <= 253 && number > 0 && number < 1<<16 &&
		isPlainText(host) && !strings.ContainsAny(host, `/\,@%?# '"`)
}

// parseURL returns a nil scheme if the URL is malformed, or not one of the type.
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

// address returns the host and port of a URL that has a known scheme.
func (c *Config) address() string {
	u, s := c.parseURL()
	if u.Port() == "" {
		return net.JoinHostPort(u.Hostname(), s.port)
	}
	return net.JoinHostPort(u.Hostname(), u.Port())
}

// tlsConfig returns the TLS settings of a checked Config, or nil if it uses no TLS.
func (c *Config) tlsConfig() *tls.Config {
	u, s := c.parseURL()
	if !s.tls && !c.TLS {
		return nil
	}
	config, _ := outbound.NewTLS(c.CA, c.Certificate, c.Key)
	if config.ServerName = u.Hostname(); c.Verify == verifyCA {
		outbound.AcceptAnyName(config)
	}
	return config
}
