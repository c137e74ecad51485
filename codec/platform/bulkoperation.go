package platform

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
)

// The API path of bulk operations, and the JSON field that holds a list of them.
const (
	BulkOperationsPath = "/devicecontrol/bulkoperations"
	BulkOperationsList = "bulkOperations"
)

// The values of a bulk operation's "status", which shows how far the creation of the per-device
// operations has progressed.
const (
	BulkActive     = "ACTIVE"
	BulkInProgress = "IN_PROGRESS"
	BulkCompleted  = "COMPLETED"
	BulkDeleted    = "DELETED"
)

// The values of a bulk operation's "generalStatus", which summarizes the outcomes of the per-device
// operations.
const (
	BulkScheduled          = "SCHEDULED"
	BulkExecuting          = "EXECUTING"
	BulkExecutingWithError = "EXECUTING_WITH_ERROR"
	BulkSuccessful         = "SUCCESSFUL"
	BulkFailed             = "FAILED"
	BulkCanceled           = "CANCELED"
)

// AllDevices is the filter that selects every device. An empty filter is rejected, so that an unset
// variable in a script cannot target the whole fleet.
const AllDevices = "*"

// Limits of a bulk operation.
const (
	MaxBulkDevices   = 10_000       // the maximum number of devices listed by ID
	MaxBulkPrototype = 16 << 10     // bytes
	MaxBulkNote      = 1000         // bytes
	MaxCreationRamp  = 24 * 60 * 60 // seconds
)

// BulkSelection specifies the devices that a bulk operation targets. Exactly one of the first five fields is set.
type BulkSelection struct {
	Group        ids.Object   `json:"group,omitempty"`
	FailedParent int64        `json:"failedParent,omitempty"` // selects the devices that failed in the bulk operation with this ID
	Replaces     int64        `json:"replaces,omitempty"`     // selects the devices that the bulk operation with this ID did not reach; set by the server
	Filter       string       `json:"filter,omitempty"`       // a search filter, or AllDevices
	Devices      []ids.Object `json:"devices,omitempty"`

	// IncludeUnknown also selects the devices that have not reported a fact which an exclusion in Filter tests.
	IncludeUnknown bool `json:"includeUnknown,omitempty"`
}

// BulkRequest is the parsed body of a request that creates or updates a bulk operation. Fields that the
// body omits are zero.
type BulkRequest struct {
	Selection BulkSelection   `json:"selection,omitzero"`
	Start     time.Time       `json:"start,omitzero"`
	Ramp      *float64        `json:"ramp,omitempty"` // seconds between two operations
	Prototype json.RawMessage `json:"prototype,omitempty"`
	Note      *string         `json:"note,omitempty"`
}

// bulkMembers lists the JSON fields allowed in a bulk operation request. The list ends with fields that only
// the server sets, which are accepted because clients send back what they have read.
var bulkMembers = []string{
	"groupId", "failedParentId", "filter", "includeUnknown", "deviceIds", "startDate", "creationRamp", "operationPrototype", "note",
	"id", "self", "status", "generalStatus", "progress", "creationTime", "creator", "replacesId", "details", "warnings",
}

// ParseBulkRequest parses the body of a POST or PUT request for a bulk operation. The error for an
// unknown or invalid field wraps ErrShape.
func ParseBulkRequest(body []byte) (b BulkRequest, err error) {
	f, err := ParseFragments(body)
	if err != nil {
		return b, err
	}
	f = f.Without(nulls(f)...)
	for _, member := range f {
		if !slices.Contains(bulkMembers, member.Name) {
			return b, &UnknownField{member.Name, bulkMembers}
		}
	}
	r := reader{fragments: f}
	b = BulkRequest{
		Selection: r.bulkSelection(), Start: r.time("startDate"), Ramp: r.creationRamp(),
		Prototype: r.object("operationPrototype"), Note: r.pointer("note"),
	}
	switch {
	case r.err != nil:
		return b, r.err
	case b.Note != nil && len(*b.Note) > MaxBulkNote:
		return b, wrongShape("the field %q must not be longer than %d bytes", Field("note"), MaxBulkNote)
	case len(b.Prototype) > MaxBulkPrototype:
		return b, wrongShape("%s must not be larger than %d bytes", Field("operationPrototype"), MaxBulkPrototype)
	case b.Prototype != nil:
		_, err = ParsePrototype(b.Prototype)
	}
	return b, err
}

// Complete checks that the request has everything needed to create a bulk operation: exactly one way of
// selecting devices and, unless it retries failed devices, an operation prototype. The error wraps
// ErrShape.
func (b *BulkRequest) Complete() error {
	s := &b.Selection
	named := 0
	for _, set := range []bool{s.Group != 0, s.FailedParent != 0, s.Filter != "", len(s.Devices) > 0} {
		if set {
			named++
		}
	}
	switch {
	case named != 1:
		return wrongShape("select the devices with exactly one of groupId, failedParentId, "+
			"%s or filter (use the filter %q for all devices)", Field("deviceIds"), AllDevices)
	case b.Prototype == nil && s.FailedParent == 0:
		return wrongShape("%s is missing", Field("operationPrototype"))
	case s.Filter != "" && PrototypeNamesDevice(b.Prototype):
		return wrongShape("%s must not have a %s, because the filter selects the devices", Field("operationPrototype"), Field("deviceId"))
	}
	return nil
}

// bulkSelection parses the fields of a bulk operation request that select the devices.
func (r *reader) bulkSelection() (s BulkSelection) {
	s.Group = ids.Object(r.id("groupId", r.fragments.Get("groupId"), 64))
	s.FailedParent = int64(r.id("failedParentId", r.fragments.Get("failedParentId"), 63))
	s.Filter = strings.TrimSpace(r.text("filter"))
	if raw := r.fragments.Get("includeUnknown"); raw != nil && json.Unmarshal(raw, &s.IncludeUnknown) != nil {
		r.fault(wrongShape("%s must be true or false", Field("includeUnknown")))
	}
	var list []json.RawMessage
	if raw := r.fragments.Get("deviceIds"); raw != nil && (json.Unmarshal(raw, &list) != nil || len(list) > MaxBulkDevices) {
		r.fault(wrongShape("%s must be a list of at most %d IDs; use a filter or a group to select more devices", Field("deviceIds"), MaxBulkDevices))
		return s
	}
	if list != nil && len(list) == 0 && (s.Filter != "" || s.Group != 0 || s.FailedParent != 0) {
		r.fault(wrongShape("an empty list in %s selects no device; omit it to select the devices in another way", Field("deviceIds")))
	}
	for _, raw := range list {
		s.Devices = append(s.Devices, ids.Object(r.id("deviceIds", raw, 64)))
	}
	return s
}

// id parses raw, a JSON number or string, as an ID that fits into the given number of bits. It returns 0 if
// raw is nil. If the ID is invalid, it records an error for the named field.
func (r *reader) id(name string, raw json.RawMessage, bits int) uint64 {
	if raw == nil {
		return 0
	}
	id, err := strconv.ParseUint(strings.Trim(string(raw), `"`), 10, bits)
	if err != nil || id == 0 {
		r.fault(wrongShape("%s: %.40s is not a valid ID", Field(name), raw))
	}
	return id
}

// creationRamp parses the "creationRamp" field, the number of seconds between two operations. It
// returns nil if the field is absent.
func (r *reader) creationRamp() *float64 {
	raw := r.fragments.Get("creationRamp")
	if raw == nil {
		return nil
	}
	seconds, err := strconv.ParseFloat(strings.Trim(string(raw), `"`), 64)
	if inRange := seconds >= 0 && seconds <= MaxCreationRamp; err != nil || !inRange {
		r.fault(wrongShape("%s must be a number of seconds from 0 to %d", Field("creationRamp"), MaxCreationRamp))
	}
	return &seconds
}

// ParsePrototype parses the operation prototype of a bulk operation, which is an operation without a
// device. A deviceId field is ignored, because clients often copy the prototype from a single
// operation.
func ParsePrototype(raw json.RawMessage) (NewOperation, error) {
	f, err := ParseFragments(raw)
	if err != nil {
		return NewOperation{}, err
	}
	n, err := ParseNewOperation(f.With("deviceId", json.RawMessage(`"1"`)).Append(nil))
	n.Device = 0
	return n, err
}

// PrototypeNamesDevice reports whether an operation prototype has a deviceId that is neither null nor empty.
func PrototypeNamesDevice(raw json.RawMessage) bool {
	f, _ := ParseFragments(raw) // an invalid prototype has no fields
	return !slices.Contains([]string{"", "null", `""`}, string(f.Get("deviceId")))
}

// BulkOperation is the API representation of a bulk operation, which creates the same operation for
// many devices.
type BulkOperation struct {
	ID            int64           `json:"id"`
	Self          string          `json:"self"`
	Group         string          `json:"groupId,omitempty"`
	FailedParent  int64           `json:"failedParentId,omitempty"`
	Replaces      int64           `json:"replacesId,omitempty"`
	Filter        string          `json:"filter,omitempty"`
	Start         Timestamp       `json:"startDate"`
	Ramp          float64         `json:"creationRamp"`
	Prototype     json.RawMessage `json:"operationPrototype"`
	Note          string          `json:"note,omitempty"`
	Status        string          `json:"status"`
	GeneralStatus string          `json:"generalStatus"`
	Progress      BulkProgress    `json:"progress"`
	Created       Timestamp       `json:"creationTime"`
	Creator       string          `json:"creator,omitempty"`
	Details       BulkDetails     `json:"details"`

	IncludeUnknown bool `json:"includeUnknown,omitempty"` // see BulkSelection

	// Warnings describes the parts of the selection that have no effect. Only the response to the creation has those.
	// Any response can say that the start is waiting for a confirmation of the clock.
	Warnings []string `json:"warnings,omitempty"`
}

// Summary returns a one-line description of the operation that the bulk operation sends to its devices.
func (b *BulkOperation) Summary() string {
	n, _ := ParsePrototype(b.Prototype) // validated when the bulk operation was created
	var firmware struct{ Name, Version string }
	if json.Unmarshal(n.Fragments.Get("c8y_Firmware"), &firmware) == nil {
		return "firmware " + firmware.Name + " " + firmware.Version
	}
	if list := n.Fragments.SoftwareUpdate(); list != nil {
		return "software " + list.String()
	}
	if asked := n.Fragments.Without(annotations...); n.Text == "" && len(asked) > 0 {
		return asked[0].Name
	}
	return strings.Join(strings.FieldsFunc(n.Text, func(r rune) bool { return r == '\n' || r == '\r' }), "; ")
}

// BulkProgress counts a bulk operation's devices by the status of their operations. All is the sum of
// the other fields.
type BulkProgress struct {
	Pending    int64 `json:"pending"` // includes devices whose operation has not been created yet
	Executing  int64 `json:"executing"`
	Successful int64 `json:"successful"`
	Failed     int64 `json:"failed"`
	All        int64 `json:"all"`
}

// BulkDetails holds information about a bulk operation for which Cumulocity IoT's format has no fields.
type BulkDetails struct {
	Selecting bool             `json:"selecting"`                // the devices are still being looked up
	Finished  bool             `json:"finished"`                 // the counts are final
	Planned   int64            `json:"planned"`                  // pending devices whose operation has not been created yet
	Skipped   int64            `json:"skipped"`                  // devices cancelled before they got an operation; not counted in All
	Removed   int64            `json:"removed"`                  // the device or its operation was deleted; not counted in All
	Reasons   map[string]int64 `json:"failureReasons,omitempty"` // the most common failure reasons, with their numbers of devices
	Failure   string           `json:"failure,omitempty"`        // why the devices could not be looked up
	// Campaign is true if the bulk operation is also a campaign, which has the same ID.
	Campaign bool `json:"campaign,omitempty"`
	// LinesSucceeded is true if some command lines have taken effect on a device that counts as failed.
	LinesSucceeded bool `json:"linesSucceeded,omitempty"`
}

// BulkDevice is the status and result of a bulk operation for one device.
type BulkDevice struct {
	ID        string `json:"deviceId"`
	Name      string `json:"deviceName,omitempty"`
	Status    string `json:"status"` // the status of the device's operation, or PLANNED, SKIPPED or REMOVED
	Operation string `json:"operationId,omitempty"`
	Result    string `json:"result,omitempty"` // the beginning of the operation's result
	Failure   string `json:"failureReason,omitempty"`
	Waiting   string `json:"waiting,omitempty"` // why the operation is PENDING
}

// BulkOperationAddress returns the API path of the bulk operation with the given ID.
func BulkOperationAddress(id int64) string {
	return BulkOperationsPath + "/" + strconv.FormatInt(id, 10)
}
