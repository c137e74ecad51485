package bootstrap

// Disclosure names the keys that a bootstrap gives to the device.
type Disclosure uint8

// The values of Disclosure.
const (
	NoKeys     Disclosure = iota
	ServerKeys            // the keys for the LwM2M servers
	AllKeys               // the bootstrap key as well
)

func (c *Config) disclosure() Disclosure {
	if c.Account.Rewrite || c.Account.HasNewKey {
		return AllKeys
	}
	return ServerKeys
}
