// Package rotation decides when a node changes over to a new seal key, and when it lets go of the
// old one (docs/decisions/keys-at-rest.md). It has no clock and no I/O: node/app asks the members
// and carries out the steps.
//
// Each step waits until all members have taken the one before:
//
//	the key is first in the file → Require → Switch → Reseal → Release
//
// So no node seals with a key that another can start without, and no node can start without a key
// that a secret lies under.
package rotation

import "slices"

// Keys are the seal keys of one node, by their fingerprints (docs/formats/calls.md).
type Keys struct {
	Given    []string `json:"given,omitempty"`    // all of its file; nil: an earlier release does not tell
	First    string   `json:"first"`              // of its file
	Required []string `json:"required"`           // it does not start without these, and seals with the first
	Resealed bool     `json:"resealed,omitempty"` // it has found no secret under another key than First
}

// OfEarlierRelease stands for a node that tells only the key that it seals with. Such a node
// takes no part in the steps, so nobody waits for more than its first key.
func OfEarlierRelease(key string) Keys { return Keys{First: key, Required: []string{key}} }

// Sealing is the key that the node seals with.
func (k Keys) Sealing() string { return k.Required[0] }

// IsSettled reports that the node requires no key but its first.
func (k Keys) IsSettled() bool { return slices.Equal(k.Required, []string{k.First}) }

// Step is what a node does next.
type Step int

// The steps, in their order.
const (
	Wait    Step = iota // for other members, or for a new key
	Require             // store that the node does not start without its first key
	Switch              // seal with that key
	Reseal              // seal again what lies under other keys
	Release             // require that key alone
)

// Next returns the step for a node, given the keys of all other members.
func Next(own Keys, others []Keys) Step {
	if own.IsSettled() {
		return Wait
	}
	key := own.First
	// Each stage is what a node has reached once it has taken the step.
	stages := []func(Keys) bool{
		Wait:    func(k Keys) bool { return k.First == key },
		Require: func(k Keys) bool { return slices.Contains(k.Required, key) },
		Switch:  func(k Keys) bool { return k.Sealing() == key },
		Reseal:  func(k Keys) bool { return k.Resealed || k.IsSettled() },
	}
	for step, reached := range stages {
		if !reached(own) {
			return Step(step)
		}
		if slices.ContainsFunc(others, func(k Keys) bool { return !reached(k) }) {
			return Wait
		}
	}
	return Release
}

// After returns the keys of a node that has taken a step.
func (k Keys) After(step Step) Keys {
	older := slices.DeleteFunc(slices.Clone(k.Required), func(key string) bool { return key == k.First })
	switch step {
	case Require:
		k.Required = append(older, k.First)
	case Switch:
		k.Required = slices.Insert(older, 0, k.First)
	case Reseal:
		k.Resealed = true
	case Release:
		k.Required = []string{k.First}
	}
	return k
}
