package search

import "slices"

// KeyStates lists the states of a device's pre-shared keys. The search key "key:" accepts each of them, and also "old",
// which stands for "waiting" and all states after it.
var KeyStates = [...]string{
	"none", "unchanged", "inUse", "unused", "cutOff", "reinstated",
	"waiting", "delivered", "noBootstrap", "refused", "givenUp", "bootstrapRefused", "reverted", "oldBootstrap",
}

var (
	keyValues     = append(KeyStates[:], "old")
	firstOldState = slices.Index(keyValues, "waiting")
)

const (
	endedKey        = "ended_key"
	bootstrapClosed = "bootstrap_closed"
)

// isAboutKeys reports whether the value of a term that begins with "key:" resembles a state. Any other such term remains a
// search for a device name, as it was in earlier releases.
func isAboutKeys(t *token) bool {
	_, suggestion, isKnown := choose(t.values[0].said, keyValues)
	return isKnown || suggestion != ""
}

func hasKeyState(d *Device, v *Value) bool {
	return d.KeyState == v.Place || v.Place == len(KeyStates) && d.KeyState >= firstOldState
}
