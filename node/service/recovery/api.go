package recovery

import (
	"context"
	"fmt"
	"io"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// The paths of the two routes, and the media type of the history.
const (
	DevicesPath  = "/recovery/devices"
	HistoryPath  = "/recovery/history"
	HistoryMedia = "application/octet-stream"
)

// MaxRequest is the size in bytes of the largest Request, which must have room for a gateway with all its end devices.
const MaxRequest = 32 << 20

// The codes that confirm the effects of a recovery.
const (
	ConfirmRecovery       = "recover-devices"
	ConfirmUnverifiedKeys = "unverified-keys"
	ConfirmOtherTenant    = "other-tenant"
)

// Cluster is the side of a recovery that one tenant of the running cluster carries out.
type Cluster interface {
	Recover(ctx context.Context, r *Request) (Result, error)
	// RecoverHistory stores a stream of history for the unfinished devices in it, and finishes them. If includesExisting is
	// true, it also adds to the history of other devices.
	RecoverHistory(ctx context.Context, stream io.Reader, includesExisting bool) (HistoryResult, error)
}

// Request has devices from a backup, and the groups above them.
type Request struct {
	Backup        time.Time `json:"backup"`
	TenantCreated time.Time `json:"tenantCreated,omitzero"`
	Devices       []Device  `json:"devices,omitempty"`
	Groups        []Group   `json:"groups,omitempty"`
	Members       *Members  `json:"members,omitempty"`
	// FindPartners has the devices for which the result lists Partners.
	FindPartners []Reference `json:"findPartners,omitempty"`

	DryRun                bool `json:"dryRun,omitempty"`
	WithoutUnverifiedKeys bool `json:"withoutUnverifiedKeys,omitempty"`
	FillsExisting         bool `json:"existing,omitempty"` // history follows also for the devices that exist

	IsOtherTenant bool        `json:"-"` // the route derives it from TenantCreated; see Result
	Consent       api.Consent `json:"-"` // the route takes it from the router
}

// Device is a device from a backup. It has Records if it is an LwM2M device, and otherwise Object.
type Device struct {
	ID          ids.Object            `json:"id,string"`
	Records     *endpoint.SavedDevice `json:"records,omitempty"`
	Object      []byte                `json:"object,omitempty"`
	Links       []Link                `json:"links,omitempty"`
	ExternalIDs []ExternalID          `json:"externalIds,omitempty"`
	Partners    []Reference           `json:"partners,omitempty"` // from the result of an earlier request
}

// Reference names a device.
type Reference struct {
	ID ids.Object `json:"id,string"`
}

// Partner is a present device whose record names the device Of as its predecessor or successor.
type Partner struct {
	ID ids.Object `json:"id,string"`
	Of ids.Object `json:"of,string"`
}

// Group is a device group from a backup.
type Group struct {
	ID         ids.Object `json:"id,string"`
	Object     []byte     `json:"object"`
	Parents    []Link     `json:"parents,omitempty"`
	IsSelected bool       `json:"selected,omitempty"` // it returns even if no device needs it

	ExternalIDs []ExternalID `json:"externalIds,omitempty"` // they return with the group's last Members
}

// Members has some of the members that a selected group has in the backup. If the recovery has created the group again,
// those that still exist rejoin it, unless they may have been handed over to somebody else since the backup.
type Members struct {
	Group   ids.Object `json:"group,string"`
	Objects []Member   `json:"objects,omitempty"`
	HasMore bool       `json:"more,omitempty"` // another request follows, so the group stays unfinished
}

// Member is a direct member of a group.
type Member struct {
	ID          ids.Object `json:"id,string"`
	Group       []byte     `json:"group,omitempty"`     // the record of a subgroup
	IsInherited bool       `json:"inherited,omitempty"` // the device is a member only because it has replaced one
	Parents     []Parent   `json:"parents,omitempty"`   // all groups that it has in the backup
	Erased      time.Time  `json:"erased,omitzero"`     // when its last erasure before the backup began
}

// Parent is a group, or another object, that has a Member as a child asset in the backup.
type Parent struct {
	ID   ids.Object `json:"id,string"`
	Name string     `json:"name,omitempty"`
}

// Link is a relation to another managed object.
type Link struct {
	Relation platform.Relation `json:"relation"`
	Other    ids.Object        `json:"other,string"`
}

// ExternalID is a name that another system has for a device or a group.
type ExternalID struct {
	Type string `json:"type"`
	ID   string `json:"externalId"`
}

// Status says what a request does with a device.
type Status string

// The values of Status.
const (
	Returns     Status = "returns"
	Unfinished  Status = "unfinished" // an earlier request has brought it back, and its history is not complete
	Exists      Status = "exists"
	OtherTenant Status = "otherTenant"
	Blocked     Status = "blocked" // the notes say why it cannot return
)

// IsRecovered reports whether the device gets its groups, external IDs and history.
func (s Status) IsRecovered() bool { return s == Returns || s == Unfinished }

// Outcome describes one device of a Request.
type Outcome struct {
	ID     ids.Object `json:"id,string"`
	Name   string     `json:"name"`
	Status Status     `json:"status"`
	Notes  []string   `json:"notes,omitempty"` // what could not be recovered

	// The remaining fields are set only with the status Returns.
	HasEndedKey      bool `json:"endedKey,omitempty"`
	HasUnverifiedKey bool `json:"unverifiedKey,omitempty"`
	LacksKey         bool `json:"withoutKey,omitempty"`
	IsSuspended      bool `json:"suspended,omitempty"`
	WithheldAlarms   int  `json:"withheldAlarms,omitempty"`  // see endpoint.ErasurePlan
	ClosesBootstrap  bool `json:"closesBootstrap,omitempty"` // see endpoint.Returning.ClosesPlainBootstrap
}

// ReturnedGroup is a group that a request creates again, or that an interrupted recovery has left unfinished.
type ReturnedGroup struct {
	ID   ids.Object `json:"id,string"` // in the backup
	Name string     `json:"name"`
}

// Result says what a Request has done or, after a dry run, would do.
type Result struct {
	Devices  []Outcome         `json:"devices"`
	Groups   []ReturnedGroup   `json:"groups,omitempty"`  // each after its parents
	Members  int64             `json:"members,omitempty"` // the existing objects that rejoin a group
	Notes    []string          `json:"notes,omitempty"`   // about the members and external IDs that a group does not get back
	Losses   []platform.Effect `json:"losses,omitempty"`  // the expiry of the members' data
	Partners []Partner         `json:"partners,omitempty"`
	// IsOtherTenant says that the tenant in the backup was removed, and that the present one only has the same ID.
	IsOtherTenant bool `json:"otherTenant,omitempty"`
}

// HistoryResult counts what a stream of history contained.
type HistoryResult struct {
	Devices  int64 `json:"devices"`  // whose history was accepted
	Readings int64 `json:"readings"` // that were added
	Reports  int64 `json:"reports"`  // the events and alarms that were added
	Present  int64 `json:"present"`  // the items for whose time something was stored already
	Expired  int64 `json:"expired"`
	Erased   int64 `json:"erased"`
	Refused  int64 `json:"refused"` // the readings beyond the limit for one millisecond
}

func (h *HistoryResult) include(other HistoryResult) {
	h.Devices += other.Devices
	h.Readings += other.Readings
	h.Reports += other.Reports
	h.Present += other.Present
	h.Expired += other.Expired
	h.Erased += other.Erased
	h.Refused += other.Refused
}

// Summary adds up the results of requests.
type Summary struct {
	Devices map[Status]int64
	Groups  map[ids.Object]string // the names of those that return
	Members int64
	Losses  []platform.Effect

	EndedKeys, UnverifiedKeys, WithoutKey, Suspended, ClosedBootstraps int64 // these count devices
	WithheldAlarms                                                     int64
	IsOtherTenant                                                      bool
}

// Include adds the result of one request.
func (s *Summary) Include(r *Result) {
	if s.Devices == nil {
		s.Devices = map[Status]int64{}
		s.Groups = map[ids.Object]string{}
	}
	count := func(counter *int64, applies bool) {
		if applies {
			*counter++
		}
	}
	for _, o := range r.Devices {
		s.Devices[o.Status]++
		count(&s.EndedKeys, o.HasEndedKey)
		count(&s.UnverifiedKeys, o.HasUnverifiedKey)
		count(&s.WithoutKey, o.LacksKey)
		count(&s.Suspended, o.IsSuspended)
		count(&s.ClosedBootstraps, o.ClosesBootstrap)
		s.WithheldAlarms += int64(o.WithheldAlarms)
	}
	for _, g := range r.Groups {
		s.Groups[g.ID] = g.Name
	}
	s.Members += r.Members
	s.Losses = append(s.Losses, r.Losses...)
	s.IsOtherTenant = s.IsOtherTenant || r.IsOtherTenant
}

// Effects returns what the user must confirm before the previewed requests are carried out. The argument fills says that
// existing devices get history.
func (s *Summary) Effects(withoutUnverifiedKeys, fills bool) (effects []platform.Effect) {
	returning := s.Devices[Returns]
	add := func(code string, devices int64, message string) {
		effects = append(effects, platform.Effect{Code: code, Message: message, Counts: map[string]int64{"devices": devices}})
	}
	if returning > 0 || len(s.Groups) > 0 {
		add(ConfirmRecovery, returning, fmt.Sprintf("This brings back %s and %s.", human.Count(returning, "deleted device"), human.Count(len(s.Groups), "group")))
	}
	if s.Members > 0 {
		add(ConfirmRecovery, s.Members, fmt.Sprintf("This returns %s to the recovered groups.", human.Count(s.Members, "existing member")))
	}
	if fills && s.Devices[Exists] > 0 {
		add(ConfirmRecovery, s.Devices[Exists], fmt.Sprintf("This adds history from the backup to %s.", human.Count(s.Devices[Exists], "existing device")))
	}
	if len(effects) > 0 && s.IsOtherTenant {
		add(ConfirmOtherTenant, returning, "The tenant in the backup was removed, so a newer tenant with the same ID would get its keys and data.")
	}
	if s.UnverifiedKeys > 0 && !withoutUnverifiedKeys {
		add(ConfirmUnverifiedKeys, s.UnverifiedKeys, fmt.Sprintf("For %s, the server cannot rule out that a key was replaced after the backup. "+
			"If such a key has leaked, anybody who has it could connect as the device.", human.Count(s.UnverifiedKeys, "device")))
	}
	return append(effects, s.Losses...)
}
