// Package sealkeys manages a node's seal keys, which encrypt its stored secrets (docs/decisions/keys-at-rest.md).
// A [Keeper] loads the keys, protects their file and rotates them. The pure function [Next] decides when a node
// switches to a new key, and when it stops needing the old one.
//
// A node takes each step only after all members have taken the previous step:
//
//	the key is first in the file → Require → Switch → Reseal → Release
//
// As a result, no node encrypts with a key that another node can start without, and no node can start
// without a key that is needed to decrypt a secret.
package sealkeys

import (
	"slices"
)

// Keys describes the seal keys of one node and its progress in a key rotation. Keys are identified by
// their fingerprints (docs/formats/calls.md).
type Keys struct {
	Given    []string `json:"given,omitempty"`    // all keys in the node's key file
	First    string   `json:"first"`              // the first key in the node's key file
	Required []string `json:"required"`           // the keys needed to start; the node encrypts with the first
	Resealed bool     `json:"resealed,omitempty"` // the node found no secret encrypted with a key other than First
	Copied   []string `json:"copied,omitzero"`    // the keys that are known to exist outside the data directory; nil if unknown
}

// Sealing returns the fingerprint of the key with which the node currently encrypts secrets.
func (k Keys) Sealing() string { return k.Required[0] }

// IsSettled reports whether the node requires only the first key of its key file, which means that it
// has no rotation in progress.
func (k Keys) IsSettled() bool { return slices.Equal(k.Required, []string{k.First}) }

// Step is an action that a node takes during a key rotation.
type Step int

// These are the steps of a key rotation, in order.
const (
	Wait    Step = iota // wait for other members, or for a new key
	Require             // record that the node must not start without its first key
	Switch              // start encrypting with that key
	Reseal              // re-encrypt the secrets that use other keys
	Release             // stop requiring the other keys
)

// Next returns the key rotation step that a node should take next, given its own keys and those of all
// other members.
func Next(own Keys, others []Keys) Step {
	if own.IsSettled() {
		return Wait
	}
	key := own.First
	// stages[step] reports whether a node has completed that step.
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

// After returns the node's key state as it is after the given step has been taken.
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
