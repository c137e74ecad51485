package target

import (
	"reflect"
	"slices"
	"strings"
)

// Secrets holds the fields of a Config that are encrypted at rest and never shown again after they are
// saved.
type Secrets struct {
	// Secret is the key that signs a webhook's requests. During a key rotation, requests are also
	// signed with PreviousSecret.
	Secret         string `json:"secret,omitempty"`
	PreviousSecret string `json:"previousSecret,omitempty"`
	// Headers are additional HTTP headers that are sent with every webhook request.
	Headers  map[string]string `json:"headers,omitempty"`
	Password string            `json:"password,omitempty"`
	// Token and Credentials are alternatives to a password for logging in to NATS. Credentials is the
	// content of a .creds file.
	Token       string `json:"token,omitempty"`
	Credentials string `json:"credentials,omitempty"`
	// Key is the private key of the client certificate, as PEM text.
	Key string `json:"key,omitempty"`
	// CommandToken is the API token that authorizes the commands received over MQTT. It is never sent
	// to another server.
	CommandToken string `json:"commandToken,omitempty"`
}

// Names returns the JSON field names of the secrets that are set.
func (s Secrets) Names() []string {
	names := []string{}
	for name := range nonEmptyFields(s) {
		names = append(names, name)
	}
	return names
}

// Without returns a copy of s in which the secrets with the given JSON field names are cleared. It
// compares names case-insensitively.
func (s Secrets) Without(names []string) Secrets {
	for field, value := range reflect.ValueOf(&s).Elem().Fields() {
		own, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, own) }) {
			value.SetZero()
		}
	}
	return s
}

// Split returns a copy of the Config without its secrets, and the secrets separately. To recombine
// them, set Config.Secrets.
func (c Config) Split() (public Config, secrets Secrets) {
	secrets = c.Secrets
	c.Secrets = Secrets{}
	return c, secrets
}

// SameServer reports whether two Configs address the same receiver with the same transport security, so
// that secrets entered for one can safely be used with the other. It compares the whole URL including
// the path, because unrelated parties may share a host.
func (c Config) SameServer(other Config) bool {
	return c.Type == other.Type && c.URL == other.URL && slices.Equal(c.Brokers, other.Brokers) &&
		c.usesTLS() == other.usesTLS() && c.CA == other.CA && (c.Verify == verifyCA) == (other.Verify == verifyCA)
}

// KeepSecrets lets a user edit a target without entering its secrets again. It returns the edited Config c,
// with the secrets that c omits copied from the previous Config, old. These exceptions apply:
//
//   - If c has a new signing secret, the old PreviousSecret is not copied, which ends a key rotation.
//   - If c has an empty but non-nil Headers map, all headers are removed.
//   - A password is copied only if c has a user, and a private key only if c has a certificate.
//   - Secrets are never copied to a different server. If the target type is unchanged, KeepSecrets then
//     returns a *FieldError for an omitted secret, so that nobody disables signatures or logins by accident.
func (c Config) KeepSecrets(old Config) (Config, error) {
	if c.Type != old.Type {
		return c, nil
	}
	var kept Secrets
	keep := func(wanted bool, field, note *string, value string) {
		if wanted && *field == "" {
			*field = value
			*note = value
		}
	}
	keep(c.Secret == "", &c.PreviousSecret, &kept.PreviousSecret, old.PreviousSecret)
	keep(true, &c.Secret, &kept.Secret, old.Secret)
	keep(c.User != "", &c.Password, &kept.Password, old.Password)
	keep(c.User == "" && c.Credentials == "", &c.Token, &kept.Token, old.Token)
	keep(c.User == "" && c.Token == "", &c.Credentials, &kept.Credentials, old.Credentials)
	keep(c.Certificate != "", &c.Key, &kept.Key, old.Key)
	keep(c.Commands, &c.CommandToken, &kept.CommandToken, old.CommandToken)
	if kept.CommandToken != "" && c.CommandTopic != old.CommandTopic { // other clients may be allowed to publish to the new topic
		return Config{}, fieldError("commandToken", "must be entered again because the command topic has changed")
	}
	if c.Headers == nil {
		c.Headers = old.Headers
		kept.Headers = old.Headers
	}
	if names := kept.Names(); len(names) > 0 && !c.SameServer(old) {
		return Config{}, fieldError(names[0], "must be entered again because the server has changed, and stored secrets are never sent to a different server")
	}
	return c, nil
}
