package client

import (
	"errors"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
)

// Bootstrap follows the same rule as the endpoint: if a read of the store fails during an event, the
// event has no effect, and the device retransmits its message.

// storeError marks an error of the store, as opposed to a record that is missing or malformed.
type storeError struct{ error }

func (e storeError) Unwrap() error { return e.error }

// noteStoreError checks whether err is a failure of the database (a storeError). If so, it makes the client's
// current event, such as a datagram or a timer, fail.
func (c *Client) noteStoreError(err error) {
	if errors.As(err, new(storeError)) {
		c.shard.NoteReadError(err)
	}
}

// provision reads the configuration that an operator entered for the device. It is called while the client
// handles an event.
func (c *Client) provision() (p endpoint.Provision, found bool, err error) {
	p, found, err = readProvision(c.shard.Env, c.id)
	c.noteStoreError(err)
	return p, found, err
}

// sessionEnv returns the environment for the client's bootstrap session.
func (c *Client) sessionEnv() *bootstrap.Env {
	env := *c.env
	env.Configs = eventConfigs{c}
	return &env
}

// eventConfigs wraps the node's bootstrap.Configs so that a store error also fails the event that the
// client is handling.
type eventConfigs struct{ client *Client }

func (c eventConfigs) Config(name string) (*bootstrap.Config, error) {
	config, err := c.client.env.Configs.Config(name)
	if err == nil {
		config, err = c.client.withNewKeys(config)
	}
	if err == nil {
		config, err = c.client.withGate(config)
	}
	c.client.noteStoreError(err)
	return config, err
}
