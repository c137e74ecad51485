package device

import (
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"

	"dormouse/bench/device/fota"
)

// basicAttributes are those of LwM2M 1.0.
var basicAttributes = []string{"pmin", "pmax", "gt", "lt", "st"}

// Manners are the clients whose manners are known. Nobody may change them.
var Manners = []Manner{
	{
		Name: "zephyr", Version: lwm2m.V1_1, BlockSize: 512, Firmware: fota.Zephyr,

		ListedFormats: []lwm2m.Format{lwm2m.FormatSenMLCBOR}, OmitsResourceType: true, OmitsBindingIn: []lwm2m.Version{lwm2m.V1_0},
		ObjectVersions:  map[uint16]lwm2m.Version{3: lwm2m.V1_0},
		UnsortedObjects: true, QueueBinding: IgnoresQ, RaisesLifetime: true,

		Formats:   []lwm2m.Format{lwm2m.FormatSenMLCBOR, lwm2m.FormatCBOR, lwm2m.FormatOpaque, lwm2m.FormatText},
		Preferred: lwm2m.FormatSenMLCBOR, MaxRecords: 30, TaggedSenML: coap.InternalServerError,

		ForgetsAnswers: true, MaxCompositePaths: 6, DropsExtraPaths: true,

		CreateWithoutID: NeedsID, CreateWithoutValues: coap.NotFound, CreatesDespiteError: true,
		CreateExisting: coap.Created, CreateSingle: coap.InternalServerError,

		MaxObservations: 10, Confirmable: true,
		Attributes: basicAttributes, IgnoresUnknown: true, RefusesPminAbovePmax: true, MaxAttributes: 20,

		Unset: []lwm2m.Path{
			lwm2m.NewPath(4, 0, 2), lwm2m.NewPath(4, 0, 3), lwm2m.NewPath(4, 0, 8), lwm2m.NewPath(4, 0, 9), lwm2m.NewPath(4, 0, 10),
			lwm2m.NewPath(6, 0, 0), lwm2m.NewPath(6, 0, 1), lwm2m.NewPath(6, 0, 2), lwm2m.NewPath(6, 0, 3), lwm2m.NewPath(6, 0, 5),
		},
	},
	{
		Name: "anjay-lite", Version: lwm2m.V1_2, Firmware: fota.AnjayLite,

		ObjectVersions:   map[uint16]lwm2m.Version{3: lwm2m.V1_0, 5: lwm2m.V1_0},
		ListsAllVersions: true, NewList: WithNextRegister, QueueBinding: RefusesQ,

		Formats: []lwm2m.Format{
			lwm2m.FormatLwM2MCBOR, lwm2m.FormatSenMLCBOR, lwm2m.FormatCBOR, lwm2m.FormatOpaque, lwm2m.FormatText, lwm2m.FormatTLV,
		},
		Preferred: lwm2m.FormatSenMLCBOR, WriteOnly: lwm2m.FormatTLV, UnfitAccept: coap.BadRequest, NeedsTimeTag: true,

		MaxCompositePaths: 5, RefusesDeleteAll: true,

		CreateWithoutID: TakesZero, CreateWithoutValues: coap.BadRequest, CreateSingle: coap.InternalServerError, OmitsLocation: true,

		MaxObservations: 10, ObserveIgnoresAccept: true, NoObserveComposite: true, ChecksObserveQuery: true,
		IgnoresUnknown: true, MaxPathsWithAttribute: 10,
	},
	{
		Name: "anjay", Version: lwm2m.V1_2, Firmware: fota.Anjay,

		OmitsBindingIn: []lwm2m.Version{lwm2m.V1_0, lwm2m.V1_1, lwm2m.V1_2},
		NewList:        WithNextUpdate, QueueBinding: TurnsQIntoFlag,

		Formats: []lwm2m.Format{
			lwm2m.FormatText, lwm2m.FormatSenMLCBOR, lwm2m.FormatTLV, lwm2m.FormatSenMLJSON, lwm2m.FormatLwM2MCBOR,
			lwm2m.FormatCBOR, lwm2m.FormatOpaque, lwm2m.FormatJSON,
		},
		Preferred: lwm2m.FormatSenMLCBOR, ReadOnly: lwm2m.FormatJSON,

		ForgetsAnswers: true,

		ChecksObserveQuery: true,
	},
	{
		Name: "wakaama", Version: lwm2m.V1_1, Firmware: fota.Wakaama,

		ListedFormats: []lwm2m.Format{lwm2m.FormatSenMLJSON}, ObjectVersions: map[uint16]lwm2m.Version{1: lwm2m.V1_1}, QueueBinding: TurnsQIntoFlag,

		Formats:   []lwm2m.Format{lwm2m.FormatTLV, lwm2m.FormatSenMLJSON, lwm2m.FormatJSON, lwm2m.FormatOpaque, lwm2m.FormatText},
		Preferred: lwm2m.FormatSenMLJSON, UnknownFormat: coap.NotAcceptable,

		ForgetsAnswers: true, IgnoresComposite: true,

		RefusesEmptyCreate: true, CreateExisting: coap.NotAcceptable,

		Attributes: basicAttributes,
	},
	{
		Name: "leshan", Version: lwm2m.V1_1, BlockSize: 512, DiscoversAs10: true,

		ListedFormats:  []lwm2m.Format{lwm2m.FormatCBOR, lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR, lwm2m.FormatTLV, lwm2m.FormatJSON},
		ObjectVersions: map[uint16]lwm2m.Version{3: lwm2m.V1_2}, QueueBinding: IgnoresQ,

		Formats: []lwm2m.Format{
			lwm2m.FormatTLV, lwm2m.FormatSenMLCBOR, lwm2m.FormatSenMLJSON, lwm2m.FormatJSON,
			lwm2m.FormatCBOR, lwm2m.FormatOpaque, lwm2m.FormatText,
		},
		Preferred: lwm2m.FormatSenMLCBOR, UnfitAccept: coap.InternalServerError,
		TaggedSenML: coap.BadRequest, UntaggedCBOR: coap.InternalServerError,

		CreateWithoutValues: coap.BadRequest, CreateSingle: coap.BadRequest, OmitsLocation: true,

		Confirmable: true, RepeatsObserveNumber: true, RefusesPminAbovePmax: true,
	},
}
