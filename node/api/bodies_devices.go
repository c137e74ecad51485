package api

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/profile"
)

// CommandCheck is the response of checkCommands. It holds either the parsed lines or the position of
// the first syntax error.
type CommandCheck struct {
	Lines []CheckedLine `json:"lines"`
	Fault *SyntaxFault  `json:"fault,omitempty"`
}

type CheckedLine struct {
	Line    int    `json:"line"`
	Command string `json:"command"`
	Text    string `json:"text"`
}

type SyntaxFault struct {
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Reason string `json:"reason"`
}

type CommandText struct {
	Text   *string     `json:"text"`
	Faults []LineFault `json:"faults,omitempty"` // set only in the response to a dry run
}

// RegistrationCheck is the response to a dry run of adding a device. It lists the validation errors.
type RegistrationCheck struct {
	Faults []FieldFault `json:"faults"`
}

// FieldFault is one validation error in a device configuration. Field is "" if the error concerns
// several fields.
type FieldFault struct {
	Field    string             `json:"field,omitempty"`
	Reason   string             `json:"reason"`             // continues a sentence that begins with the name of the field
	Mentions []platform.Mention `json:"mentions,omitempty"` // the other fields that the reason names
	Device   *ConflictingDevice `json:"device,omitempty"`
}

// ConflictingDevice identifies the existing device that already uses a requested endpoint name or
// identity.
type ConflictingDevice struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Created time.Time `json:"creationTime"`
}

// FileCheck is the response to a dry run of a device import: the file's columns, and the errors in its
// first lines.
type FileCheck struct {
	Columns  []string    `json:"columns,omitempty"`
	Unknown  []string    `json:"unknownColumns,omitempty"`
	Warnings []string    `json:"warnings,omitempty"`
	Lines    int         `json:"lines"`
	Faults   []FileFault `json:"faults"`
}

type FileFault struct {
	Line     int    `json:"line"`
	Endpoint string `json:"endpointId,omitempty"`
	Column   string `json:"column,omitempty"`
	Reason   string `json:"reason"`
}

// Recording is the JSON representation of whether, and until when, a device's messages are being
// recorded.
type Recording struct {
	On    bool   `json:"recording"`
	Waits bool   `json:"waits,omitempty"` // the recording starts with the device's first message
	Until string `json:"until,omitempty"`
}

// MessagePage is one page of a device's recorded message exchanges, newest first.
type MessagePage struct {
	Recording
	Since    string            `json:"since,omitempty"` // all messages since this time are kept
	Next     string            `json:"next,omitempty"`
	Messages []trace.Explained `json:"messages"`
}

// NewProfile is the body of a request to save a profile. It has a name, and either the values or the
// device from which to take them.
type NewProfile struct {
	profile.Profile
	Device  string `json:"device,omitempty"`
	Replace bool   `json:"replace,omitempty"`
}

// NewDeviceGroup is the body of a request that creates a device group.
type NewDeviceGroup struct {
	Path   string `json:"path"`
	Parent string `json:"parent,omitempty"`
}

// RegistrationJSON is a device configuration as the API shows and accepts it. Members holds the fields that
// provision.Fields lists and that have no field here. In a request, omitted fields keep their values.
type RegistrationJSON struct {
	ID                string           `json:"id,omitempty"` // the ID of the device's managed object
	Updated           time.Time        `json:"lastUpdated,omitzero"`
	Suspended         bool             `json:"suspended,omitempty"`
	Endpoint          string           `json:"endpointId,omitempty"`
	Name              string           `json:"name,omitempty"`
	ServerSecurity    SecurityJSON     `json:"serverSecurity,omitzero"`
	BootstrapSecurity SecurityJSON     `json:"bootstrapSecurity,omitzero"`
	Members           platform.Members `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *RegistrationJSON) UnmarshalJSON(text []byte) error {
	return platform.DecodeObject(text, r, &r.Members)
}

// MarshalJSON implements json.Marshaler.
func (r RegistrationJSON) MarshalJSON() ([]byte, error) {
	type fields RegistrationJSON
	return platform.EncodeObject(fields(r), r.Members)
}

// SecurityJSON says how a device authenticates with the LwM2M server or the bootstrap server.
type SecurityJSON struct {
	Mode    string           `json:"securityMode,omitempty"`
	Members platform.Members `json:"-"` // the identity and the keys, whose names depend on the server
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *SecurityJSON) UnmarshalJSON(text []byte) error {
	return platform.DecodeObject(text, s, &s.Members)
}

// MarshalJSON implements json.Marshaler.
func (s SecurityJSON) MarshalJSON() ([]byte, error) {
	type fields SecurityJSON
	return platform.EncodeObject(fields(s), s.Members)
}

// ShownCredentials are credentials as the API shows them.
type ShownCredentials struct {
	platform.CredentialsJSON
	Rotation *KeyRotation `json:"rotation,omitempty"` // nil if the device's keys have never changed
}

// SessionCertificate describes the credential with which a device authenticated its current DTLS session.
type SessionCertificate struct {
	Kind        string    `json:"kind"` // none, rawPublicKey or certificate
	NotAfter    time.Time `json:"notAfter,omitzero"`
	EndsSoon    bool      `json:"endsSoon,omitempty"`
	CA          string    `json:"caName,omitempty"`
	Fingerprint string    `json:"caFingerprint,omitempty"`
}

// RotatedDevice says whether the key of one selected device was rotated.
type RotatedDevice struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Rotated bool   `json:"rotated"`
	Note    string `json:"note,omitempty"`   // what happens next, if the key was rotated
	Reason  string `json:"reason,omitempty"` // why the key was not rotated
}

// DeviceObjectsJSON holds the LwM2M objects of a device as the API shows them.
type DeviceObjectsJSON struct {
	Objects      []devicetype.ListedJSON `json:"objects"`
	Attributes   map[string]string       `json:"attributes"` // the notification attributes, by path
	AutoObserved []AutoObserved          `json:"autoObserved"`
	Marked       int                     `json:"markedResources"`
}

// CancelRequest selects the pending operations to cancel.
type CancelRequest struct {
	Q      string    `json:"q"`               // a search filter that selects the devices
	Before time.Time `json:"before,omitzero"` // operations that were created later are kept

	IncludeUnknown bool `json:"includeUnknown,omitempty"`
}

// AsideChange is the request that dismisses or restores a problem on the overview.
type AsideChange struct {
	ID    string    `json:"id"`
	Aside *bool     `json:"aside"`
	Until time.Time `json:"until,omitzero"`
}
