package api

import (
	"context"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/trace"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/msgcode"
)

// Devices provides the actions with which operators configure and manage devices, both before and after
// a device first connects. In its method names, "registration" means the device configuration that an
// operator enters.
type Devices interface {
	// Rules returns the rules that this node's settings impose on the fields of a device configuration.
	Rules() provision.Rules
	// Register adds a device: it creates the device's managed object and stores its credentials. The
	// configuration d must have been validated and must include its keys, except that Register
	// generates the key for PSK_GENERATED. If the device already exists without a configuration,
	// Register takes it over with its data.
	//
	// If the endpoint name or the identity is in use in any tenant, Register returns an ErrConflict
	// whose message begins with the name of the field. It returns ErrLimit if the tenant has reached
	// its device limit. Repeating a call with the same idempotency key changes nothing and returns the
	// first result.
	Register(ctx context.Context, d provision.Device, once IdempotencyKey, consent ...string) (ids.Object, error)
	// MergeDetails stores attributes and a position in the device that has the given endpoint name. The device
	// keeps its other attributes. Repeating the call is harmless.
	MergeDetails(ctx context.Context, endpoint string, details provision.Details) error
	// Taken returns the names and identities in d that already belong to other devices. The keys in d
	// may be missing. Taken reserves nothing, so a later Register can still conflict.
	Taken(ctx context.Context, d provision.Device) ([]Taken, error)
	// Registrations lists the device configurations in the order of their managed objects.
	Registrations(ctx context.Context, p Page) (List[Registration], error)
	// Registration returns the configuration of a device, or ErrNotFound if no operator has configured
	// the device.
	Registration(ctx context.Context, id ids.Object) (Registration, error)
	// ChangeRegistration replaces fields of a device's configuration with the fields of the JSON object
	// change (see provision.Device.Change). A new path moves the device to that group, and the field attributes
	// takes effect in the same commit as that move. The caller must still store the attributes.
	ChangeRegistration(ctx context.Context, id ids.Object, change []byte, consent ...string) (Registration, error)
	// Suspend suspends or resumes a device. The server rejects a suspended device, but keeps its data.
	Suspend(ctx context.Context, id ids.Object, suspended bool) error
	// Rhythm returns a device's check-in pattern: when it has contacted the server, and when it is
	// expected next. It returns ErrNotFound if the device does not exist.
	Rhythm(ctx context.Context, id ids.Object) (platform.Rhythm, error)
	// DeviceObjects returns the LwM2M objects that a device has registered, with the definitions that
	// apply in its tenant. It returns ErrNotFound if the device does not exist.
	DeviceObjects(ctx context.Context, id ids.Object) (DeviceObjects, error)
	// Messages returns up to most of the newest recorded exchanges with a device whose sequence numbers
	// are less than before. If before is 0, there is no upper limit. Messages returns ErrNotFound if
	// the device does not exist.
	Messages(ctx context.Context, id ids.Object, before uint64, most int) (Messages, error)
	// Record starts recording a device's messages for one day, or stops the recording if on is false.
	// It returns the time at which the recording ends.
	Record(ctx context.Context, id ids.Object, on bool) (until time.Time, err error)
	// RenewKey generates a new key for a device in addition to its current key, as Credentials.Rotate
	// does. It also creates an operation that asks the device to bootstrap, which delivers the new key.
	// It returns ErrUnprocessable if the device has no key or no bootstrap configuration.
	RenewKey(ctx context.Context, id ids.Object, by string, consent ...string) error
	// Invalidate ends the device's LwM2M registration, so that the device has to register again. It
	// returns ErrNotFound if the device is not registered.
	Invalidate(ctx context.Context, id ids.Object) error
	// Release frees an endpoint name, so that any tenant may add a device with that name. The managed
	// object remains until that happens.
	Release(ctx context.Context, endpoint string, consent ...string) error
	// ReviewRelease returns the device with the name, and its data that only the rule of a group keeps. Release needs consent to that loss.
	ReviewRelease(ctx context.Context, endpoint string) (device ids.Object, loss ConfigEffect, err error)
	// MoveDevice moves a device of any tenant, with all of its data, to the given tenant. It returns
	// ErrUnprocessable if that tenant does not exist.
	MoveDevice(ctx context.Context, id ids.Object, tenant string) error
}

// DeviceObjects holds the LwM2M objects of a device, ordered by ID, and the notification attributes
// that have been written to their paths.
type DeviceObjects struct {
	Objects    []devicetype.Listed
	Attributes []PathAttributes
	// AutoObserved lists the resources that the device's types mark as autoObserve, ordered by path. It
	// has at most MaxAutoObserved entries, and Marked is the total number.
	AutoObserved []AutoObserved
	Marked       int
}

// MaxAutoObserved is the maximum length of DeviceObjects.AutoObserved.
const MaxAutoObserved = 4096

// AutoObserved describes how a resource that is marked as autoObserve is being observed, or why it is
// not being observed.
type AutoObserved struct {
	Path  string `json:"path"`
	State string `json:"state"` // OBSERVED, QUIET, WAITING, REFUSED, NO_ROOM or CANCELED
	Via   string `json:"via"`   // the path that is observed or has been requested
	Text  string `json:"text"`  // a human-readable explanation of the state

	Attributes         string `json:"attributes,omitempty"`         // the attributes in effect on Via
	UnsharedAttributes string `json:"unsharedAttributes,omitempty"` // not in effect, because Via also covers other resources
	RefusedAttributes  string `json:"refusedAttributes,omitempty"`
	NextTry            string `json:"nextTry,omitempty"` // when the server retries after the device's rejection
}

// Failed reports whether the server tried to observe the resource and could not.
func (a *AutoObserved) Failed() bool { return a.State == "REFUSED" || a.State == "NO_ROOM" }

// PathAttributes holds the notification attributes of one LwM2M path, in a form such as
// "pmin=60&pmax=600".
type PathAttributes struct {
	Path lwm2m.Path
	Text string
}

// Messages is a page of the recorded message exchanges between a device and the server.
type Messages struct {
	Endpoint string
	Until    time.Time // when the recording ends; zero if recording is off
	Waits    bool      // the recording will start with the device's first message
	Since    time.Time // all messages since this time are kept; zero if there are none

	Exchanges []trace.Exchange // newest first
	More      bool             // older exchanges exist
	Registry  *model.Registry  // provides the names of resources
}

// Registration is the configuration that an operator has entered for a device, together with the
// device's ID and suspension state.
type Registration struct {
	ID        ids.Object
	Changed   time.Time
	Suspended bool
	Device    provision.Device // without its keys
}

// Taken describes an endpoint name or identity that already belongs to another device.
type Taken struct {
	Field   string     // the conflicting field of the device configuration
	Device  ids.Object // the other device; 0 if it belongs to another tenant, whose details stay hidden
	Name    string     // the other device's name
	Created time.Time
}

// Register adds a device and, if d.Path is set, puts the device into the group at that path. The group
// is created first, so that an invalid path fails before the device is added. The device joins the group last, because
// it may already exist with the attributes of another customer.
func Register(ctx context.Context, b Backend, d provision.Device, details provision.Details, once IdempotencyKey, consent ...string) (id ids.Object, err error) {
	var group ids.Object
	if d.Path != "" {
		if group, err = b.EnsureGroup(ctx, d.Path); err != nil {
			return 0, err
		}
	}
	id, err = b.Register(ctx, d, once, consent...)
	if err == nil && !details.IsEmpty() {
		err = b.MergeDetails(ctx, d.Endpoint, details)
	}
	if err != nil || group == 0 {
		return id, err
	}
	return id, b.AddChild(ctx, group, platform.ChildAssets, id, consent...)
}

// RefuseFaults converts the validation errors of a device configuration (provision.Faults) into an
// ErrUnprocessable that refers to each field by its JSON name. It returns other errors unchanged.
func RefuseFaults(err error) error {
	var faults provision.Faults
	if !errors.As(err, &faults) {
		return err
	}
	list := make([]platform.InvalidField, len(faults))
	for i, f := range faults {
		list[i] = platform.InvalidField{Field: f.Name, Reason: f.Message()}
	}
	return Refuse(ErrUnprocessable, "%v", msgcode.RejectSettings(list, isConfigurationField))
}
