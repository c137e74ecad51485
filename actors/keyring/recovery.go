package keyring

import (
	"slices"
	"time"
)

// Verdict says whether a key from a backup may become valid again.
type Verdict uint8

// The values of Verdict.
const (
	KeyCurrent    Verdict = iota // the device still had the key when it was deleted
	KeyUnverified                // the key may have been replaced after the backup
	KeyEnded                     // the key was replaced
)

// Deletions are the records that all tenants have of one endpoint name. Those of other tenants matter, because the device
// may have moved after the backup. The record of the tenant that recovers the device, if it has one, comes first.
type Deletions []Deletion

// Judgement is the result of [Deletions.Judge].
type Judgement struct {
	Server, Bootstrap Verdict // KeyCurrent for an account without a pre-shared key
	Others            Verdict // of the keys for which Deletion.Others stands, and of the security mode of a key pair

	WasKeyUnused bool // the device's present key for the LwM2M server was still waiting for its first use at the deletion
	WasClosable  bool // a record shows that the plain bootstrap was not always open
	WasSuspended bool
	WasReplaced  bool
	WasSecured   bool // an account that has no pre-shared key in the backup was protected better at the deletion
}

// HasUnverified reports whether any key needs a confirmation.
func (j Judgement) HasUnverified() bool {
	return slices.Contains([]Verdict{j.Server, j.Bootstrap, j.Others}, KeyUnverified)
}

// SavedKeys describes the keys that a device has in a backup.
type SavedKeys struct {
	Deletion // the record that a deletion at the time of the backup would have left

	HasServerKey, HasBootstrapKey, HasKeyPair bool
}

// Judge compares the keys in a backup with the keys that the device had when it was deleted.
func (all Deletions) Judge(saved *SavedKeys) (j Judgement) {
	var last Deletion
	for i, d := range all {
		if i == 0 || d.KeyChanged.After(last.KeyChanged) {
			last = d
		}
	}
	hasChanged := last.KeyChanged.After(saved.KeyChanged)
	serverDiffers := saved.Server != last.Server
	bootstrapDiffers := saved.Bootstrap != last.Bootstrap
	if saved.HasServerKey {
		j.Server = all.verdict(serverDiffers || hasChanged, func(d Deletion) bool { return d.HasEndedServerKey(saved.Server, false) })
	}
	if saved.HasBootstrapKey {
		j.Bootstrap = all.verdict(bootstrapDiffers, func(d Deletion) bool { return d.HasEndedBootstrapKey(saved.Bootstrap, false) })
	}
	if saved.Others != 0 && saved.Others != last.Others || saved.HasKeyPair && hasChanged {
		j.Others = KeyUnverified
	}
	j.WasSuspended = last.WasSuspended || len(all) > 0 && all[0].WasSuspended
	j.WasReplaced = last.WasReplaced || len(all) > 0 && all[0].WasReplaced
	j.WasKeyUnused = last.WasKeyUnused && saved.HasServerKey && j.Server == KeyCurrent && j.Others == KeyCurrent
	j.WasClosable = len(all) > 0 && !last.WasAlwaysOpen
	isServerOpen := !saved.HasServerKey && !saved.HasKeyPair
	j.WasSecured = isServerOpen && hasChanged || !saved.HasBootstrapKey && bootstrapDiffers && last.Bootstrap != 0
	return j
}

func (all Deletions) verdict(isDoubtful bool, hasEnded func(Deletion) bool) Verdict {
	switch {
	case slices.ContainsFunc(all, hasEnded):
		return KeyEnded
	case isDoubtful:
		return KeyUnverified
	}
	return KeyCurrent
}

// Recovered adapts the gate of a device that returns from a backup. If isClosed is true, the gate closes in any case.
func (g *PlainGate) Recovered(now time.Time, j *Judgement, isClosed bool) {
	g.OpensAtTrigger = false
	if isClosed || j.WasClosable && g.IsAlwaysOpen {
		g.Permit(now, PlainNone)
	}
	if isClosed {
		g.ImportUsed()
	}
	wasInDoubt := g.IsInDoubt
	g.Restored(now, PlainUsage{})
	if j.WasKeyUnused {
		g.IsInDoubt = wasInDoubt
	}
}
