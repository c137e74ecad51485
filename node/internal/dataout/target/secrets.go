package target

import (
	"reflect"
	"slices"
	"strings"
)

// Secrets are the fields of a Config that are sealed when stored, and never shown again.
type Secrets struct {
	// Secret signs a webhook's requests. During a rotation, PreviousSecret signs them too.
	Secret         string `json:"secret,omitempty"`
	PreviousSecret string `json:"previousSecret,omitempty"`
	// Headers go with each request of a webhook.
	Headers  map[string]string `json:"headers,omitempty"`
	Password string            `json:"password,omitempty"`
	// Token and Credentials, the text of a .creds file, are other ways to log in at NATS.
	Token       string `json:"token,omitempty"`
	Credentials string `json:"credentials,omitempty"`
	// Key is the private key of the client's certificate, as PEM text.
	Key string `json:"key,omitempty"`
	// CommandToken is the API token under which commands act. No other server gets it.
	CommandToken string `json:"commandToken,omitempty"`
}

// Names lists the secrets that are set, by their names in JSON.
func (s Secrets) Names() []string {
	names := []string{}
	for name := range setFields(s) {
		names = append(names, name)
	}
	return names
}

// Without returns the secrets but those with these names in JSON.
func (s Secrets) Without(names []string) Secrets {
	for field, value := range reflect.ValueOf(&s).Elem().Fields() {
		own, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, own) }) {
			value.SetZero()
		}
	}
	return s
}

// Split returns the Config without its secrets, and the secrets. To join them, set Config.Secrets.
func (c Config) Split() (public Config, secrets Secrets) {
	secrets, c.Secrets = c.Secrets, Secrets{}
	return c, secrets
}

// SameServer reports that secrets which were entered for one Config go to the same receiver by the
// other, and as safely. The path of the URL counts, because strangers may share a host.
func (c Config) SameServer(other Config) bool {
	return c.Type == other.Type && c.URL == other.URL && slices.Equal(c.Brokers, other.Brokers) &&
		c.TLS == other.TLS && c.CA == other.CA && (c.Verify == verifyCA) == (other.Verify == verifyCA)
}

// KeepSecrets returns the changed Config c with those secrets of old that it omits and still has
// a use for. A new secret ends a rotation, empty headers remove all, and a password or a key goes
// with its user or certificate.
//
// Another server of the same type gets no old secret. If c omits one, the error is a *FieldError,
// so that nobody turns off signatures or logins by accident.
func (c Config) KeepSecrets(old Config) (Config, error) {
	if c.Type != old.Type {
		return c, nil
	}
	var kept Secrets
	keep := func(wanted bool, field, note *string, value string) {
		if wanted && *field == "" {
			*field, *note = value, value
		}
	}
	keep(c.Secret == "", &c.PreviousSecret, &kept.PreviousSecret, old.PreviousSecret)
	keep(true, &c.Secret, &kept.Secret, old.Secret)
	keep(c.User != "", &c.Password, &kept.Password, old.Password)
	keep(c.User == "" && c.Credentials == "", &c.Token, &kept.Token, old.Token)
	keep(c.User == "" && c.Token == "", &c.Credentials, &kept.Credentials, old.Credentials)
	keep(c.Certificate != "", &c.Key, &kept.Key, old.Key)
	keep(c.Commands, &c.CommandToken, &kept.CommandToken, old.CommandToken)
	if kept.CommandToken != "" && c.CommandTopic != old.CommandTopic { // others may publish there
		return Config{}, fieldError("commandToken", "the topic of commands has changed, so enter it again")
	}
	if c.Headers == nil {
		c.Headers, kept.Headers = old.Headers, old.Headers
	}
	if names := kept.Names(); len(names) > 0 && !c.SameServer(old) {
		return Config{}, fieldError(names[0], "the server has changed, so enter it again")
	}
	return c, nil
}
