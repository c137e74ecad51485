package credentials

import (
	"context"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// The paths of the API.
const (
	RotationStatusPath = "/service/lwm2m-agent/keys/status"
	RotatePath         = "/service/lwm2m-agent/keys/rotate"
	RetirePath         = "/service/lwm2m-agent/keys/retire"
	PermitPath         = "/service/lwm2m-agent/keys/plain-bootstrap"
)

// The codes with which a user confirms the effects of a request. Package keyring has a third one.
const (
	NoBackupCode = "no-backup"
	LockOutCode  = "lock-out"
)

// RotationPageSize is the number of devices that one request changes.
const RotationPageSize = 2000

// RotationSelection names devices with either a filter or an endpoint name.
type RotationSelection struct {
	Filter   string `json:"filter,omitempty"`
	Endpoint string `json:"endpointId,omitempty"`

	IncludeUnknown bool `json:"includeUnknown,omitempty"` // see platform.BulkSelection
}

// RotationPage is the part of a selection that follows a device.
type RotationPage struct {
	RotationSelection
	After ids.Object `json:"after,string,omitempty"`
}

// Rotation is the request for RotatePath.
type Rotation struct {
	RotationPage
	BootstrapKey  *bool `json:"bootstrapKey,omitempty"` // nil means true
	WithoutBackup bool  `json:"withoutBackup,omitempty"`
}

// ChangesBootstrapKey reports whether the devices also get new bootstrap keys.
func (r Rotation) ChangesBootstrapKey() bool { return r.BootstrapKey == nil || *r.BootstrapKey }

// Permit is the request for PermitPath.
type Permit struct {
	RotationPage
	Allow keyring.PlainPermission `json:"allow"`
}

// Retirement is the request for RetirePath.
type Retirement struct {
	RotationPage
	AllowLockout bool `json:"allowLockout,omitempty"`
}

// RotationOutcome is the response to a Rotation, a Retirement or a Permit.
type RotationOutcome struct {
	RotationSelection
	Changed  int64               `json:"changed"`
	Rejected []RotationRejection `json:"rejected,omitempty"`
	Next     ids.Object          `json:"next,string,omitempty"`
	// Confirmed lists the accepted effects, which the request for the next page must confirm as well.
	Confirmed []string `json:"confirmed,omitempty"`

	// Spared is the number of devices that the filter leaves out because an exclusion may cover them. The first page has it.
	Spared int64 `json:"spared,omitempty"`

	// The following fields are those of a rotation.
	BootstrapKeyStaysValid int64    `json:"bootstrapKeyStaysValid,omitempty"`
	PlainBootstrap         int64    `json:"plainBootstrap,omitempty"`
	AwaitingBackup         int64    `json:"awaitingBackup,omitempty"`
	OnlyBootstrapKey       int64    `json:"onlyBootstrapKey,omitempty"`
	KeysInServers          int64    `json:"keysInServers,omitempty"`
	Deliverable            []string `json:"deliverable,omitempty"`
}

// RotationRejection names a device whose keys were not changed.
type RotationRejection struct {
	Endpoint string `json:"endpointId"`
	Reason   string `json:"reason"`
}

// Add adds the counts and lists of another outcome.
func (o *RotationOutcome) Add(other RotationOutcome) {
	o.Changed += other.Changed
	o.Spared += other.Spared
	o.BootstrapKeyStaysValid += other.BootstrapKeyStaysValid
	o.PlainBootstrap += other.PlainBootstrap
	o.OnlyBootstrapKey += other.OnlyBootstrapKey
	o.KeysInServers += other.KeysInServers
	o.AwaitingBackup += other.AwaitingBackup
	o.Rejected = append(o.Rejected, other.Rejected...)
	o.Deliverable = append(o.Deliverable, other.Deliverable...)
}

// RotationService serves the API for one tenant. A request that fails may be repeated.
type RotationService interface {
	KeyStatus(context.Context, RotationSelection) (RotationStatus, error)
	PlanRotation(context.Context, Rotation) (api.Plan, ApplyToKeys, error)
	PlanRetirement(context.Context, Retirement) (api.Plan, ApplyToKeys, error)
	PlanPermit(context.Context, Permit) (api.Plan, ApplyToKeys, error)
	// DigestTargets identifies the devices of all pages of a change.
	DigestTargets(context.Context, RotationSelection, KeyChange) (api.DeviceDigest, error)
}

// KeyChange is a kind of change. Each kind applies to other devices of a selection.
type KeyChange int

// The values of KeyChange.
const (
	Rotating KeyChange = iota
	Retiring
	Permitting
)

// ApplyToKeys carries out the plan for one page of devices.
type ApplyToKeys func(api.Consent) (RotationOutcome, error)

// BootstrapRemark is said whenever a key has changed without the device's bootstrap key.
const BootstrapRemark = "The bootstrap key stays valid, and whoever has it can obtain the new key."

// BackupRemark says what a new bootstrap key waits for.
const BackupRemark = "The delivery waits until a successful backup contains the new keys, because the loss of a new bootstrap key " +
	"would lock the device out. Run dormouse backup."

// requestRemark says what a new bootstrap key waits for once it needs no backup.
const requestRemark = "The new bootstrap key waits until the server has asked the device to bootstrap. The server does so at the " +
	"device's turn and next contact, and a listening device is asked up to 15 seconds after the backup."

// DescribeRotation returns nil for a device whose keys have never changed.
func DescribeRotation(r keyring.Ring, awaitsBackup bool) *api.KeyRotation {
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
