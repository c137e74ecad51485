package campaignwork

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/codec/wire"
)

// A device follows only the newest firmware campaign and the newest profile campaign. A claim records which one that is,
// so that an older campaign that reaches the device later leaves it alone. Each component and package has its own claim.

// claimedKinds are the kinds of campaign that have claims.
var claimedKinds = []campaign.Kind{campaign.Firmware, campaign.Profile}

// softwareKind takes the place of a kind in the key of the claims on components and packages.
const softwareKind campaign.Kind = "software"

func (w Work) claimKey(k campaign.Kind) []byte { return append(wire.EndpointKey(w.host.ID()), k[0]) }

// ClaimForUpdate lets a command that belongs to no campaign take the device from older campaigns, if it is an update.
func (w Work) ClaimForUpdate(now time.Time, text string, fx *agenda.Effects) {
	if updates, _ := countUpdates(text); updates > 0 {
		w.claim(now, campaign.Firmware, subjectsOf(text), Claim{At: now.UnixMilli()}, fx)
	}
}

// ClaimForDesiredState takes the device from all profile campaigns that have started by now, because a user assigns it a
// desired state. A campaign that has begun to write still gets its outcome, but does not repeat its first write, and does
// not make its profile the desired state.
func (w Work) ClaimForDesiredState(now time.Time, fx *agenda.Effects) {
	taken := Taken
	taken.Reason = "After the campaign started, a user assigned a profile to the device as its desired state."
	for _, p := range w.Parts() {
		if p.Terms.Kind == campaign.Profile {
			p.EndWatch()
			w.dismiss(now, p, taken, fx)
		}
	}
	w.claim(now, campaign.Profile, nil, Claim{At: now.UnixMilli()}, fx)
}

// claim stores a claim, and takes the device from the older campaigns of the kind that share a subject with the claim.
func (w Work) claim(now time.Time, k campaign.Kind, s Subjects, c Claim,
	fx *agenda.Effects,
) {
	if s.HasFirmware() {
		w.run().rememberClaim(k, c)
		fx.Batch.Put(wire.ClassCampaigns, w.claimKey(k), c.Append(nil))
	}
	if s != nil {
		claims, err := w.softwareClaims()
		fx.Fail(err)
		w.run().softwareClaims = claims.With(s, c)
		fx.Batch.Put(wire.ClassCampaigns, w.claimKey(softwareKind), w.run().softwareClaims.Append(nil))
	}
	for _, p := range w.Parts() {
		if p.Terms.Kind != k || !p.Subjects.Overlap(s) {
			continue
		}
		isTaken := p.Supersede()
		if isTaken {
			w.dismiss(now, p, Taken, fx)
		}
	}
}

func (r *run) rememberClaim(k campaign.Kind, c Claim) {
	if r.claims == nil {
		r.claims = map[campaign.Kind]Claim{}
	}
	r.claims[k] = c
}

// newestClaim returns the newest claim on any of the subjects, or the zero Claim.
func (w Work) newestClaim(k campaign.Kind, s Subjects) (c Claim, err error) {
	if s.HasFirmware() { // this is also true for all other kinds of campaign, whose subjects are nil
		c, err = w.claimOfKind(k)
	}
	if s == nil || err != nil {
		return c, err
	}
	claims, err := w.softwareClaims()
	return claims.Newest(s, c), err
}

func (w Work) claimOfKind(k campaign.Kind) (Claim, error) {
	if c, isWritten := w.run().claims[k]; isWritten || !slices.Contains(claimedKinds, k) {
		return c, nil
	}
	record, found, err := w.host.ReadRecord(w.claimKey(k))
	if err != nil || !found {
		return Claim{}, err
	}
	return ParseClaim(record)
}

func (w Work) softwareClaims() (Claims, error) {
	if claims := w.run().softwareClaims; claims != nil {
		return claims, nil
	}
	record, found, err := w.host.ReadRecord(w.claimKey(softwareKind))
	if err != nil || !found {
		return nil, err
	}
	return ParseClaims(record)
}

func (w Work) deleteClaims(fx *agenda.Effects) {
	for _, k := range claimedKinds {
		w.run().rememberClaim(k, Claim{})
		fx.Batch.Delete(wire.ClassCampaigns, w.claimKey(k))
	}
	claims, err := w.softwareClaims()
	if len(claims) > 0 || err != nil {
		w.run().softwareClaims = Claims{}
		fx.Batch.Delete(wire.ClassCampaigns, w.claimKey(softwareKind))
	}
}
