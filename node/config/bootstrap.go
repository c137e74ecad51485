package config

import "fmt"

// The values of --plain-bootstrap.
const (
	plainBootstrapOnce   = "once"
	plainBootstrapAlways = "always"
)

func setPlainBootstrap(c *Config, text string) error {
	if text != plainBootstrapOnce && text != plainBootstrapAlways {
		return fmt.Errorf("%q is not valid: it must be once or always", text)
	}
	c.PlainBootstrapAlways = text == plainBootstrapAlways
	return nil
}

func showPlainBootstrap(c *Config) string {
	if c.PlainBootstrapAlways {
		return plainBootstrapAlways
	}
	return plainBootstrapOnce
}
