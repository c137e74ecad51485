package web

import "strings"

// PrivateKeyField names the only field of the kind provision.KindKey whose value is not written in hex digits.
const PrivateKeyField = "x509ClientPrivateKey"

// ServersField names the JSON field that holds a device's list of servers. This field is missing from provision.Fields,
// so forms must add it themselves.
const ServersField = "servers"

// RegistrationLabels holds the labels of the fields of a device configuration, by JSON name. Forms show the JSON name for a
// field that has no label.
var RegistrationLabels = map[string]string{
	"endpointId": "Endpoint name", "name": "Name", "type": "Type", "path": "Group", ServersField: "Several servers",
	"securityMode": "Security", "lwm2mPskId": "Key identity", "lwm2mPskKey": "Key",
	"bootstrapSecurityMode": "Security of the bootstrap", "bootstrapPskId": "Bootstrap identity",
	"bootstrapPskKey": "Bootstrap key",
	"lwm2mServerUri":  "LwM2M server address", "generateBootstrapServerConfig": "Write the bootstrap account, too",
	"bootstrapShortServerId": "Short ID of the bootstrap server", "registrationLifetime": "Lifetime",
	"defaultMinimumPeriod": "Shortest time between notifications",
	"defaultMaximumPeriod": "Longest time between notifications",
	"serverPublicKey":      "Public key of the server", "lwm2mShortServerId": "Short server ID",
	"securityInstanceOffset": "First Security instance",
	"bindingMode":            "Binding", "notificationIfDisabled": "Keep notifications while offline",
	"disableTimeout":                 "Disable timeout",
	"awakeTimeRegistrationParameter": "Awake time after a message", "lwm2mRequestTimeout": "Time for an answer",
	"binaryDeliveryEncoding": "Files are written as", "serializationFormat": "Values are written as",
	"enableResourceLevelTimestamp":           "Use the time in the Timestamp resources",
	"c8y_GenericUI_retainOldValuesIfError":   "Keep a value that cannot be read",
	"availabilityRequiredInterval":           "Lost after a silence of",
	"autoManageAvailabilityRequiredInterval": "Lost when the lifetime is over",
	"disableInternalObjectInstanceActions":   "Turn off the built-in actions of objects 3, 4 and 6",
	"logLevel":                               "Events that are kept",
	"fwUpdateDeliveryMethod":                 "Firmware is delivered by",
	"fwUpdateSupportedDeviceProtocol":        "Firmware is fetched by",
	"fwUpdateResetMechanism":                 "Firmware is reset by",
	"fwResetStateMachineOnStart":             "An update begins with a reset",
	"fwUpdateURL":                            "Address of the firmware",
	"x509ClientCertificate":                  "Device certificate", "rawPublicKey": "Device public key",
	"bootstrapRawPublicKey":       "Device public key for bootstrap",
	PrivateKeyField:               "Private key to send to the device",
	"x509CertificateUsage":        "How the device verifies the server",
	"keepFormerKey":               "Keep the former key until the new one is used",
	"disableFirmwareStateMachine": "Turn off managed firmware updates",
	"wakeNumber":                  "Number for waking",
}

// NameWakeNumber rewords the reason why a device was not woken, which names the API's field. It reads stored data: the
// operation has that reason only as a text, which an earlier release may have written.
func NameWakeNumber(reason string) string {
	return strings.ReplaceAll(reason, "wakeNumber", "number for waking")
}
