package pki

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/system"
)

// ReadmitEffect is the code of the effect that removing or adding a trusted CA lets devices in that are locked out.
const ReadmitEffect = "readmit-devices"

// confirmRemoval asks for consent if devices are locked out only for as long as a certificate is among the trusted ones.
func (t *tenantTrust) confirmRemoval(consent api.Consent, removed *authority, edits []system.Edit, now time.Time) error {
	after, err := t.after(edits, t.revoked)
	if err != nil {
		return err
	}
	var freed, unknown []*authority
	for _, a := range after.authorities {
		if a.valid.lastsBeyond(now) && !t.valid[a.id()].lastsBeyond(now) {
			freed = append(freed, a)
		}
	}
	if removed.revoked && !slices.ContainsFunc(after.allRevokedCAs(), removed.isSameCA) { // the CA is forgotten
		unknown = t.possiblyBelow(t.unlinked(), []*x509.Certificate{removed.cert})
	}
	admits := func(parent *authority) bool { return after.valid[parent.id()].lastsBeyond(now) }
	isUnblocked := t.disabled.matches(removed.link) && after.find(removed.identity, func(*authority) bool { return true }) == nil
	if isUnblocked && !removed.revoked && now.Before(removed.cert.NotAfter) && slices.ContainsFunc(removed.parents, admits) {
		freed = append(freed, removed) // its devices would be accepted through its issuer
	}
	var sentences []string
	if len(freed) > 0 {
		sentences = append(sentences, fmt.Sprintf("The devices of %s are locked out, and could connect again once %.100q is removed.",
			namesOf(freed), removed.Name))
	}
	if len(unknown) > 0 {
		sentences = append(sentences, fmt.Sprintf("The revoked CA %.100q may be above %s. If so, removing it lets the devices below connect again.",
			removed.Name, namesOf(unknown)))
	}
	if len(sentences) == 0 {
		return nil
	}
	return consent.Require(platform.Effect{
		Code: ReadmitEffect, Counts: map[string]int64{"authorities": int64(len(freed) + len(unknown))},
		Message: strings.Join(sentences, " ") + " To keep the devices out, first revoke each CA whose devices are concerned.",
	})
}

// lastsBeyond reports whether any of the periods ends after now.
func (list periods) lastsBeyond(now time.Time) bool {
	return len(list) > 0 && list[len(list)-1].until.After(now)
}

func namesOf(authorities []*authority) string {
	var names []string
	for _, a := range authorities {
		names = append(names, fmt.Sprintf("%.100q", a.Name))
	}
	return strings.Join(names, ", ")
}
