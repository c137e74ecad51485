package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/services"
)

// packageRoutes returns the API routes that read the firmware and software repositories.
func (s *site) packageRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "listFirmwarePackages", method: "GET", path: api.PackagesPath, serve: need(access.InventoryRead, s.listPackages), scope: denied,
			summary: "List firmware packages with their versions", query: "deviceType", answer: firmwarePackagesSchema},
		{id: "getFirmwarePackage", method: "GET", path: api.PackagesPath + "/{id}", serve: need(access.InventoryRead, onObject(s.getPackage)), scope: denied,
			summary: "Show a firmware package with its file sizes, digests and updates in progress", answer: firmwarePackageSchema},
		{id: "listSoftwarePackages", method: "GET", path: platform.SoftwarePath, serve: need(access.InventoryRead, s.listSoftware), scope: denied,
			summary: "List the components and packages of the software repository with their versions", query: "deviceType", answer: firmwarePackagesSchema},
		{id: "getSoftwarePackage", method: "GET", path: platform.SoftwarePath + "/{id}", serve: need(access.InventoryRead, onObject(s.getSoftware)), scope: denied,
			summary: "Show a software component or package with its file sizes, digests and updates in progress", answer: firmwarePackageSchema},
	})
}

var (
	firmwarePackageSchema  = schemaOf[api.FirmwarePackage]("FirmwarePackage", nil).member("versions", firmwareVersionSchema)
	firmwarePackagesSchema = schemaOf[api.FirmwarePackages]("FirmwarePackages", nil).member("packages", firmwarePackageSchema)
	firmwareVersionSchema  = schemaOf[api.FirmwareVersion]("FirmwareVersion", notes{
		"versionResource": "The resource in which a device reports this version, if that resource is not /3/0/3.",
		"dependency":      "The version that a patch applies to.",
		"updates":         "The number of updates in progress. Omitted in the list of packages.",
		"file":            "The stored inventory file that the URL refers to, if any. Omitted in the list of packages.",
	})
)

func (s *site) listPackages(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return listRepository(r, s.in(r).Packages().FirmwarePackages)
}

func (s *site) listSoftware(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return listRepository(r, s.in(r).Packages().SoftwarePackages)
}

func (s *site) getSoftware(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	p, err := s.in(r).Packages().SoftwarePackage(r.Context(), id)
	return jsonAnswer("", p, err)
}

func listRepository(r *http.Request, read func(context.Context, string) (api.FirmwarePackages, error)) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	deviceType := q.text("deviceType")
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := read(r.Context(), deviceType)
	return jsonAnswer("", list, err)
}

func (s *site) getPackage(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	p, err := s.in(r).Packages().FirmwarePackage(r.Context(), id)
	return jsonAnswer("", p, err)
}

// stopUpdatesUsing stops the updates that would install a package, a version or a file that is about to be deleted. It
// requires a confirmation if there are any.
func (s *site) stopUpdatesUsing(r *http.Request, id ids.Object) error {
	ctx := r.Context()
	open, err := s.in(r).Packages().UpdatesUsing(ctx, id)
	if err != nil || len(open.Jobs)+len(open.Operations) == 0 {
		return err
	}
	if callerOf(r).Must(access.OperationCreate) != nil {
		return api.Refuse(api.ErrConflict, "Updates still install this package, and you lack the permission to stop them.")
	}
	jobs, updates := int64(len(open.Jobs)), int64(len(open.Operations))
	err = api.RequireConfirmation(ctx, platform.Effect{
		Code: api.StopUpdates,
		Message: fmt.Sprintf("The package is in use, so deleting it permanently stops these updates. Campaigns and bulk operations: %d. "+
			"Updates of single devices: %d. Devices that have been told to install the package still do so.", jobs, updates),
		Counts: map[string]int64{"rollouts": jobs, "updates": updates},
	})
	if err != nil {
		return err
	}
	defer s.audit(r, access.Record{Activity: "firmware.withdrawn", What: r.URL.Path, Before: open})
	for _, job := range open.Jobs {
		err = s.CancelJob(ctx, callerOf(r).Tenant, job)
		if err != nil && !errors.Is(err, api.ErrNotFound) {
			return err
		}
	}
	for _, op := range open.Operations {
		_, err = s.in(r).UpdateOperation(ctx, op, platform.OperationChange{Status: platform.Failed, Reason: "cancelled, because the package was deleted"})
		isTooLate := errors.Is(err, api.ErrConflict) || errors.Is(err, api.ErrUnprocessable) || errors.Is(err, api.ErrNotFound)
		if err != nil && !isTooLate {
			return err
		}
	}
	return nil
}

// deleteAndAudit deletes a managed object, after it has stopped the updates that would install that object. It records
// the devices that a cascade has deleted in the audit log.
func (s *site) deleteAndAudit(r *http.Request, id ids.Object, c api.Cascade) error {
	err := s.stopUpdatesUsing(r, id)
	if err != nil {
		return err
	}
	var deleted services.Deletions
	err = s.in(r).DeleteObject(services.WithDeletions(r.Context(), &deleted), id, c)
	if deleted.Count > 0 { // also if the request has failed or timed out after deleting some
		s.audit(r, access.Record{Activity: "devices.deletedByCascade", What: r.URL.Path, Before: deleted})
	}
	return err
}
