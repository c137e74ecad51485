package keyring

// Consent lists the harmful effects that an operator has accepted for a change of a device's keys. The JSON names are
// those of the calls between nodes (docs/formats/calls.md).
type Consent struct {
	Reinstate        bool `json:"reinstate,omitempty"`        // a key that has been replaced may return
	KeepBootstrapKey bool `json:"keepBootstrapKey,omitempty"` // the replaced key may stay valid as the bootstrap key
}
