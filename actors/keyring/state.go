package keyring

// State summarizes a Ring for users. The numbers are indexes of search.KeyStates, which has their names.
type State uint8

// The values of State. From StateWaiting on, an older key is still valid.
const (
	StateNone State = iota // the device has no pre-shared key
	StateUnchanged
	StateInUse
	StateUnused
	StateCutOff
	StateReinstated
	StateWaiting
	StateDelivered
	StateNoBootstrap
	StateRefused
	StateGivenUp
	StateBootstrapRefused
	StateReverted
	StateOldBootstrap
	States // the number of states
)

// HasOlderKey reports whether an older key is still valid.
func (s State) HasOlderKey() bool { return s >= StateWaiting }

// Text describes the state in one or two sentences.
func (s State) Text() string {
	return [States]string{
		StateNone:             "The device has no pre-shared key.",
		StateUnchanged:        "No change of the key is recorded.",
		StateInUse:            "The new key is in use, and no older key is valid.",
		StateUnused:           "The older keys have been ended, and the device has not connected with its new key.",
		StateCutOff:           "No older key is valid, but the device may lack its new bootstrap key, and would then be unable to bootstrap.",
		StateReverted:         "The old bootstrap key was used again. The device has lost power too early or does not store its keys, or somebody else has the new ones.",
		StateReinstated:       "An earlier key was set again, or the server cannot rule that out because a seal key was lost. Change the key if it has leaked.",
		StateWaiting:          "A new key is waiting for the device's next bootstrap. A new bootstrap key is sent only after the server has asked the device to bootstrap.",
		StateDelivered:        "The new key was delivered or supplied, but the device has not used it yet.",
		StateNoBootstrap:      "The server cannot deliver a key, because the device has no usable bootstrap account or does not show where it is. Install the key yourself.",
		StateRefused:          "The device has refused to bootstrap, or has refused the new key.",
		StateGivenUp:          "The server has stopped asking the device to fetch its new key.",
		StateBootstrapRefused: "The device needs no older key for the LwM2M server, but has refused the new bootstrap key.",
		StateOldBootstrap:     "The device has its new bootstrap key. The old one stays valid until you retire it.",
	}[s]
}

// NeedsOlderKey reports whether ending the older keys may lock the device out of one of the servers.
func (r *Ring) NeedsOlderKey() bool {
	return len(r.Server.Older) > 0 || r.needsOlderBootstrapKey()
}

func (r *Ring) needsOlderBootstrapKey() bool {
	return len(r.Bootstrap.Older) > 0 && (r.Bootstrap.Progress.IsPending() || r.HasReverted)
}

// WithoutServerKey returns the ring by which to judge a device whose only pre-shared key is its bootstrap key. Such a device
// needs no new key for the LwM2M server, so that account has no older keys and follows the bootstrap account.
func (r *Ring) WithoutServerKey() Ring {
	judged := *r
	judged.KeepsBootstrapKey = false
	judged.IsFromEdit = false
	judged.Server = Account{Progress: r.Bootstrap.Progress}
	if r.Bootstrap.Progress.IsPending() || r.IsCutOff {
		judged.Server.Progress = InUse
	}
	return judged
}

// State returns the summary for a device that has a pre-shared key.
func (r *Ring) State() State {
	switch {
	case r.NeedsOlderKey():
		return r.stateOfDelivery()
	case len(r.Bootstrap.Older) > 0:
		return StateOldBootstrap
	case r.Server.IsReinstated || r.Bootstrap.IsReinstated:
		return StateReinstated
	case r.Server.Progress == Unchanged:
		return StateUnchanged
	case r.Server.Progress == InUse && r.IsCutOff:
		return StateCutOff
	case r.Server.Progress == InUse:
		return StateInUse
	}
	return StateUnused
}

func (r *Ring) stateOfDelivery() State {
	switch {
	case r.HasReverted:
		return StateReverted
	case !r.CanDeliver(), r.Delivery.LacksAccount:
		return StateNoBootstrap
	case r.Delivery.IsRefused && r.Server.Progress == InUse:
		return StateBootstrapRefused
	case r.Delivery.IsRefused:
		return StateRefused
	case r.Delivery.IsOver:
		return StateGivenUp
	case r.Server.Progress == Delivered:
		return StateDelivered
	}
	return StateWaiting
}
