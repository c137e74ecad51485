package trust

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/system"
)

const (
	maxRevocations = 100_000 // of a tenant
	maxSerials     = 5000    // of a request that lists them, as on the platform
	chunkSize      = 1000
	maxConflicts   = 5  // with other requests that revoke at the same time
	maxIssuerName  = 80 // bytes that are kept of it, for people
)

// chunk is a stored part of a tenant's revocations. They are only ever added, to the last chunk.
type chunk struct {
	Entries []entry `json:"entries"`
}

type entry struct {
	Serial     string `json:"serial"` // lower-case hex without leading zeros
	Date       int64  `json:"date"`   // Unix milliseconds
	Issuer     []byte `json:"issuer,omitempty"`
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
})

var serialPattern = regexp.MustCompile(`^[0-9a-f]{1,64}$`)

// parseSerial reads hex digits, also with colons, or behind "0x" or OpenSSL's "serial=".
func parseSerial(text string) (*big.Int, error) {
	digits := strings.TrimPrefix(strings.TrimPrefix(plainHex(text), "serial="), "0x")
	if !serialPattern.MatchString(digits) {
		return nil, fmt.Errorf("%.80q is no serial number of 1 to 64 hex digits", text)
	}
	serial, _ := new(big.Int).SetString(digits, 16)
	return serial, nil
}

// newEntry revokes a serial under the issuer with a name in DER, or for nil under all.
func newEntry(serial *big.Int, date time.Time, rawIssuer []byte, issuerName string) entry {
	if now := time.Now(); date.IsZero() || date.After(now) {
		date = now
	}
	e := entry{Serial: new(big.Int).Abs(serial).Text(16), Date: date.UnixMilli()}
	if rawIssuer != nil {
		h := hashIssuer(rawIssuer)
		e.Issuer, e.IssuerName = h[:], strings.ToValidUTF8(issuerName[:min(len(issuerName), maxIssuerName)], "")
	}
	return e
}

func (e *entry) link() (l link) {
	if serial, ok := new(big.Int).SetString(e.Serial, 16); ok { // it was checked when it was stored
		l.serial = hashSerial(serial)
	}
	copy(l.issuer[:], e.Issuer)
	return l
}

func revokedLinks(chunks map[string]system.Defined[chunk]) map[link]bool {
	links := make(map[link]bool)
	for _, c := range chunks {
		for i := range c.Record.Entries {
			links[c.Record.Entries[i].link()] = true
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

// Revoke revokes serials under all CAs of the tenant, for good.
func (s *Service) Revoke(ctx context.Context, by *access.Principal, list []Revocation) error {
	if len(list) == 0 || len(list) > maxSerials {
		return unprocessable("A request revokes 1 to %d serial numbers, not %d.", maxSerials, len(list))
	}
	entries := make([]entry, len(list))
	for i, r := range list {
		serial, err := parseSerial(r.Serial)
		if err != nil {
			return unprocessable("Entry %d: %v.", i+1, err)
		}
		if r.Issuer != "" {
			return unprocessable("Entry %d: issuer cannot be given. To revoke under one CA, send the certificate or that CA's revocation list as a file.", i+1)
		}
		entries[i] = newEntry(serial, r.Date.Time, nil, "")
	}
	return s.addRevocations(ctx, by, entries)
}

// addRevocations stores the entries that are new, a chunk at a time. After an error some may be
// stored, and the request can be repeated.
func (s *Service) addRevocations(ctx context.Context, by *access.Principal, entries []entry) error {
	for conflicts := 0; ; {
		current, err := s.current()
		if err != nil {
			return err
		}
		t, seen := current.tenant(by.Tenant), map[link]bool{}
		entries = slices.DeleteFunc(entries, func(e entry) (known bool) {
			l := e.link()
			known, seen[l] = t.revoked[l] || seen[l], true
			return known
		})
		if len(entries) == 0 {
			return nil
		}
		if len(t.revoked)+len(entries) > maxRevocations {
			return backend.Refuse(backend.ErrLimit, "The tenant has %d revocations, and %d more would exceed %d.", len(t.revoked), len(entries), maxRevocations)
		}
		edit, stored := t.fillLastChunk(entries)
		switch err := s.define(ctx, by, edit); {
		case err == nil:
			entries = entries[stored:]
		case errors.Is(err, backend.ErrConflict) && conflicts < maxConflicts:
			conflicts++
			time.Sleep(time.Duration(conflicts) * 20 * time.Millisecond) // until the other change has reached this node
		default:
			return err
		}
	}
}

// fillLastChunk returns the edit that stores the first entries, and how many those are.
func (t *tenantTrust) fillLastChunk(entries []entry) (system.Edit, int) {
	if last, found := t.chunks[chunkName(len(t.chunks)-1)]; found && len(last.Record.Entries) < chunkSize {
		n := min(len(entries), chunkSize-len(last.Record.Entries))
		return revocationKind.Storing(last.Name, chunk{slices.Concat(last.Record.Entries, entries[:n])}, last.Revision), n
	}
	n := min(len(entries), chunkSize)
	return revocationKind.Creating(chunkName(len(t.chunks)), chunk{entries[:n]}), n
}
