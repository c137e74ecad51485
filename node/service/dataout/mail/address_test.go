package mail

import (
	"errors"
	"fmt"
	"net/mail"
	"strings"
	"testing"
)

func TestOnlyPlainAddressesInTheDomainsPass(t *testing.T) {
	domains, err := ParseDomains("Example.com, *.kit.org")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Domains: domains}
	for address, want := range map[string]bool{
		"ops@example.com": true, "O'Neil+a.b@EXAMPLE.COM": true, "a@b.kit.org": true, "a@c.b.kit.org": true,

		"a@sub.example.com": false, "a@kit.org": false, "a@badkit.org": false, "a@notexample.com": false,
		"a@example.com.evil.org": false, "a@example.com.": false, "a@.kit.org": false, "a@*.kit.org": false,
		"a@ex\u0430mple.com": false, "a@b.\u212Ait.org": false, "a@[127.0.0.1]": false,
		`"a@evil.org"@example.com`: false, "a@evil.org@example.com": false, "a%evil.org@example.com": false,
		"evil.org!a@example.com": false, "@evil.org:a@example.com": false, "a@evil.org(example.com)": false,
		"Ops <a@example.com>": false, "<a@example.com>": false, "a@example.com,b@example.com": false,
		"a@example.com\n": false, "a@example.com\r\nBcc: b@example.com": false, " a@example.com": false,
		"a..b@example.com": false, "-f@example.com": false, "@example.com": false, "example.com": false, "": false,
		strings.Repeat("a", 65) + "@example.com": false,
	} {
		if err := s.CheckRecipients([]string{address}); (err == nil) != want {
			t.Errorf("%q: %v", address, err)
		}
	}
	if err := (*Server)(nil).CheckRecipients([]string{"a@example.com"}); !errors.Is(err, ErrNoServer) {
		t.Errorf("without a server: %v", err)
	}
}

func TestListsOfRecipients(t *testing.T) {
	var many []string
	for i := range MaxRecipients + 1 {
		many = append(many, fmt.Sprintf("a%d@example.com", i))
	}
	if err := CheckAddresses(many[:MaxRecipients]); err != nil {
		t.Error(err)
	}
	for _, to := range [][]string{nil, many, {"a@example.com", "A@Example.com"}, {"a@example.com", "b"}} {
		if CheckAddresses(to) == nil {
			t.Errorf("%q passes", to)
		}
	}
}

// What we take for a plain address is the same address to another parser.
func FuzzAddress(f *testing.F) {
	f.Add("o'neil+a.b@example.com")
	f.Add(`"a@b"@example.com`)
	f.Fuzz(func(t *testing.T, text string) {
		if parsed, err := mail.ParseAddress(text); isAddress(text) && (err != nil || parsed.String() != "<"+text+">") {
			t.Errorf("%q is read as %v, %v", text, parsed, err)
		}
	})
}
