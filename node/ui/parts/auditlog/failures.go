package auditlog

import (
	"encoding/json"
	"strconv"
	"strings"

	"dormouse/node/ui/web/words"
)

// failureCounts lists the counts in an entry about failed logins, each with what it counts.
var failureCounts = []struct{ field, noun, suffix string }{
	{"wrongPasswords", "wrong password", ""},
	{"wrongCodes", "wrong code", ""},
	{"wrongTokens", "wrong token", ""},
	{"missingCodes", "missing code", ""},
	{"rejectedSignOns", "rejected single sign-on", ""},
	{"attemptsWhileDisabled", "attempt", " while the account was disabled"},
	{"locks", "lockout", ""},
	{"networkLocks", "lockout", " of a network"},
	{"attemptsWhileLocked", "attempt", " while locked out"},
}

func (r *Record) describeFailures() string {
	var list []string
	for _, c := range failureCounts {
		n, _ := strconv.ParseInt(r.Value(c.field), 10, 64) // a count of zero is left out
		if n > 0 {
			list = append(list, words.Count(n, c.noun)+c.suffix)
		}
	}
	return strings.Join(list, ", ")
}

// failureSources lists the addresses from which logins have failed.
func (r *Record) failureSources() string {
	var addresses []string
	for _, c := range r.Changes {
		if c.Attribute == "sources" {
			_ = json.Unmarshal(c.After, &addresses) // the server writes a list of strings
		}
	}
	return strings.Join(addresses, ", ")
}
