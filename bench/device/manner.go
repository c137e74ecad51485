package device

import (
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"

	"dormouse/bench/device/fota"
)

// A Manner is how one client behaves. The zero value of each field follows the specification.
type Manner struct {
	Name      string
	Version   lwm2m.Version // of the enabler, unless the user gives another
	BlockSize int           // in bytes
	Firmware  fota.Dialect

	// Bootstrap.
	DiscoversAs10 bool // its Bootstrap-Discover says lwm2m=1.0, and lists /0 in version 1.2

	// Register and Update.
	ListedFormats     []lwm2m.Format           // a root link names these, from 1.1 on
	OmitsResourceType bool                     // that link has no rt
	OmitsBindingIn    []lwm2m.Version          // the versions in which it does not say b=U
	ObjectVersions    map[uint16]lwm2m.Version // it has and lists these from 1.1 on
	ListsAllVersions  bool                     // it also lists those that the enabler implies
	UnsortedObjects   bool
	NewList           ListTime
	QueueBinding      QueueBinding
	RaisesLifetime    bool // it takes no lifetime below its first one, and still answers 2.04

	// Formats.
	Formats       []lwm2m.Format // without an Accept it answers in the first that fits
	Preferred     lwm2m.Format   // in its Bootstrap-Request
	WriteOnly     lwm2m.Format   // it takes this one of Formats and does not answer in it; 0: none
	ReadOnly      lwm2m.Format   // it answers in this one and does not take it; 0: none
	UnknownFormat coap.Code      // for a payload that it cannot read, in place of 4.15
	UnfitAccept   coap.Code      // for an Accept that it has but that cannot hold the values, in place of 4.06
	MaxRecords    int            // of SenML CBOR in either direction; more get 5.00
	NeedsTimeTag  bool           // a Time in any CBOR format gets 4.00 without a tag
	TaggedSenML   coap.Code      // the refusal of a Time with a tag in SenML CBOR
	UntaggedCBOR  coap.Code      // the refusal of a Time without a tag in plain CBOR

	// Requests.
	ForgetsAnswers    bool // it carries out a retransmitted request again
	IgnoresComposite  bool // FETCH and iPATCH get an empty ACK, and never an answer
	MaxCompositePaths int  // of a Read-Composite or Observe-Composite; more get 5.00
	DropsExtraPaths   bool // it leaves out those beyond MaxCompositePaths instead
	RefusesDeleteAll  bool // Bootstrap-Delete of the root gets 4.05, as object 5 cannot be deleted

	// Create.
	CreateWithoutID     CreateWithoutID
	CreateWithoutValues coap.Code // the answer to a record of SenML that names only the instance
	CreatesDespiteError bool      // it makes that instance all the same
	RefusesEmptyCreate  bool      // a Create without any value gets 4.00 in all formats
	CreateExisting      coap.Code // for an ID that is taken, in place of 4.00; with 2.01 it overwrites the values
	CreateSingle        coap.Code // for an object with a single instance, in place of 4.05
	OmitsLocation       bool      // its 2.01 has no location if the server chose the ID

	// Observations.
	MaxObservations       int  // more get 5.00
	Confirmable           bool // notifications are CON
	RepeatsObserveNumber  bool // a notification that only pmax causes has the number of the one before it
	ObserveIgnoresAccept  bool
	NoObserveComposite    bool     // 4.05
	ChecksObserveQuery    bool     // attributes there get 4.00 before 1.2; from 1.2 on, unknown ones count as in a Write-Attributes
	Attributes            []string // the names that it knows; nil: those of its version
	IgnoresUnknown        bool     // it passes over other attributes, in place of 4.00
	RefusesPminAbovePmax  bool     // 4.00, if both are at the same path
	MaxAttributes         int      // at all paths together; more get 5.00
	MaxPathsWithAttribute int      // more get 5.00

	// Unset are the resources that are 0 because no application has set them.
	Unset []lwm2m.Path
}

// ListTime is when a device sends its object list after a Create or Delete.
type ListTime uint8

// Times of a new object list.
const (
	AtOnce ListTime = iota
	WithNextUpdate
	WithNextRegister
)

// QueueBinding is what a device of 1.1 or 1.2 does if a bootstrap server gives it a binding with Q.
type QueueBinding uint8

// Ways to take a binding with Q.
const (
	KeepsQ         QueueBinding = iota // it registers with that binding
	IgnoresQ                           // it registers without the Q
	TurnsQIntoFlag                     // it registers without the Q, and with the parameter Q
	RefusesQ                           // Bootstrap-Finish gets 4.06
)

// CreateWithoutID is what a device does with values for a new instance that has no ID.
type CreateWithoutID uint8

// Ways to take a Create without an ID.
const (
	ChoosesID CreateWithoutID = iota
	TakesZero                 // in TLV it takes them for instance 0; other formats get 4.00
	NeedsID                   // TLV gets 5.01
)

// FindManner returns the manner of that name. The empty name has the zero Manner.
func FindManner(name string) (m *Manner, found bool) {
	if i := slices.IndexFunc(Manners, func(m Manner) bool { return m.Name == name }); i >= 0 {
		return &Manners[i], true
	}
	return &Manner{}, name == ""
}

// FormatsIn returns the formats that the client has if it is built for a version of the enabler.
// Each build for 1.0 has TLV.
func (m *Manner) FormatsIn(v lwm2m.Version) []lwm2m.Format {
	formats := slices.DeleteFunc(slices.Clone(m.Formats), func(f lwm2m.Format) bool { return v.Less(formatSince[f]) })
	if v == lwm2m.V1_0 && !slices.Contains(formats, lwm2m.FormatTLV) {
		formats = slices.Insert(formats, 0, lwm2m.FormatTLV)
	}
	return formats
}

var formatSince = map[lwm2m.Format]lwm2m.Version{
	lwm2m.FormatCBOR: lwm2m.V1_1, lwm2m.FormatSenMLCBOR: lwm2m.V1_1, lwm2m.FormatSenMLJSON: lwm2m.V1_1,
	lwm2m.FormatLwM2MCBOR: lwm2m.V1_2,
}
