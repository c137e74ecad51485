package sealkeys

import "slices"

// CopyAdvice says what to do about a seal key that exists only in a data directory.
const CopyAdvice = "Copy seal.key from the data directory to a safe place, and run dormouse backup once with --seal-key-file and that copy."

// Uncopied returns the keys that a node requires, and of which neither it nor any other node knows a copy.
func Uncopied(own Keys, others []Keys) []string {
	copied := slices.Clone(own.Copied)
	for _, k := range others {
		copied = append(copied, k.Copied...)
	}
	return slices.DeleteFunc(slices.Clone(own.Required), func(key string) bool { return slices.Contains(copied, key) })
}
