package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
)

// Backend is the interface through which the HTTP API reads and changes a tenant's devices and inventory.
// These rules apply to all of its methods:
//
//   - They may be called concurrently, and may block until ctx is done.
//   - A nil error means that the change is durable. A write that the caller has abandoned may still become
//     durable.
//   - The implementation may keep the arguments, and the caller owns the results.
//   - An error meant for the client is created with [Refuse], or wraps one of this package's Err values. Any
//     other error is internal, and its text is never shown to a client.
type Backend interface {
	Inventory
	Relations
	RequestKeys
	Binaries
	Identity
	Control
	Devices
	Search
	Events
	// Values lists the last values of a device in order of path; ErrNotFound
	// where there is no such device.
	Values(ctx context.Context, device ids.Object, below lwm2m.Path, p Page) (List[platform.LastValue], error)
	// Packages returns the firmware and software repositories.
	Packages() Packages
	// Credentials are always the same ones.
	Credentials() Credentials
}

// Credentials manages the pre-shared keys of devices. Keys are write-only: no result and no error contains
// one.
type Credentials interface {
	// List lists in the order of the endpoints' managed objects.
	List(ctx context.Context, p Page) (List[DescribedCredentials], error)
	// Get shows those of an endpoint; ErrNotFound where it has none.
	Get(ctx context.Context, endpoint string) (DescribedCredentials, error)
	// Add gives an endpoint credentials; it need not have registered. The same
	// ones again change nothing. Others than it has are ErrConflict without
	// replace, and so is an identity of another endpoint; the sentence begins
	// with the member that is meant. created says that it had none.
	Add(ctx context.Context, n platform.NewCredentials, replace bool, consent ...string) (c platform.Credentials, created bool, err error)
	// Rotate gives an endpoint another key, and perhaps another identity, beside the one
	// that it has: both are good until the new one is first used. ErrNotFound where it has
	// none; else as Add.
	Rotate(ctx context.Context, n platform.NewCredentials, consent ...string) (platform.Credentials, error)
	// Remove takes them away, and ends the endpoint's session and registration;
	// ErrNotFound where it has none.
	Remove(ctx context.Context, endpoint string) error
}

// DescribedCredentials are a device's credentials with the state of their rotation.
type DescribedCredentials struct {
	platform.Credentials
	Rotation *KeyRotation // nil if the device's keys have never changed
}

// KeyRotation is the field "rotation" of a device's credentials.
type KeyRotation struct {
	State        string `json:"state"`
	Key          string `json:"key"`
	BootstrapKey string `json:"bootstrapKey,omitempty"`
	OlderKeys    int    `json:"olderKeys"`
	AwaitsBackup bool   `json:"awaitsBackup,omitempty"`
	Text         string `json:"text"`
}

// Inventory reads and changes managed objects, the entries that represent devices, groups and other assets. A
// list is sorted as its query specifies, or otherwise in an order that the backend chooses. The order is the
// same for every call as long as no object is added, removed or changed.
type Inventory interface {
	// Objects lists those that are selected. Their references have no names, and are cut
	// off where there are many. A page too far down a sorted list is ErrUnprocessable.
	Objects(ctx context.Context, s filter.Selection, p Page) (List[platform.ManagedObject], error)
	Object(ctx context.Context, id ids.Object) (platform.ManagedObject, error)
	// CreateObject makes an object; see IdempotencyKey for once.
	CreateObject(ctx context.Context, c platform.ObjectChange, once IdempotencyKey) (platform.ManagedObject, error)
	// UpdateObject merges c into the object, as one step: of two calls one
	// sees what the other left.
	UpdateObject(ctx context.Context, id ids.Object, c platform.ObjectChange) (platform.ManagedObject, error)
	// PlanDeletion returns everything that the deletion of the objects would delete, including those of them that exist.
	PlanDeletion(ctx context.Context, objects []ids.Object, c Cascade) ([]DeletedObject, error)
	// DeleteObject removes a device with its registration, values and
	// operations; the device's own requests are then those of a stranger.
	DeleteObject(ctx context.Context, id ids.Object, c Cascade) error
}

// Identity manages external IDs, which are alternative names for managed objects. Within a tenant, an
// external ID of a given type identifies exactly one object. Each device automatically has its endpoint name
// as an ID of the type platform.Serial. All other IDs are added explicitly.
type Identity interface {
	// ExternalID finds what an external ID names; ErrNotFound where it is nobody's.
	ExternalID(ctx context.Context, kind, id string) (platform.ExternalID, error)
	// ExternalIDs lists those of an object; ErrNotFound where there is none.
	ExternalIDs(ctx context.Context, object ids.Object) ([]platform.ExternalID, error)
	// AddExternalID gives an object one; ErrConflict where somebody has it already, be it
	// the same object.
	AddExternalID(ctx context.Context, e platform.ExternalID) error
	// RemoveExternalID takes one away; ErrConflict for what a device has by itself.
	RemoveExternalID(ctx context.Context, kind, id string) error
}

// Control manages operations, which are commands queued for devices. Lists are ordered from oldest to newest,
// unless the filter's Revert field is set.
type Control interface {
	Operations(ctx context.Context, f OperationFilter, p Page) (List[platform.Operation], error)
	Operation(ctx context.Context, id ids.Operation) (platform.Operation, error)
	// CreateOperation queues an operation. A text that is no command, and a
	// device that is none, are ErrUnprocessable; a full queue is ErrLimit.
	CreateOperation(ctx context.Context, n platform.NewOperation, once IdempotencyKey, consent ...string) (platform.Operation, error)
	// UpdateOperation cancels a PENDING operation if the change sets the
	// status FAILED. Any other change is ErrConflict.
	UpdateOperation(ctx context.Context, id ids.Operation, c platform.OperationChange) (platform.Operation, error)
	// DeleteOperation ends an operation that is active and removes it.
	DeleteOperation(ctx context.Context, id ids.Operation) error
	// DeleteOperations does so for all that match. The filter is not empty.
	// An error may leave some of them deleted.
	DeleteOperations(ctx context.Context, f OperationFilter) error
}

// OperationFilter selects operations. An operation must match every field that is set.
type OperationFilter struct {
	Device       ids.Object         `json:"device"` // HasDevice tells 0 from none
	HasDevice    bool               `json:"hasDevice,omitempty"`
	Status       platform.Status    `json:"status,omitempty"`
	FragmentType string             `json:"fragmentType,omitempty"`
	From         time.Time          `json:"from,omitzero"` // of creation: From ≤ t < To; zero for open
	To           time.Time          `json:"to,omitzero"`
	Bulk         int64              `json:"-"`                // the bulk operation that created them; DeleteOperations takes none
	Revert       bool               `json:"revert,omitempty"` // newest first
	Also         [3]platform.Status `json:"also,omitzero"`    // further ones beside Status that do; DeleteOperations takes none

	// ForLimitedUser keeps FragmentType from matching a fragment that is hidden from users who are limited to device
	// groups.
	ForLimitedUser bool `json:"forLimitedUser,omitempty"`

	// Agent selects the operations that this agent carries out. Device must be set too. If Device is
	// the agent itself, the operations of its child devices also match. Otherwise Device must be one
	// of these child devices, or the result is ErrBadRequest.
	Agent    ids.Object `json:"-"`
	HasAgent bool       `json:"-"`

	// Devices restricts the devices further. Nodes send it to each other from format level 9 on. DeleteOperations takes none.
	Devices *DeviceSet `json:"devices,omitempty"`
}

// With returns a copy of the filter with s added to the operation statuses that it accepts.
func (f OperationFilter) With(s platform.Status) OperationFilter {
	f.Status = cmp.Or(f.Status, s)
	if slices.Contains(f.Statuses(), s) {
		return f
	}
	f.Also[len(f.Statuses())-1] = s
	return f
}

// Statuses returns the operation statuses that the filter accepts. An empty result means that it accepts
// every status.
func (f OperationFilter) Statuses() (list []platform.Status) {
	for _, s := range append([]platform.Status{f.Status}, f.Also[:]...) {
		if s != "" {
			list = append(list, s)
		}
	}
	return list
}

// Empty reports whether the filter has no conditions, so that it matches every operation.
func (f OperationFilter) Empty() bool {
	f.Revert = false
	return f == OperationFilter{}
}

// Page specifies which part of a list to return: up to Size items, starting after the position Cursor. If
// Cursor is "", the page starts after the first Skip items.
type Page struct {
	Size   int    // 1 to platform.MaxPageSize
	Skip   int64  // ≥ 0
	Cursor string // from List.Cursor of the same filter; a strange one is ErrBadRequest
	Total  bool   // List.Total is wanted, at the price of a whole scan
	// MaxBytes lets a list of items that can be large end once it has about that many bytes,
	// and at least one item: see List.Cut. 0 is no bound.
	MaxBytes int
}

// MaxPageSizeHeader is the HTTP response header that suggests a smaller pageSize when a request is rejected
// because its page would be too large.
const MaxPageSizeHeader = "X-Max-Page-Size"

// List is one page of results. Cursor is the position from which to request the next page, or "" if this is
// the last page. A cursor consists of letters, digits, dots, hyphens and underscores, and stays valid when
// items are added or removed.
type List[T any] struct {
	Items  []T
	Cursor string
	Total  int64 // of all pages, meaningful where Page.Total was set
	Cut    bool  // Page.MaxBytes ended the page early; Cursor leads to the rest
}

// Cascade specifies what else is deleted together with a managed object, such as its children.
type Cascade struct {
	Children   bool // cascade: children that have no other parent
	Force      bool // forceCascade: with Children, all of them
	DeviceUser bool // withDeviceUser (there is none yet)

	// KeepChildren is an explicit cascade=false. It rejects the deletion of a gateway that has end devices.
	KeepChildren bool

	// Planned, unless it is nil, has the only objects that may be deleted with the named one. Any other child just leaves its
	// parent, and any other end device keeps its gateway from being deleted.
	Planned map[ids.Object]bool
	Consent Consent // to the expiry of data that only a deleted group has kept
}

// Spares reports whether an object must stay, because it is not part of the plan.
func (c Cascade) Spares(id ids.Object) bool { return c.Planned != nil && !c.Planned[id] }

// DeleteDevices is the code that confirms the deletion of devices that the request does not name, and of replaced devices.
const DeleteDevices = "delete-devices"

// DeletedObject is a managed object that a deletion would delete.
type DeletedObject struct {
	ID   ids.Object
	Name string // the endpoint name of an LwM2M device

	IsDevice, IsGroup bool
	IsReplaced        bool // it is a device that holds the earlier readings of its successor
}

// Target returns the object as the target of a plan.
func (o DeletedObject) Target() platform.Target {
	switch {
	case o.IsDevice:
		return DeviceTarget(o.ID, o.Name)
	case o.IsGroup:
		return platform.Target{Kind: "group", ID: o.ID.String(), Name: o.Name}
	}
	return platform.Target{Kind: "object", ID: o.ID.String(), Name: o.Name}
}

// IdempotencyKey makes a POST request safe to repeat. The zero value turns this protection off.
//
// The backend stores the key and the ID of the created object in the same commit as the object, and keeps
// them for at least 24 hours. A later call with the same Name and the same Body gets the same result as the
// first call. A call with the same Name but a different Body gets ErrKeyReused. While the first call is still
// running, a second call either waits for it or gets ErrBusy.
type IdempotencyKey struct {
	Name [16]byte // hash of the collection and the client's key
	Body [16]byte // hash of the request's body
}

// RequestKeys remembers the idempotency keys of requests that change many items, for at least 24 hours. It ignores the
// zero key.
type RequestKeys interface {
	// BeginRequest binds a key to its body, and reports whether a request with this key has been completed. It returns
	// ErrKeyReused if the key is bound to another body.
	BeginRequest(ctx context.Context, key IdempotencyKey) (isCompleted bool, err error)
	// CompleteRequest notes that a request with the key has made all of its changes.
	CompleteRequest(ctx context.Context, key IdempotencyKey) error
	// ReleaseRequest frees the key of a request that was rejected without changing anything, so that the corrected request
	// can use it. The key stays bound if the request is completed, or has begun more than once.
	ReleaseRequest(ctx context.Context, key IdempotencyKey) error
}

// NewIdempotencyKey builds an IdempotencyKey by hashing the key that a client sent, and the request body. The
// argument collection names the API collection that is posted to, so the same key can be used independently
// in different collections.
func NewIdempotencyKey(collection, key string, body []byte) (k IdempotencyKey) {
	named := binary.AppendUvarint(nil, uint64(len(collection)))
	name := sha256.Sum256(append(append(named, collection...), key...))
	content := sha256.Sum256(body)
	copy(k.Name[:], name[:])
	copy(k.Body[:], content[:])
	return k
}

// IsZero reports whether k is the zero value, which means that the client sent no idempotency key.
func (k IdempotencyKey) IsZero() bool { return k == IdempotencyKey{} }

// keyShape is the JSON form in which an IdempotencyKey is sent to another node.
type keyShape struct {
	Name []byte `json:"name,omitempty"`
	Body []byte `json:"body,omitempty"`
}

// MarshalJSON encodes the key for a call to another node (docs/formats/calls.md).
func (k IdempotencyKey) MarshalJSON() ([]byte, error) {
	return json.Marshal(keyShape{k.Name[:], k.Body[:]})
}

// UnmarshalJSON decodes a key that MarshalJSON encoded. A hash that is too short is padded with zeros.
func (k *IdempotencyKey) UnmarshalJSON(b []byte) error {
	var s keyShape
	err := json.Unmarshal(b, &s)
	*k = IdempotencyKey{}
	copy(k.Name[:], s.Name)
	copy(k.Body[:], s.Body)
	return err
}
