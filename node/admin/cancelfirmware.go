package admin

import (
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// cancelFirmwareRoutes returns the API route that cancels a firmware update. It has the same path as in
// Cumulocity's LwM2M agent.
func (s *site) cancelFirmwareRoutes() []route {
	return inArea("lwm2m", []route{
		{id: "cancelFirmwareUpdate", method: "PUT", path: "/service/lwm2m-agent/shell/{tenant}/{id}/cancelFirmwareUpdate", serve: need(access.OperationCreate, withInput(s.deviceNamed, s.cancelFirmware)), scope: denied,
			summary: "Cancel the firmware update of a device; responds with 409 if the device has already been told to install, or to uninstall the previous version", answer: operationSchema, audit: "firmware.cancelled",
			quotaFree: true},
	})
}

// cancelFirmware cancels the operation of a device's running firmware update or, if no update is
// running, of its next pending update. It returns ErrNotFound if there is neither.
func (s *site) cancelFirmware(_ http.ResponseWriter, r *http.Request, device ids.Object) (answer, error) {
	if tenant := callerOf(r).Tenant; r.PathValue("tenant") != tenant {
		return answer{}, api.Refuse(api.ErrNotFound, "The URL specifies the tenant %q, but you are acting in the tenant %q.", r.PathValue("tenant"), tenant)
	}
	active := api.OperationFilter{Device: device, HasDevice: true}.With(platform.Executing).With(platform.Pending)
	list, err := s.in(r).Operations(r.Context(), active, api.Page{Size: platform.MaxPageSize})
	if err != nil {
		return answer{}, err
	}
	for _, op := range list.Items {
		status, hasJob := op.Fragments.FirmwareStatus()
		running := hasJob && status.Ended.IsZero()
		if running || op.Fragments.Get(platform.FirmwareFragment) != nil || op.Fragments.SoftwareUpdate() != nil {
			ended, err := s.in(r).UpdateOperation(r.Context(), op.ID, platform.OperationChange{Status: platform.Failed, Reason: "cancelled"})
			return operationAnswer(r, http.StatusOK, &ended), err
		}
	}
	return answer{}, api.Refuse(api.ErrNotFound, "Device %s has no running or pending firmware update.", device)
}
