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

// planStoppingUpdates finds the updates that would install a package, a version or a file that is about to be deleted.
func (s *site) planStoppingUpdates(r *http.Request, id ids.Object) (open api.OpenUpdates, plan api.Plan, err error) {
	open, err = s.in(r).Packages().UpdatesUsing(r.Context(), id)
	if err != nil || len(open.Jobs)+len(open.Operations) == 0 {
		return open, plan, err
	}
	if callerOf(r).Must(access.OperationCreate) != nil {
		return open, plan, api.Refuse(api.ErrConflict, "Updates still install this package, and you lack the permission to stop them.")
	}
	for _, job := range open.Jobs {
		plan.Targets = append(plan.Targets, platform.Target{Kind: "rollout", ID: fmt.Sprint(job)})
	}
	for _, op := range open.Operations {
		plan.Targets = append(plan.Targets, platform.Target{Kind: "operation", ID: op.String()})
	}
	jobs, updates := int64(len(open.Jobs)), int64(len(open.Operations))
	plan.Effects = []platform.Effect{{
		Code: api.StopUpdates,
		Message: fmt.Sprintf("The package is in use, so deleting it permanently stops these updates. Campaigns and bulk operations: %d. "+
			"Updates of single devices: %d. Devices that have been told to install the package still do so.", jobs, updates),
		Counts: map[string]int64{"rollouts": jobs, "updates": updates},
	}}
	return open, plan, nil
}

// stopUpdates stops the updates that planStoppingUpdates has found.
func (s *site) stopUpdates(r *http.Request, open api.OpenUpdates) (err error) {
	if len(open.Jobs)+len(open.Operations) == 0 {
		return nil
	}
	ctx := r.Context()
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
