package mail

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// MaxRecipients is the maximum number of email recipients of one subscription.
const MaxRecipients = 20

// domainPattern is the regular expression for the domain of an email address.
//
// This package accepts only a small subset of the addresses that RFC 5321 allows. An address cannot
// have quotes, comments or a display name, nor the characters % and !, which make some servers relay to
// another domain. It must be ASCII, so that a look-alike letter cannot imitate an allowed domain.
const domainPattern = `(?:[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?\.)*[A-Za-z](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?`

var (
	addressSyntax = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_+='-]*(?:\.[A-Za-z0-9_+='-]+)*@` + domainPattern + `$`)
	domainSyntax  = regexp.MustCompile(`^(?:\*\.)?` + domainPattern + `$`)
)

func isAddress(text string) bool {
	return len(text) <= 254 && strings.IndexByte(text, '@') <= 64 && addressSyntax.MatchString(text)
}

// CheckAddresses validates the recipients of an email. There must be 1 to MaxRecipients distinct addresses,
// each in plain form, such as ops@example.com.
func CheckAddresses(to []string) error {
	if len(to) == 0 || len(to) > MaxRecipients {
		return fmt.Errorf("must have 1 to %d email addresses", MaxRecipients)
	}
	for i, address := range to {
		if !isAddress(address) {
			return fmt.Errorf("%+.80q is not a plain email address; use the form ops@example.com", address)
		}
		if slices.ContainsFunc(to[:i], func(other string) bool { return strings.EqualFold(other, address) }) {
			return fmt.Errorf("%s is listed twice", address)
		}
	}
	return nil
}

// Domains lists the domains to which email may be sent. "example.com" allows only that domain, and
// "*.example.com" allows all of its subdomains.
type Domains []string

// ParseDomains parses a comma-separated list of allowed email domains.
func ParseDomains(list string) (d Domains, err error) {
	for domain := range strings.SplitSeq(list, ",") {
		domain = strings.TrimSpace(domain)
		if !domainSyntax.MatchString(domain) {
			return nil, fmt.Errorf("%+.80q is not a valid domain; use a form such as example.com or *.example.com", domain)
		}
		d = append(d, strings.ToLower(domain))
	}
	return d, nil
}

// check returns an error if an email address is not in plain form or does not belong to one of the
// allowed domains.
func (d Domains) check(address string) error {
	if !isAddress(address) {
		return errors.New("an email address is not in the plain form name@example.com")
	}
	_, domain, _ := strings.Cut(strings.ToLower(address), "@")
	for _, allowed := range d {
		if suffix, below := strings.CutPrefix(allowed, "*"); domain == allowed || below && strings.HasSuffix(domain, suffix) {
			return nil
		}
	}
	return fmt.Errorf("%s is not in a domain that --mail-domains allows", address)
}
