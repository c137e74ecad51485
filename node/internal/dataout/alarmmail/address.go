package alarmmail

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// MaxRecipients bounds the recipients of a subscription.
const MaxRecipients = 20

// An address is a small part of what RFC 5321 allows. It has no quotes, comments or display name,
// and neither % nor !, by which some servers relay to another domain. It is ASCII, so no other
// letter can pass for one of an allowed domain.
const domainPattern = `(?:[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?\.)*[A-Za-z](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?`

var (
	addressSyntax = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_+='-]*(?:\.[A-Za-z0-9_+='-]+)*@` + domainPattern + `$`)
	domainSyntax  = regexp.MustCompile(`^(?:\*\.)?` + domainPattern + `$`)
)

func isAddress(text string) bool {
	return len(text) <= 254 && strings.IndexByte(text, '@') <= 64 && addressSyntax.MatchString(text)
}

// CheckAddresses refuses a list of recipients that is empty, too long, or has anything but
// different plain addresses.
func CheckAddresses(to []string) error {
	if len(to) == 0 || len(to) > MaxRecipients {
		return fmt.Errorf("1 to %d addresses are needed", MaxRecipients)
	}
	for i, address := range to {
		if !isAddress(address) {
			return fmt.Errorf("%+.80q is no plain address such as ops@example.com", address)
		}
		if slices.ContainsFunc(to[:i], func(other string) bool { return strings.EqualFold(other, address) }) {
			return fmt.Errorf("%s is there twice", address)
		}
	}
	return nil
}

// Domains are those to which mail may go. "example.com" is that domain alone, and "*.example.com"
// is all below it.
type Domains []string

// ParseDomains reads a list with commas.
func ParseDomains(list string) (d Domains, err error) {
	for domain := range strings.SplitSeq(list, ",") {
		if domain = strings.TrimSpace(domain); !domainSyntax.MatchString(domain) {
			return nil, fmt.Errorf("%+.80q is no domain such as example.com or *.example.com", domain)
		}
		d = append(d, strings.ToLower(domain))
	}
	return d, nil
}

// check refuses an address that is not plain, or is in none of the domains.
func (d Domains) check(address string) error {
	if !isAddress(address) {
		return errors.New("an address is not plain")
	}
	_, domain, _ := strings.Cut(strings.ToLower(address), "@")
	for _, allowed := range d {
		if suffix, below := strings.CutPrefix(allowed, "*"); domain == allowed || below && strings.HasSuffix(domain, suffix) {
			return nil
		}
	}
	return fmt.Errorf("%s is not in a domain that --mail-domains allows", address)
}
