package fleetview

import (
	"strings"

	"dormouse/node/api"
	"dormouse/node/transport/refusals"
)

// RejectionAdvice holds the pages' explanations of a rejection, by the code of its cause. It has those causes for which the
// API's explanation names a command.
var RejectionAdvice = map[string]string{
	refusals.UnknownEndpoint.String(): "No device with this endpoint name has been added. Add it on the page Devices.",
	refusals.Quota.String():           "The tenant has reached its limit of devices. Remove a device, or raise the quota on the page Tenants.",
	refusals.PlainCoAP.String(): "The device connected without DTLS although a key or a certificate is configured for it. " +
		"Make the device use coaps://. To allow unencrypted CoAP instead, change the device's security mode in its settings.",
	refusals.Suspended.String(): "The device or its tenant is suspended. Resume it in the menu of the device's page, or on the page Tenants. " +
		"A replaced device stays suspended unless you undo its replacement.",
	refusals.UnknownIdentity.String(): "No device has this PSK identity. Check it for typos, or add the device.",
	refusals.WrongKey.String(): "The device uses a different key than the one configured for its PSK identity. " +
		"Correct the key on the device, or in the device's settings.",
	refusals.BootstrapClosed.String(): "A client has asked for this device's key by unencrypted bootstrap, which is closed because the " +
		"device has used its key. If the device has lost its key, allow one bootstrap on the page Rejected devices.",
	refusals.UnknownCA.String(): "The certificate was issued by a CA that is unknown or not enabled for the device's tenant. " +
		"To make the tenant trust the CA, add it on the page Certificates.",
	refusals.UnprovenCA.String(): "The device has not been added, and its CA can add devices automatically only after it has been " +
		"proven or approved on the page Certificates.",
}

// explainRejection returns the pages' explanation of the cause, followed by the details of this rejection. Without such an
// explanation, it returns the API's.
func explainRejection(r *api.Refusal) string {
	advice, hasAdvice := RejectionAdvice[r.Cause]
	if !hasAdvice || r.Listener == "bootstrap" && refusals.DiffersAtBootstrap(r.Cause) {
		return r.Reason
	}
	return strings.TrimSpace(advice + " " + r.Details)
}
