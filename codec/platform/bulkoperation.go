package platform

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
)

// Where bulk operations are found, and the name of their list.
const (
	BulkOperationsPath = "/devicecontrol/bulkoperations"
	BulkOperationsList = "bulkOperations"
)

// The values of "status", which tells whether the single operations were created.
const (
	BulkActive     = "ACTIVE"
	BulkInProgress = "IN_PROGRESS"
	BulkCompleted  = "COMPLETED"
	BulkDeleted    = "DELETED"
)

// The values of "generalStatus", which tells what became of the single operations.
const (
	BulkScheduled          = "SCHEDULED"
	BulkExecuting          = "EXECUTING"
	BulkExecutingWithError = "EXECUTING_WITH_ERROR"
	BulkSuccessful         = "SUCCESSFUL"
	BulkFailed             = "FAILED"
	BulkCanceled           = "CANCELED"
)

// AllDevices is the filter for every device. An empty filter is refused, so that a variable
// which a script forgot to set does not reach the whole fleet.
const AllDevices = "*"

// Limits of a bulk operation.
const (
	MaxBulkDevices   = 10_000       // that are named by ID
	MaxBulkPrototype = 16 << 10     // bytes
	MaxBulkNote      = 1000         // bytes
	MaxCreationRamp  = 24 * 60 * 60 // seconds
)

// BulkSelection says which devices get an operation. Exactly one field is set.
type BulkSelection struct {
	Group        ids.Object   `json:"group,omitempty"`
	FailedParent int64        `json:"failedParent,omitempty"` // the devices that failed in this bulk operation
	Replaces     int64        `json:"replaces,omitempty"`     // the devices that this one did not reach; set by the server
	Filter       string       `json:"filter,omitempty"`       // filter words, or AllDevices
	Devices      []ids.Object `json:"devices,omitempty"`
}

// BulkRequest is the body of a POST or PUT. What the body does not name is zero.
type BulkRequest struct {
	Selection BulkSelection   `json:"selection,omitzero"`
	Start     time.Time       `json:"start,omitzero"`
	Ramp      *float64        `json:"ramp,omitempty"` // seconds between two operations
	Prototype json.RawMessage `json:"prototype,omitempty"`
	Note      *string         `json:"note,omitempty"`
}

// bulkMembers may stand in a request. Those of the second line are the server's: clients send
// back what they got.
var bulkMembers = []string{
	"groupId", "failedParentId", "filter", "deviceIds", "startDate", "creationRamp", "operationPrototype", "note",
	"id", "self", "status", "generalStatus", "progress", "creationTime", "creator", "replacesId", "details",
}

// ParseBulkRequest reads the body of a POST or PUT. ErrShape is wrapped for a wrong member.
func ParseBulkRequest(body []byte) (b BulkRequest, err error) {
	f, err := ParseFragments(body)
	if err != nil {
		return b, err
	}
	f = f.Without(nulls(f)...)
	for _, member := range f {
		if !slices.Contains(bulkMembers, member.Name) {
			return b, fmt.Errorf("%w: a bulk operation has no %.40q", ErrShape, member.Name)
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
		return b, fmt.Errorf("%w: note has at most %d bytes", ErrShape, MaxBulkNote)
	case len(b.Prototype) > MaxBulkPrototype:
		return b, fmt.Errorf("%w: operationPrototype has at most %d bytes", ErrShape, MaxBulkPrototype)
	case b.Prototype != nil:
		_, err = ParsePrototype(b.Prototype)
	}
	return b, err
}

// Complete says what the request lacks to create a bulk operation.
func (b *BulkRequest) Complete() error {
	s, named := &b.Selection, 0
	for _, set := range []bool{s.Group != 0, s.FailedParent != 0, s.Filter != "", len(s.Devices) > 0} {
		if set {
			named++
		}
	}
	switch {
	case named != 1:
		return fmt.Errorf("%w: name the devices by exactly one of groupId, failedParentId, deviceIds and filter (%q for all)", ErrShape, AllDevices)
	case b.Prototype == nil && s.FailedParent == 0:
		return fmt.Errorf("%w: operationPrototype is missing", ErrShape)
	}
	return nil
}

func (r *reader) bulkSelection() (s BulkSelection) {
	s.Group = ids.Object(r.id("groupId", r.fragments.Get("groupId"), 64))
	s.FailedParent = int64(r.id("failedParentId", r.fragments.Get("failedParentId"), 63))
	s.Filter = strings.TrimSpace(r.text("filter"))
	var list []json.RawMessage
	if raw := r.fragments.Get("deviceIds"); raw != nil && (json.Unmarshal(raw, &list) != nil || len(list) > MaxBulkDevices) {
		r.fault(fmt.Errorf("%w: deviceIds is a list of at most %d IDs; use a filter or a group for more", ErrShape, MaxBulkDevices))
		return s
	}
	for _, raw := range list {
		s.Devices = append(s.Devices, ids.Object(r.id("deviceIds", raw, 64)))
	}
	return s
}

// id reads an ID, which clients send as a number or as a text; 0 where it is absent.
func (r *reader) id(name string, raw json.RawMessage, bits int) uint64 {
	if raw == nil {
		return 0
	}
	id, err := strconv.ParseUint(strings.Trim(string(raw), `"`), 10, bits)
	if err != nil || id == 0 {
		r.fault(fmt.Errorf("%w: %s: %.40s is no ID", ErrShape, name, raw))
	}
	return id
}

func (r *reader) creationRamp() *float64 {
	raw := r.fragments.Get("creationRamp")
	if raw == nil {
		return nil
	}
	seconds, err := strconv.ParseFloat(strings.Trim(string(raw), `"`), 64)
	if inRange := seconds >= 0 && seconds <= MaxCreationRamp; err != nil || !inRange {
		r.fault(fmt.Errorf("%w: creationRamp is a number of seconds from 0 to %d", ErrShape, MaxCreationRamp))
	}
	return &seconds
}

// ParsePrototype reads an operation that names no device. A deviceId in it is passed over:
// clients copy the prototype from a single operation.
func ParsePrototype(raw json.RawMessage) (NewOperation, error) {
	f, err := ParseFragments(raw)
	if err != nil {
		return NewOperation{}, err
	}
	n, err := ParseNewOperation(f.With("deviceId", json.RawMessage(`"1"`)).Append(nil))
	n.Device = 0
	return n, err
}

// BulkOperation is one as the API shows it.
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
}

// Summary says in one line what the devices are asked for.
func (b *BulkOperation) Summary() string {
	n, _ := ParsePrototype(b.Prototype) // it was checked at the creation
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

// BulkProgress counts devices. All is the sum of the others.
type BulkProgress struct {
	Pending    int64 `json:"pending"` // with those whose operation is not created yet
	Executing  int64 `json:"executing"`
	Successful int64 `json:"successful"`
	Failed     int64 `json:"failed"`
	All        int64 `json:"all"`
}

// BulkDetails is what the platform's shape has no place for.
type BulkDetails struct {
	Selecting bool             `json:"selecting"`                // the devices are still being looked up
	Finished  bool             `json:"finished"`                 // no count changes any more
	Planned   int64            `json:"planned"`                  // pending, and without an operation yet
	Skipped   int64            `json:"skipped"`                  // cancelled before they got one; not in All
	Removed   int64            `json:"removed"`                  // device or operation was deleted; not in All
	Reasons   map[string]int64 `json:"failureReasons,omitempty"` // the commonest, with their devices
	Failure   string           `json:"failure,omitempty"`        // why the devices could not be looked up
	// Campaign says that it is one, with the same ID.
	Campaign bool `json:"campaign,omitempty"`
}

// BulkDevice is what became of one device of a bulk operation.
type BulkDevice struct {
	ID        string `json:"deviceId"`
	Name      string `json:"deviceName,omitempty"`
	Status    string `json:"status"` // that of its operation, or PLANNED, SKIPPED, REMOVED
	Operation string `json:"operationId,omitempty"`
	Result    string `json:"result,omitempty"` // its beginning
	Failure   string `json:"failureReason,omitempty"`
	Waiting   string `json:"waiting,omitempty"` // why the operation is PENDING
}

// Timestamp is a time that encoding/json writes in the platform's form.
type Timestamp struct{ time.Time }

// MarshalJSON implements json.Marshaler.
func (t Timestamp) MarshalJSON() ([]byte, error) {
	return append(AppendTime([]byte{'"'}, t.Time), '"'), nil
}

// BulkOperationAddress is the path of one.
func BulkOperationAddress(id int64) string {
	return BulkOperationsPath + "/" + strconv.FormatInt(id, 10)
}
