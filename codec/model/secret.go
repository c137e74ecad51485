package model

import (
	"strings"

	"dormouse/codec/lwm2m"
)

// secretWords are those in the names of resources that hold secrets.
var secretWords = []string{"secret", "password", "passphrase", "key phrase", "shared key", "private key", "group key", "binding key", "wep key", "credential"}

// Secret reports that the resource holds a secret, going by its name and its type.
func (r *Resource) Secret() bool {
	switch r.Type {
	case lwm2m.KindString, lwm2m.KindOpaque, lwm2m.KindNone:
	default:
		return false
	}
	name := strings.ToLower(r.Name)
	for _, word := range secretWords {
		if strings.Contains(name, word) {
			return true
		}
	}
	return false
}
