package scope

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// The methods in this file are not available to limited users, and always return ErrDenied. The routes that
// need them are denied as well, so these methods are a second line of defence.

func (Backend) CreateObject(context.Context, platform.ObjectChange, api.IdempotencyKey) (none platform.ManagedObject, err error) {
	return none, ErrDenied
}

func (Backend) PlanDeletion(context.Context, []ids.Object, api.Cascade) ([]api.DeletedObject, error) {
	return nil, ErrDenied
}

func (Backend) DeleteObject(context.Context, ids.Object, api.Cascade) error {
	return ErrDenied
}

func (Backend) AddChild(context.Context, ids.Object, platform.Relation, ids.Object, ...string) error {
	return ErrDenied
}

func (Backend) AddChildren(context.Context, ids.Object, platform.Relation, []ids.Object, ...string) error {
	return ErrDenied
}

func (Backend) RemoveChildren(context.Context, ids.Object, platform.Relation, []ids.Object, ...string) (none []ids.Object, err error) {
	return none, ErrDenied
}

func (Backend) BeginRequest(context.Context, api.IdempotencyKey) (none bool, err error) {
	return none, ErrDenied
}

func (Backend) CompleteRequest(context.Context, api.IdempotencyKey) error {
	return ErrDenied
}

func (Backend) ReleaseRequest(context.Context, api.IdempotencyKey) error {
	return ErrDenied
}

func (Backend) EnsureGroup(context.Context, string) (none ids.Object, err error) {
	return none, ErrDenied
}

func (Backend) RemoveChild(context.Context, ids.Object, platform.Relation, ids.Object, ...string) error {
	return ErrDenied
}

func (Backend) NewBinary(context.Context) (none api.Upload, err error) {
	return none, ErrDenied
}

func (Backend) ReplaceBinary(context.Context, ids.Object) (none api.Upload, err error) {
	return none, ErrDenied
}

func (Backend) Binary(context.Context, ids.Object) (none api.Binary, err error) {
	return none, ErrDenied
}

func (Backend) Packages() api.Packages { return noPackages{} }

type noPackages struct{}

func (noPackages) FirmwarePackages(context.Context, string) (none api.FirmwarePackages, err error) {
	return none, ErrDenied
}

func (noPackages) FirmwarePackage(context.Context, ids.Object) (none api.FirmwarePackage, err error) {
	return none, ErrDenied
}

func (noPackages) SoftwarePackages(context.Context, string) (none api.FirmwarePackages, err error) {
	return none, ErrDenied
}

func (noPackages) SoftwarePackage(context.Context, ids.Object) (none api.FirmwarePackage, err error) {
	return none, ErrDenied
}

func (noPackages) ReviewInstallation([]byte) ([]platform.Effect, error) { return nil, ErrDenied }

func (noPackages) UpdatesUsing(context.Context, ids.Object) (none api.OpenUpdates, err error) {
	return none, ErrDenied
}

func (Backend) AddExternalID(context.Context, platform.ExternalID) error {
	return ErrDenied
}

func (Backend) RemoveExternalID(context.Context, string, string) error {
	return ErrDenied
}

func (Backend) DeleteOperation(context.Context, ids.Operation) error {
	return ErrDenied
}

func (Backend) DeleteOperations(context.Context, api.OperationFilter) error {
	return ErrDenied
}

func (Backend) Register(context.Context, provision.Device, api.IdempotencyKey, ...string) (none ids.Object, err error) {
	return none, ErrDenied
}

func (Backend) MergeDetails(context.Context, string, provision.Details) error {
	return ErrDenied
}

func (Backend) Taken(context.Context, provision.Device) (none []api.Taken, err error) {
	return none, ErrDenied
}

func (Backend) Registrations(context.Context, api.Page) (none api.List[api.Registration], err error) {
	return none, ErrDenied
}

func (Backend) Registration(context.Context, ids.Object) (none api.Registration, err error) {
	return none, ErrDenied
}

func (Backend) ChangeRegistration(context.Context, ids.Object, []byte, ...string) (none api.Registration, err error) {
	return none, ErrDenied
}

func (Backend) Suspend(context.Context, ids.Object, bool) error {
	return ErrDenied
}

func (Backend) Messages(context.Context, ids.Object, uint64, int) (none api.Messages, err error) {
	return none, ErrDenied
}

func (Backend) Record(context.Context, ids.Object, bool) (none time.Time, err error) {
	return none, ErrDenied
}

func (Backend) RenewKey(context.Context, ids.Object, string, ...string) error {
	return ErrDenied
}

func (Backend) Invalidate(context.Context, ids.Object) error {
	return ErrDenied
}

func (Backend) ReviewRelease(context.Context, string) (device ids.Object, loss api.ConfigEffect, err error) {
	return 0, loss, ErrDenied
}

func (Backend) Release(context.Context, string, ...string) error {
	return ErrDenied
}

func (Backend) MoveDevice(context.Context, ids.Object, string) error {
	return ErrDenied
}

func (Backend) Overview(context.Context) (none api.Overview, err error) {
	return none, ErrDenied
}

func (Backend) Events(context.Context, api.EventFilter, api.Page) (none api.List[platform.Event], err error) {
	return none, ErrDenied
}

func (Backend) Event(context.Context, string) (none platform.Event, err error) {
	return none, ErrDenied
}

func (Backend) ServerInstance(context.Context, ids.Object) (none uint16, err error) {
	return none, ErrDenied
}

func (Telemetry) CreateMeasurementsOnce(context.Context, []platform.Measurement, api.IdempotencyKey) (none []platform.Measurement, err error) {
	return none, ErrDenied
}

func (Telemetry) CreateMeasurements(context.Context, []platform.Measurement) (none []platform.Measurement, err error) {
	return none, ErrDenied
}

func (Telemetry) DeleteMeasurement(context.Context, string) error {
	return ErrDenied
}

func (Telemetry) DeleteMeasurements(context.Context, api.MeasurementFilter) error {
	return ErrDenied
}

func (Telemetry) CreateEvent(context.Context, platform.Event) (none platform.Event, err error) {
	return none, ErrDenied
}

func (Telemetry) UpdateEvent(context.Context, string, platform.EventChange) (none platform.Event, err error) {
	return none, ErrDenied
}

func (Telemetry) DeleteEvent(context.Context, string) error {
	return ErrDenied
}

func (Telemetry) NewEventFile(context.Context, string, bool) (none api.EventFile, err error) {
	return none, ErrDenied
}

func (Telemetry) DeleteEventFile(context.Context, string) error {
	return ErrDenied
}

func (Telemetry) DeleteEvents(context.Context, api.ReportFilter) error {
	return ErrDenied
}

func (Telemetry) CreateAlarm(context.Context, platform.Alarm) (none platform.Alarm, err error) {
	return none, ErrDenied
}

func (Telemetry) DeleteAlarms(context.Context, api.AlarmFilter) error {
	return ErrDenied
}

func (Backend) Credentials() api.Credentials { return noCredentials{} }

// noCredentials denies all access to the keys of devices.
type noCredentials struct{}

func (noCredentials) List(context.Context, api.Page) (none api.List[api.DescribedCredentials], err error) {
	return none, ErrDenied
}

func (noCredentials) Get(context.Context, string) (none api.DescribedCredentials, err error) {
	return none, ErrDenied
}

func (noCredentials) Rotate(context.Context, platform.NewCredentials, ...string) (none platform.Credentials, err error) {
	return none, ErrDenied
}

func (noCredentials) Remove(context.Context, string) error {
	return ErrDenied
}

func (noCredentials) Add(context.Context, platform.NewCredentials, bool, ...string) (none platform.Credentials, created bool, err error) {
	return none, false, ErrDenied
}
