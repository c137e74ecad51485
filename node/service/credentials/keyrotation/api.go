// Package keyrotation defines the API for rotating and retiring the pre-shared keys of many devices, and the sequences
// of requests that the command line and the web interface share.
//
// A rotation has two steps. First each selected device gets new keys, which wait on the server. Then an ordinary campaign
// sends the command deliverkeys. Package keyring has the rules for one device, and docs/leaked-keys.md is the guide.
package keyrotation

import (
	"context"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// The paths of the API.
const (
	StatusPath = "/service/lwm2m-agent/keys/status"
	RotatePath = "/service/lwm2m-agent/keys/rotate"
	RetirePath = "/service/lwm2m-agent/keys/retire"
	PermitPath = "/service/lwm2m-agent/keys/plain-bootstrap"
)

// The codes with which a user confirms the effects of a request. Package keyring has a third one.
const (
	NoBackupCode = "no-backup"
	LockOutCode  = "lock-out"
)

// PageSize is the number of devices that one request changes.
const PageSize = 2000

// Selection names devices with exactly one of its fields.
type Selection struct {
	Filter   string `json:"filter,omitempty"`
	Endpoint string `json:"endpointId,omitempty"`
}

// Page is the part of a selection that follows a device.
type Page struct {
	Selection
	After ids.Object `json:"after,string,omitempty"`
}

// Rotation is the request for RotatePath.
type Rotation struct {
	Page
	BootstrapKey  *bool `json:"bootstrapKey,omitempty"` // nil means true
	WithoutBackup bool  `json:"withoutBackup,omitempty"`
}

// ChangesBootstrapKey reports whether the devices also get new bootstrap keys.
func (r Rotation) ChangesBootstrapKey() bool { return r.BootstrapKey == nil || *r.BootstrapKey }

// Permit is the request for PermitPath.
type Permit struct {
	Page
	Allow keyring.PlainPermission `json:"allow"`
}

// Retirement is the request for RetirePath.
type Retirement struct {
	Page
	AllowLockout bool `json:"allowLockout,omitempty"`
}

// Outcome is the response to a Rotation, a Retirement or a Permit.
type Outcome struct {
	Selection
	Changed  int64       `json:"changed"`
	Rejected []Rejection `json:"rejected,omitempty"`
	Next     ids.Object  `json:"next,string,omitempty"`
	// Confirmed lists the accepted effects, which the request for the next page must confirm as well.
	Confirmed []string `json:"confirmed,omitempty"`

	// The following fields are those of a rotation.
	BootstrapKeyStaysValid int64    `json:"bootstrapKeyStaysValid,omitempty"`
	PlainBootstrap         int64    `json:"plainBootstrap,omitempty"`
	AwaitingBackup         int64    `json:"awaitingBackup,omitempty"`
	Deliverable            []string `json:"deliverable,omitempty"`
}

// Rejection names a device whose keys were not changed.
type Rejection struct {
	Endpoint string `json:"endpointId"`
	Reason   string `json:"reason"`
}

// Add adds the counts and lists of another outcome.
func (o *Outcome) Add(other Outcome) {
	o.Changed += other.Changed
	o.BootstrapKeyStaysValid += other.BootstrapKeyStaysValid
	o.PlainBootstrap += other.PlainBootstrap
	o.AwaitingBackup += other.AwaitingBackup
	o.Rejected = append(o.Rejected, other.Rejected...)
	o.Deliverable = append(o.Deliverable, other.Deliverable...)
}

// Service serves the API for one tenant. A request that fails may be repeated.
type Service interface {
	KeyStatus(context.Context, Selection) (Status, error)
	RotateKeys(context.Context, Rotation) (Outcome, error)
	RetireKeys(context.Context, Retirement) (Outcome, error)
	PermitPlainBootstrap(context.Context, Permit) (Outcome, error)
}

// BootstrapRemark is said whenever a key has changed without the device's bootstrap key.
const BootstrapRemark = "The bootstrap key stays valid, and whoever has it can obtain the new key."

// BackupRemark says what a new bootstrap key waits for.
const BackupRemark = "The delivery waits until a successful backup contains the new keys, because the loss of a new bootstrap key " +
	"would lock the device out. Run dormouse backup."

// requestRemark says what a new bootstrap key waits for once it needs no backup.
const requestRemark = "The new bootstrap key waits until the server has asked the device to bootstrap. The server does so at the " +
	"device's turn and next contact, and a listening device is asked up to 15 seconds after the backup."

// Describe returns nil for a device whose keys have never changed.
func Describe(r keyring.Ring, awaitsBackup bool) *api.KeyRotation {
	if r.IsZero() {
		return nil
	}
	d := &api.KeyRotation{
		State: search.KeyStates[r.State()], Text: r.State().Text(), Key: r.Server.Progress.String(),
		OlderKeys: len(r.Server.Older) + len(r.Bootstrap.Older),
	}
	if awaitsBackup {
		d.AwaitsBackup = true
		d.Text = BackupRemark
	} else if r.State() == keyring.StateWaiting && r.Bootstrap.Progress == keyring.Waiting && !r.WritesBootstrapKey() {
		d.Text = requestRemark
	}
	if r.IsFromEdit {
		d.Text += " The key comes from an import or an edit."
	}
	if r.KeepsBootstrapKey {
		d.BootstrapKey = keyring.Unchanged.String()
		d.Text += " " + BootstrapRemark
	} else if r.Bootstrap.Progress != keyring.Unchanged {
		d.BootstrapKey = r.Bootstrap.Progress.String()
	}
	return d
}
