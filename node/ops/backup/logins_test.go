package backup

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

var (
	annsFactor  = []byte("acme\x00second factor\x00ann")
	acmesPolicy = []byte("acme\x00login policy\x00all")
)

func TestARestoreEndsTheLoginsThatMayHaveBeenEndedSinceTheBackup(t *testing.T) {
	p := newPair(t)
	token := access.Token{ID: 1, Tenant: "acme", User: "ann", Expires: time.Now().Add(time.Hour)}
	session := access.Token{ID: 2, Tenant: "acme", User: "ann", Expires: token.Expires, Session: true}
	for _, one := range []*access.Token{&token, &session} {
		p.put(ids.System, wire.ClassToken, access.TokenKey(one.ID), one.Append(nil))
		p.put(ids.System, wire.ClassToken, access.TokenIndexKey(one), nil)
	}
	p.put(ids.System, wire.ClassDefinition, annsFactor, []byte("\x01\x00"+`{"secret":"AQ==","enrolled":"2026-01-01T00:00:00Z","recovery":["ab"]}`))

	for keepsTokens, ended := range map[bool]int{false: 1, true: 0} {
		get, counts := p.restored(t, RestoreOptions{KeepTokens: keepsTokens})
		hasToken := get(ids.System, wire.ClassToken, access.TokenKey(token.ID)) != nil
		hasSession := get(ids.System, wire.ClassToken, access.TokenKey(session.ID)) != nil
		if hasToken != keepsTokens || hasSession || counts.TokensEnded != ended {
			t.Errorf("keeping tokens %t: the token exists: %t, the session exists: %t, %+v", keepsTokens, hasToken, hasSession, counts)
		}
		factor := get(ids.System, wire.ClassDefinition, annsFactor)
		if bytes.Contains(factor, []byte("recovery")) || !bytes.Contains(factor, []byte("enrolled")) {
			t.Errorf("the second factor is %q", factor)
		}
	}
}

func TestASalvageLetsNoPasswordAloneOpenAProtectedAccount(t *testing.T) {
	lostRange := func(class wire.Class, from, to string) store.Loss {
		return store.Loss{Ranges: []store.KeyRange{{Shard: ids.System, Class: class, From: []byte(from), To: []byte(to)}}}
	}
	definitions := lostRange(wire.ClassDefinition, "acme\x00d", "acme\x00s")
	protection := []access.Entry{
		{Activity: "user.secondFactorEnrolled", What: "user/ann"},
		{Activity: "loginPolicy.changed", After: []byte(`{"requireSecondFactor":true}`)},
	}
	for name, c := range map[string]struct {
		losses         []store.Loss
		audit          []access.Entry
		pruned         uint64
		locked         []string
		requiresFactor bool
	}{
		"the log shows the protection": {[]store.Loss{definitions}, protection, 0, []string{"acme/ann"}, true},
		"the log shows none":           {[]store.Loss{definitions}, []access.Entry{{Activity: "tenant.created"}}, 0, nil, false},
		"the log was pruned":           {[]store.Loss{definitions}, []access.Entry{{Activity: "user.created", What: "user/bob"}}, 9, []string{"acme/ann"}, true},
		"the log is lost too":          {[]store.Loss{definitions, lostRange(wire.ClassAudit, "", "")}, nil, 0, []string{"acme/ann", "acme/bob"}, true},
		"other records are lost":       {[]store.Loss{lostRange(wire.ClassDefinition, "b", "c")}, []access.Entry{{}}, 9, nil, false},
		"unknown records are lost":     {[]store.Loss{{}}, protection, 9, []string{"acme/ann"}, true},
	} {
		p := newPair(t)
		p.put(ids.System, wire.ClassUser, access.UserKey("acme", "ann"), nil)
		p.put(ids.System, wire.ClassUser, access.UserKey("acme", "bob"), nil)
		for i, e := range c.audit {
			e.Number = c.pruned + uint64(i) + 1
			p.put(ids.System, wire.ClassAudit, access.AuditKey("acme", access.AuditID(e.Number)), e.Append(nil))
		}
		s := &salvage{restore: newRestore(&archive.Backup{Manifest: &archive.Manifest{Level: 7}}, RestoreOptions{Ring: testRing, Now: time.Now()})}
		s.store = p.store
		check(s.mendLogins(c.losses))

		factor, _, err := p.store.Get(ids.System, wire.ClassDefinition, annsFactor, nil)
		check(err)
		if !slices.Equal(s.result.Logins.LockedUsers, c.locked) || bytes.Contains(factor, []byte("enrolled")) != (c.locked != nil) {
			t.Errorf("%s: %+v, and ann's factor is %q", name, s.result.Logins, factor)
		}
		policy, _, err := p.store.Get(ids.System, wire.ClassDefinition, acmesPolicy, nil)
		check(err)
		if bytes.Contains(policy, []byte(`"requireSecondFactor":true`)) != c.requiresFactor {
			t.Errorf("%s: the policy is %q", name, policy)
		}
	}
}
