package platform

import (
	"encoding/json"
	"slices"
	"time"
)

// OperationJSON is a request to a device, with its status and results. API users can overwrite its JSON fields
// with values of any type. If a JSON field has an unexpected type, the corresponding struct field is empty,
// and the raw JSON is available in Members.
type OperationJSON struct {
	ID            string    `json:"id"`
	DeviceID      string    `json:"deviceId"`
	DeviceName    string    `json:"deviceName"`
	Description   string    `json:"description"`
	Status        string    `json:"status"` // Pending, Executing, Successful or Failed
	FailureReason string    `json:"failureReason"`
	Creator       string    `json:"creator"` // "tenant/name"
	Created       time.Time `json:"creationTime"`
	Updated       time.Time `json:"lastUpdated"`

	Self        string `json:"self,omitempty"`
	Retry       bool   `json:"retry,omitempty"`
	FailureCode string `json:"dormouse_FailureCode,omitempty"` // ANSWER_UNKNOWN, DEVICE_SILENT, EXPIRED or empty
	Hidden      bool   `json:"dormouse_Hidden,omitempty"`      // the command is hidden from a limited user

	Command Command      `json:"c8y_Command"`
	Results []LineResult `json:"dormouse_Results"` // one for each line of Command.Text that has run
	Waiting *Waiting     `json:"dormouse_Waiting"` // why the operation is pending, or nil

	Firmware       FirmwareUpdate  `json:"c8y_Firmware"`      // the firmware that a firmware update installs
	FirmwareStatus *FirmwareStatus `json:"dormouse_Firmware"` // the progress of that update, or nil

	// TextDetails holds the values in the operation's texts, if the request had TextDetailsParameter.
	TextDetails TextDetails `json:"dormouse_TextDetails,omitzero"`

	// Members holds all fields of the JSON object, including those that have no struct field above.
	Members Members `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (o *OperationJSON) UnmarshalJSON(text []byte) error {
	return DecodeObject(text, o, &o.Members)
}

// ExpiresAt returns the time after which the server sends nothing of the operation, or the zero time.
func (o *OperationJSON) ExpiresAt() time.Time {
	at, _ := Fragments{{Name: ExpiresAtFragment, Raw: o.Members[ExpiresAtFragment]}}.ExpiresAt()
	return at
}

// Ended reports whether the operation has succeeded or failed.
func (o *OperationJSON) Ended() bool {
	return o.Status == string(Successful) || o.Status == string(Failed)
}

// Command holds the command text of an operation, such as "read /3/0/0", and the combined text of its
// results.
type Command struct {
	Text   string `json:"text"`
	Result string `json:"result,omitempty"`
}

// A LineResult is the outcome of one line of a command text.
type LineResult struct {
	Line   string          `json:"line"`   // such as "read /3/0/0"
	Code   string          `json:"code"`   // the device's CoAP code, such as "2.05"
	Error  string          `json:"error"`  // why the line failed, or ""
	Values json.RawMessage `json:"values"` // by path, such as {"/3/0/0":"Acme"}

	ErrorCode string `json:"errorCode,omitempty"` // the code of Error, as in OperationJSON.FailureCode
	Format    string `json:"format,omitempty"`    // the content format of the response, such as "LINK"
}

// NewOperationJSON is the request that creates an operation. Without DeviceID, it is the prototype of a bulk operation.
type NewOperationJSON struct {
	DeviceID    string          `json:"deviceId,omitempty"`
	Description string          `json:"description,omitempty"`
	Command     Command         `json:"c8y_Command,omitzero"`
	Firmware    *FirmwareUpdate `json:"c8y_Firmware,omitempty"`
	Retry       bool            `json:"retry,omitempty"` // the operation may run twice rather than end with an unknown result
	ExpiresAt   time.Time       `json:"dormouse_ExpiresAt,omitzero"`
	Wake        bool            `json:"dormouse_Wake,omitempty"` // call the tenant's webhook if the device is asleep
	Members     Members         `json:"-"`                       // other fragments, such as c8y_Restart
}

// UnmarshalJSON implements json.Unmarshaler.
func (n *NewOperationJSON) UnmarshalJSON(text []byte) error { return DecodeObject(text, n, &n.Members) }

// MarshalJSON implements json.Marshaler.
func (n NewOperationJSON) MarshalJSON() ([]byte, error) {
	type fields NewOperationJSON
	return EncodeObject(fields(n), n.Members)
}

// Replacing returns the JSON of n, together with those fields of the operation former that request no action, such as its
// description and the user's own fragments. The argument former may be nil.
func (n NewOperationJSON) Replacing(former json.RawMessage) json.RawMessage {
	members := Members{}
	_ = json.Unmarshal(former, &members) // anything but an object has nothing to keep
	for _, name := range slices.Concat(SupportedOperations(), SoftwareOperations()) {
		delete(members, name)
	}
	_ = json.Unmarshal(Encode(n), &members) // a struct is encoded as an object
	return Encode(members)
}

// OperationChangeJSON is the request that changes the status of an operation.
type OperationChangeJSON struct {
	Status        Status `json:"status,omitempty"`
	FailureReason string `json:"failureReason,omitempty"`
}

// BulkRequestJSON is the request that creates or changes a bulk operation. Omitted fields keep their values.
type BulkRequestJSON struct {
	Filter       string          `json:"filter,omitempty"`
	GroupID      string          `json:"groupId,omitempty"`
	DeviceIDs    []string        `json:"deviceIds,omitempty"`
	FailedParent int64           `json:"failedParentId,omitempty"`
	Start        time.Time       `json:"startDate,omitzero"`
	Ramp         *float64        `json:"creationRamp,omitempty"` // the seconds between two operations
	Note         *string         `json:"note,omitempty"`
	Prototype    json.RawMessage `json:"operationPrototype,omitempty"` // a NewOperationJSON

	IncludeUnknown bool `json:"includeUnknown,omitempty"` // see BulkSelection
}
