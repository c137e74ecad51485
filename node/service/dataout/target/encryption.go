package target

import (
	"net"
	"slices"

	"dormouse/node/core/outbound"
)

// usesTLS reports whether connections to the target are encrypted.
func (c *Config) usesTLS() bool {
	if c.TLS != nil && *c.TLS {
		return true
	}
	s := c.scheme()
	return s != nil && s.tls
}

// scheme returns the scheme of the URL, or nil if the type or the URL is not valid.
func (c *Config) scheme() *scheme {
	if targetTypes[c.Type] == nil {
		return nil
	}
	_, s := c.parseURL()
	return s
}

// exposesCredentials reports whether credentials would leave the machine unencrypted although the Config does not say so.
func (c *Config) exposesCredentials() bool {
	hasCredentials := c.Password != "" || c.Token != "" || c.Credentials != "" || len(c.Headers) > 0
	return hasCredentials && c.IsUnencryptedByDefault()
}

// IsUnencryptedByDefault reports whether connections to another machine are unencrypted although the Config does not say so.
func (c *Config) IsUnencryptedByDefault() bool {
	if c.TLS != nil || c.scheme() == nil || c.usesTLS() {
		return false
	}
	return slices.ContainsFunc(append([]string{c.address()}, c.Brokers...), func(address string) bool {
		host, _, _ := net.SplitHostPort(address)
		return !outbound.IsLoopback(host)
	})
}

// ProtectCredentials is KeepSecrets for a Config that is about to be saved or tried. It also turns TLS on if the Config
// leaves that choice open and would send credentials to another machine. A webhook is rejected instead, because its URL
// decides about TLS. A stored target, old, that already sends credentials unencrypted to the same server stays as it is.
func (c Config) ProtectCredentials(old Config) (Config, error) {
	s := c.scheme()
	if c.Type == "webhook" && s != nil && s.tls {
		c.TLS = nil // the field adds nothing, because the URL decides
	}
	encrypted := c
	encrypted.TLS = new(true)
	if c.TLS == nil && old.usesTLS() && encrypted.SameServer(old) { // the default may have turned TLS on for old
		complete, err := encrypted.KeepSecrets(old)
		open := complete
		open.TLS = nil
		if err == nil && open.exposesCredentials() {
			return complete, nil
		}
	}
	c, err := c.KeepSecrets(old)
	switch {
	case err != nil || !c.exposesCredentials():
		return c, err
	case c.SameServer(old) && old.exposesCredentials():
		return c, nil
	case c.Type == "webhook":
		return Config{}, fieldError("url", "must begin with https://, because headers may hold credentials; to send them unencrypted, set tls to false")
	}
	c.TLS = new(true)
	return c, nil
}
