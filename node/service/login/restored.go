package login

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/persistence/seal"
)

// This file adjusts second factors and login policies in restored or salvaged data, before any node has opened it.

func encodeRecord(record any) []byte {
	text, _ := json.Marshal(record) // both kinds of records can always be encoded
	return append([]byte(recordHeader), text...)
}

// WithoutRecoveryCodes takes a record of wire.ClassDefinition. If that is a second factor with recovery codes, it
// returns the record without the codes. Otherwise it returns nil.
func WithoutRecoveryCodes(key, value []byte) ([]byte, error) {
	tenant, _, _ := bytes.Cut(key, []byte{0})
	if !bytes.HasPrefix(key, factorKey(string(tenant), "")) {
		return nil, nil
	}
	var f Factor
	err := parseRecord(key, value, &f)
	if err != nil || len(f.Recovery) == 0 {
		return nil, err
	}
	f.Recovery = nil
	return encodeRecord(f), nil
}

// Damage is a salvaged system group that may have lost second factors or login policies.
type Damage struct {
	State  wire.Reader
	Sealer *seal.Ring
	Now    time.Time
	// Touches reports whether a part that is known to be lost overlaps the keys from first to last inclusive.
	Touches func(class wire.Class, first, last []byte) bool
}

// Mended says what Damage.Mend has changed.
type Mended struct {
	// LockedUsers have the form tenant/name. They cannot log in with a password until their second factor is reset.
	LockedUsers []string `json:"lockedUsers,omitempty"`
	// Policies names the tenants whose login policy was taken from the audit log, or else made to require a second factor.
	Policies []string `json:"policies,omitempty"`
}

// Mend adds to b the writes that keep every account at least as well protected as before the damage. The audit log
// tells what was protected. Where it cannot tell, a record in a lost part counts as having required a second factor.
func (d Damage) Mend(b *wire.Batch) (m Mended, err error) {
	users := map[string][]string{} // by tenant
	err = d.State.Scan(ids.System, wire.ClassUser, nil, nil, false, func(key, _ []byte) bool {
		tenant, name, _ := strings.Cut(string(key), "\x00")
		users[tenant] = append(users[tenant], name)
		return true
	})
	if err != nil {
		return m, err
	}
	for _, tenant := range slices.Sorted(maps.Keys(users)) {
		err = d.mendTenant(tenant, users[tenant], b, &m)
		if err != nil {
			return m, err
		}
	}
	return m, nil
}

func (d Damage) mendTenant(tenant string, users []string, b *wire.Batch, m *Mended) error {
	history, err := d.readHistory(tenant)
	if err != nil {
		return err
	}
	for _, user := range users {
		key := factorKey(tenant, user)
		var stored Factor
		err = d.read(key, &stored)
		if err != nil {
			return err
		}
		hadFactor, isAudited := history.factors[user]
		isInDoubt := d.Touches(wire.ClassDefinition, key, key) && !history.isCertain(isAudited)
		if !stored.IsEnrolled() && (hadFactor || isInDoubt) {
			unknownSecret := d.Sealer.Seal(nil, []byte(rand.Text()), nodeenv.SealPlace(wire.ClassDefinition, key))
			b.Put(wire.ClassDefinition, key, encodeRecord(Factor{Secret: unknownSecret, Enrolled: d.Now}))
			m.LockedUsers = append(m.LockedUsers, tenant+"/"+user)
		}
	}
	key := policyKey(tenant)
	var stored Policy
	err = d.read(key, &stored)
	if err != nil {
		return err
	}
	policy := stored
	if history.policy != nil && !history.lacksEnd {
		policy = *history.policy
	} else if d.Touches(wire.ClassDefinition, key, key) && !history.isCertain(false) {
		policy.RequireSecondFactor = true
	}
	if policy != stored {
		b.Put(wire.ClassDefinition, key, encodeRecord(policy))
		m.Policies = append(m.Policies, tenant)
	}
	return nil
}

func (d Damage) read(key []byte, record any) error {
	value, found, err := d.State.Get(ids.System, wire.ClassDefinition, key, nil)
	if !found {
		return err
	}
	return parseRecord(key, value, record)
}

// loginHistory is what a tenant's audit log says, after its last gap, about second factors and the login policy.
type loginHistory struct {
	factors  map[string]bool // whether a user has a factor
	policy   *Policy         // nil if no entry shows it
	hasGap   bool            // entries were pruned or lost before the ones that were read
	lacksEnd bool            // newer entries may have been lost
}

// isCertain reports whether the log shows the last state of a record, given whether an entry has mentioned the record.
func (h *loginHistory) isCertain(isMentioned bool) bool {
	return !h.lacksEnd && (isMentioned || !h.hasGap)
}

func (d Damage) readHistory(tenant string) (h loginHistory, err error) {
	h.factors = map[string]bool{}
	prefix := access.AuditOf(tenant)
	newest := prefix
	var number uint64
	err = d.State.Scan(ids.System, wire.ClassAudit, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		_, id, _ := access.AuditOfKey(key)
		e, _ := access.ParseEntry(tenant, id, value) // an unreadable entry counts as a gap
		if e.Number != number+1 {
			h = loginHistory{factors: map[string]bool{}, hasGap: true}
		}
		number = e.Number
		newest = append(bytes.Clone(key), 0)
		h.note(&e)
		return true
	})
	h.lacksEnd = d.Touches(wire.ClassAudit, newest, wire.PrefixEnd(prefix))
	return h, err
}

func (h *loginHistory) note(e *access.Entry) {
	user := strings.TrimPrefix(e.What, "user/")
	switch e.Activity {
	case "user.secondFactorEnrolled":
		h.factors[user] = true
	case "user.created", "user.removed", "user.secondFactorRemoved":
		h.factors[user] = false
	case "loginPolicy.changed":
		h.policy = &Policy{RequireSecondFactor: true}
		_ = json.Unmarshal(e.After, h.policy) // if it is unreadable, the requirement stays
	}
}
