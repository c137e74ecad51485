package admin

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/internal/services"
)

// packageRoutes returns the API routes that read the firmware and software repositories.
func (s *site) packageRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "listFirmwarePackages", method: "GET", path: backend.PackagesPath, serve: need(access.InventoryRead, s.listPackages), scope: denied,
			summary: "List firmware packages with their versions", query: "deviceType", answer: firmwarePackagesSchema},
		{id: "getFirmwarePackage", method: "GET", path: backend.PackagesPath + "/{id}", serve: need(access.InventoryRead, onObject(s.getPackage)), scope: denied,
			summary: "Show a firmware package with its file sizes, digests and updates in progress", answer: firmwarePackageSchema},
		{id: "listSoftwarePackages", method: "GET", path: platform.SoftwarePath, serve: need(access.InventoryRead, s.listSoftware), scope: denied,
			summary: "List the components and packages of the software repository with their versions", query: "deviceType", answer: firmwarePackagesSchema},
		{id: "getSoftwarePackage", method: "GET", path: platform.SoftwarePath + "/{id}", serve: need(access.InventoryRead, onObject(s.getSoftware)), scope: denied,
			summary: "Show a software component or package with its file sizes, digests and updates in progress", answer: firmwarePackageSchema},
	})
}

var (
	firmwarePackageSchema  = schemaOf[backend.FirmwarePackage]("FirmwarePackage", nil).member("versions", firmwareVersionSchema)
	firmwarePackagesSchema = schemaOf[backend.FirmwarePackages]("FirmwarePackages", nil).member("packages", firmwarePackageSchema)
	firmwareVersionSchema  = schemaOf[backend.FirmwareVersion]("FirmwareVersion", notes{
		"versionResource": "The resource in which a device reports this version, if that resource is not /3/0/3.",
		"dependency":      "The version that a patch applies to.",
		"updates":         "The number of updates in progress. Omitted in the list of packages.",
		"file":            "The stored inventory file that the URL refers to, if any. Omitted in the list of packages.",
	})
)

func (s *site) listPackages(_ http.ResponseWriter, r *http.Request) (answer, error) {
	return listRepository(r, s.in(r).FirmwarePackages)
}

var errNoSoftware = backend.Refuse(backend.ErrNotFound, "This server has no software repository.")

func (s *site) listSoftware(_ http.ResponseWriter, r *http.Request) (answer, error) {
	software, has := s.in(r).(backend.Software)
	if !has {
		return answer{}, errNoSoftware
	}
	return listRepository(r, software.SoftwarePackages)
}

func (s *site) getSoftware(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	software, has := s.in(r).(backend.Software)
	if !has {
		return answer{}, errNoSoftware
	}
	p, err := software.SoftwarePackage(r.Context(), id)
	return jsonAnswer("", p, err)
}

func listRepository(r *http.Request, read func(context.Context, string) (backend.FirmwarePackages, error)) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	deviceType := q.text("deviceType")
	if q.err != nil {
		return answer{}, q.err
	}
	list, err := read(r.Context(), deviceType)
	return jsonAnswer("", list, err)
}

func (s *site) getPackage(_ http.ResponseWriter, r *http.Request, id ids.Object) (answer, error) {
	p, err := s.in(r).FirmwarePackage(r.Context(), id)
	return jsonAnswer("", p, err)
}

// countUpdatesTimeout is the timeout for counting the firmware updates that use a package, which is done to warn a
// client that deletes the package.
const countUpdatesTimeout = 5 * time.Second

// deleteAndWarn deletes a managed object, and warns the client if the object is a package that running
// firmware updates use. The warning is sent in the Warning header, because Cumulocity clients expect status
// 204, which has no body. A failure to count those updates does not prevent the deletion, since running
// updates keep access to their file anyway.
func (s *site) deleteAndWarn(w http.ResponseWriter, r *http.Request, id ids.Object, c backend.Cascade) error {
	ctx, cancel := context.WithTimeout(r.Context(), countUpdatesTimeout)
	defer cancel()
	updates, _ := s.in(r).UpdatesUsing(ctx, id)
	var deleted services.Deletions
	err := s.in(r).DeleteObject(services.WithDeletions(r.Context(), &deleted), id, c)
	if deleted.Count > 0 { // also if the request has failed or timed out after deleting some
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), s.timeout)
		defer cancel()
		s.audit(r.WithContext(ctx), access.Record{Activity: "devices.deletedByCascade", What: r.URL.Path, Before: deleted})
	}
	if err != nil {
		return err
	}
	if updates > 0 {
		w.Header().Set("Warning", fmt.Sprintf(`299 - "Firmware updates in progress with this package: %d. They continue unless you cancel them."`, updates))
		s.logger.Warn("a firmware package in use was deleted", "tenant", callerOf(r).Tenant, "object", id, "updates", updates)
	}
	return nil
}
