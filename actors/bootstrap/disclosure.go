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
	if c.Account.writesKey() {
		return AllKeys
	}
	return ServerKeys
}

func (a *Account) writesKey() bool { return (a.Rewrite || a.HasNewKey) && !a.HoldsKeyBack }
