package pki

import (
	"context"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

const (
	maxRevocations = 100_000 // per tenant
	maxSerials     = 5000    // per request that lists serial numbers, as in Cumulocity IoT
	chunkSize      = 1000
	maxConflicts   = 5  // retries after conflicts with concurrent revocation requests
	maxIssuerName  = 80 // bytes of an issuer's name that are stored for display

	longSerialDigits = 12
)

// chunk is a stored record with up to chunkSize of a tenant's revocations. Revocations are never
// removed, and new ones are appended to the last chunk.
type chunk struct {
	Entries []entry `json:"entries"`
}

type entry struct {
	Serial     string `json:"serial"`           // lower-case hex without leading zeros
	Date       int64  `json:"date"`             // Unix milliseconds
	Issuer     []byte `json:"issuer,omitempty"` // the hashes of the issuer's name and key
	IssuerName string `json:"issuerName,omitempty"`
}

var revocationKind = system.NewKind("certificateRevocation", access.TenantAdmin, maxRevocations/chunkSize, func(c *chunk) error {
	for _, e := range c.Entries {
		if _, err := parseSerial(e.Serial); err != nil {
			return err
		}
	}
	return nil
}).Showing(func(c *chunk) any {
	var newest []string
	for _, e := range c.Entries[max(0, len(c.Entries)-10):] {
		newest = append(newest, e.Serial)
	}
	return map[string]any{"entries": len(c.Entries), "newestSerials": newest}
}).KeptByRestore()

var serialPattern = regexp.MustCompile(`^([0-9a-f]{1,64}|[0-9a-f]{1,2}(:[0-9a-f]{2}){1,31})$`)

// parseSerial parses a certificate serial number in hex. It accepts colons between bytes, the prefix
// "0x", OpenSSL's prefix "serial=" and a minus sign. It rejects inner spaces, because they may separate
// two serial numbers.
func parseSerial(text string) (*big.Int, error) {
	digits, negative := strings.CutPrefix(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "serial="), "-")
	digits = strings.TrimPrefix(digits, "0x")
	if !serialPattern.MatchString(digits) {
		return nil, fmt.Errorf("%.80q is not a valid serial number: it must consist of 1 to 64 hex digits without spaces", text)
	}
	digits = plainHex(digits)
	serial, _ := new(big.Int).SetString(digits, 16)
	if negative {
		serial.Neg(serial)
	}
	return serial, nil
}

// maybeDecimal matches a serial number that could be decimal or hex, with a different value in each
// base. It excludes leading zeros, because no tool prints a decimal number with them.
var maybeDecimal = regexp.MustCompile(`^-?[1-9][0-9]+$`)

// CheckAmbiguous returns an error if a list of serial numbers to revoke contains a short number that could be
// either decimal or hex. The list may be typed or come from a file, and passes if its header line declares
// hex.
//
// The API would read such a number as hex, which the user may not have meant. Revoking both values is not
// safe either: some CAs number their certificates from 1, so the other value may belong to another device.
func CheckAmbiguous(file []byte) error {
	list, saysHex, _ := parseSerialFile(file) // the API route validates files that cannot be parsed here
	for _, r := range list {
		if !saysHex && len(r.Serial) < longSerialDigits && maybeDecimal.MatchString(r.Serial) {
			asHex, _ := new(big.Int).SetString(r.Serial, 16)
			asDecimal, _ := new(big.Int).SetString(r.Serial, 10)
			return fmt.Errorf(`the serial number %s is ambiguous: write %#x if it is hexadecimal, or %#x if it is decimal. `+
				`If all numbers in a list are hexadecimal, begin the list with the line "serial in hex"`,
				r.Serial, unsigned(asHex), unsigned(asDecimal))
		}
	}
	return nil
}

// decimalEntries returns extra revocation entries for long serial numbers that are read as hex but may have
// been meant as decimal. Each entry revokes the decimal value. Revoking both values is safe, because no other
// certificate will have such a long number by chance.
func decimalEntries(list []Revocation) (entries []entry) {
	for _, r := range list {
		if len(r.Serial) >= longSerialDigits && maybeDecimal.MatchString(r.Serial) {
			serial, _ := new(big.Int).SetString(r.Serial, 10)
			entries = append(entries, newEntry(serial, r.Date.Time))
		}
	}
	return entries
}

// newEntry returns a revocation entry that applies to a serial number from any issuer. A zero or future
// date is replaced by the current time.
func newEntry(serial *big.Int, date time.Time) entry {
	if now := time.Now(); date.IsZero() || date.After(now) {
		date = now
	}
	return entry{Serial: unsigned(serial).Text(16), Date: date.UnixMilli()}
}

// restrictedToIssuer returns a copy of the revocation entry that is restricted to one issuer, the one named in the
// certificate identifier l. The argument issuer is that issuer's name, which is stored for display.
func (e entry) restrictedToIssuer(l certificateID, issuer pkix.Name) entry {
	name := issuer.String()
	e.Issuer = slices.Concat(l.issuer[:], l.issuerKey[:])
	e.IssuerName = strings.ToValidUTF8(name[:min(len(name), maxIssuerName)], "")
	return e
}

func (e *entry) link() (l certificateID) {
	if serial, ok := new(big.Int).SetString(e.Serial, 16); ok { // the serial number was validated when it was stored
		l.serial = hashSerial(serial)
	}
	n := copy(l.issuer[:], e.Issuer)
	copy(l.issuerKey[:], e.Issuer[n:])
	return l
}

func revokedLinks(chunks map[string]system.Defined[chunk]) certificateIDSet {
	links := certificateIDSet{}
	for _, c := range chunks {
		for i := range c.Record.Entries {
			links.add(c.Record.Entries[i].link())
		}
	}
	return links
}

func chunkName(i int) string { return fmt.Sprintf("%03d", i) }

// Revocations returns a tenant's revocations in the order in which they were added.
func (s *Service) Revocations(tenant string) (list []Revocation, err error) {
	current, err := s.current()
	chunks := current.tenant(tenant).chunks
	for _, name := range slices.Sorted(maps.Keys(chunks)) {
		for _, e := range chunks[name].Record.Entries {
			list = append(list, Revocation{e.Serial, timestamp(time.UnixMilli(e.Date)), e.IssuerName})
		}
	}
	return list, err
}

// Revoke permanently revokes the listed serial numbers for all CAs of the caller's tenant.
func (s *Service) Revoke(ctx context.Context, by *access.Principal, list []Revocation, consent ...string) error {
	entries, err := entriesOfSerials(list)
	if err == nil {
		_, err = s.revoke(ctx, by, revocationRequest{entries: entries}, consent)
	}
	return err
}

// entriesOfSerials validates a request's list of serial numbers, and converts it to revocation entries
// that apply to every issuer.
func entriesOfSerials(list []Revocation) ([]entry, error) {
	if len(list) == 0 || len(list) > maxSerials {
		return nil, unprocessable("A request must revoke 1 to %d serial numbers, but this request has %d.", maxSerials, len(list))
	}
	entries := make([]entry, len(list))
	for i, r := range list {
		serial, err := parseSerial(r.Serial)
		if err != nil {
			return nil, unprocessable("Entry %d: %v.", i+1, err)
		}
		if r.Issuer != "" {
			return nil, unprocessable("Entry %d: the field issuer must not be specified. To revoke a certificate of one specific CA, "+
				"upload the certificate or that CA's revocation list as a file.", i+1)
		}
		entries[i] = newEntry(serial, r.Date.Time)
	}
	return entries, nil
}

// addRevocations stores those revocation entries that the tenant does not have yet, one chunk at a
// time, and counts the new and the existing entries. After an error, some entries may have been stored,
// and the request can safely be repeated.
func (s *Service) addRevocations(ctx context.Context, by *access.Principal, entries []entry) (count RevocationCount, err error) {
	seen := map[certificateID]bool{}
	entries = slices.DeleteFunc(entries, func(e entry) (repeated bool) {
		l := e.link()
		repeated = seen[l]
		seen[l] = true
		return repeated
	})
	for conflicts := 0; ; {
		current, err := s.current()
		if err != nil {
			return count, err
		}
		t := current.tenant(by.Tenant)
		had := 0
		entries = slices.DeleteFunc(entries, func(e entry) bool { return t.revoked.has(e.link()) })
		if len(entries) == 0 {
			count.Already = len(seen) - count.Newly
			return count, nil
		}
		for _, c := range t.chunks {
			had += len(c.Record.Entries)
		}
		if had+len(entries) > maxRevocations {
			return count, api.Refuse(api.ErrLimit, "The tenant has %d revocations, and adding %d more would exceed the limit of %d.", had, len(entries), maxRevocations)
		}
		edit, stored := t.fillLastChunk(entries)
		switch err := s.define(ctx, by, edit); {
		case err == nil:
			entries = entries[stored:]
			count.Newly += stored
		case errors.Is(err, api.ErrConflict) && conflicts < maxConflicts:
			conflicts++
			time.Sleep(time.Duration(conflicts) * 20 * time.Millisecond) // wait for the conflicting change to reach this node
		default:
			return count, err
		}
	}
}

// fillLastChunk returns an edit that stores as many of the revocation entries as fit in one record (chunk),
// and the number of entries that fit. It appends to the tenant's last chunk, or starts a new chunk if the
// last is full.
func (t *tenantTrust) fillLastChunk(entries []entry) (system.Edit, int) {
	if last, found := t.chunks[chunkName(len(t.chunks)-1)]; found && len(last.Record.Entries) < chunkSize {
		n := min(len(entries), chunkSize-len(last.Record.Entries))
		return revocationKind.Storing(last.Name, chunk{slices.Concat(last.Record.Entries, entries[:n])}, last.Revision), n
	}
	n := min(len(entries), chunkSize)
	return revocationKind.Creating(chunkName(len(t.chunks)), chunk{entries[:n]}), n
}
