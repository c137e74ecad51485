package search

import "strings"

// IsOlderVersion reports whether a firmware version is evidently older than another one. That requires both to have the
// same text before their first number, as 1.9 and v2.0, or meter-1.9 and meter-2.0 do. A suffix, as in 2.0-rc1 or
// 2.0+build7, and a text that merely begins with digits, such as a commit hash, decide nothing.
func IsOlderVersion(version, other string) bool {
	name, numbers := cutName(version)
	otherName, otherNumbers := cutName(other)
	if !strings.EqualFold(name, otherName) || !plainlyOrdered(numbers, otherNumbers) || !plainlyOrdered(otherNumbers, numbers) {
		return false
	}
	return compareVersions(numbers, otherNumbers) < 0
}

// cutName splits a version before its first digit.
func cutName(version string) (name, rest string) {
	version = plain(strings.TrimSpace(version))
	i := strings.IndexAny(version, "0123456789")
	if i < 0 {
		return version, ""
	}
	return version[:i], version[i:]
}
