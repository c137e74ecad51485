package provision

import (
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/query"
)

// Bounds of fields. Those of credentials and endpoint names are where these are
// used without a registration, too.
const (
	maxName        = 1024      // bytes of a name, type or group path
	maxURI         = 255       // bytes: the range of /0/x/0 and /5/0/1
	maxPublicKey   = 2048      // bytes of /0/x/4
	maxCertificate = 4096      // bytes of /0/x/3
	maxPeriod      = 1<<32 - 1 // s or ms, as in a Register
	maxServerID    = 65534     // 65535 is reserved (OMA Core 1.1, E.1)
	maxInterval    = 525600    // min: a year
	leastTimeout   = 10_000    // ms: section 18
	mostTimeout    = 86400_000 // ms: what an operator may set as the most
)

const (
	serverGroup    = "serverSecurity"
	bootstrapGroup = "bootstrapSecurity"
)

var (
	bindings     = []string{"U", "UQ", "T"}
	coapSchemes  = []string{"coap", "coaps", tcpScheme, tlsScheme}
	fetchSchemes = []string{"coap", "coaps", "http", "https"}
)

// devices is the table. Its order is that of templates and documentation.
var devices = newTable(
	column[Device]{Field{Column: "endpoint id", Also: "ID", Name: "endpointId", Kind: KindText, Max: query.MaxEndpoint, Need: NeedAlways, tag: 1, Example: "urn:imei:490154203237518",
		Description: "Endpoint name with which the device registers. It must be unique across all tenants, " +
			"and must equal the ID column if both are specified. A Register request can carry at most 252 bytes of the name, " +
			"so a longer name is rejected for NO_SEC."},
		text(func(d *Device) *string { return &d.Endpoint })},
	column[Device]{Field{Column: "NAME", Name: "name", Object: true, Kind: KindText, Max: maxName, tag: 2, Example: "Meter 1",
		Description: "Name of the device's managed object (its inventory entry). Defaults to the endpoint name."},
		visibleText(func(d *Device) *string { return &d.Name })},
	column[Device]{Field{Column: "type", Name: "type", Object: true, Kind: KindText, Max: maxName, Default: "c8y_lwm2m", tag: 3, Example: "c8y_lwm2m",
		Description: "Type of the device's managed object."},
		text(func(d *Device) *string { return &d.Type })},
	column[Device]{Field{Column: "PATH", Name: "path", Kind: KindText, Max: maxName, tag: 4, Example: "Site/Building",
		Description: "Path of the group to which the device is added."},
		text(func(d *Device) *string { return &d.Path })},

	column[Device]{Field{Column: "securityMode", Name: "securityMode", Group: serverGroup, Kind: KindChoice, Values: []string{"NO_SEC", "PSK", "PSK_GENERATED", "X509", "RPK", "EST"}, Need: NeedAlways, tag: 5, Example: "PSK",
		Description: "Security mode of the connection to the LwM2M server. With PSK_GENERATED, the PSK identity is the endpoint name, " +
			"and the server generates a random key that the device receives during bootstrap."},
		choice(func(d *Device) *SecurityMode { return &d.Mode })},
	column[Device]{Field{Column: "lwm2m psk_id", Name: "lwm2mPskId", Group: serverGroup, Kind: KindText, Max: platform.MaxIdentity, Need: NeedPSK, tag: 6, Example: "urn:imei:490154203237518",
		Description: "PSK identity for the connection to the LwM2M server. It must be unique across all tenants, " +
			"but a device may use the same identity for its bootstrap connection."},
		text(func(d *Device) *string { return &d.PSKID })},
	column[Device]{Field{Column: "lwm2m psk_key", Name: "lwm2mPskKey", Group: serverGroup, Kind: KindKey, Min: 1, Max: platform.MaxKey, Need: NeedPSK, Example: "000102030405060708090a0b0c0d0e0f",
		Description: "Pre-shared key for the connection to the LwM2M server, in hex digits."},
		key(func(d *Device) *Key { return &d.PSKKey })},
	column[Device]{Field{Column: "bootstrapSecurityMode", Name: "bootstrapSecurityMode", Group: bootstrapGroup, Kind: KindChoice, Values: []string{"NO_SEC", "PSK", "X509", "RPK", "EST"}, tag: 7, Example: "PSK",
		Description: "Security mode of the connection to the bootstrap server. Defaults to the value of securityMode, " +
			"or to NO_SEC if securityMode is PSK_GENERATED. For this connection, EST is treated as X509."},
		choice(func(d *Device) *SecurityMode { return &d.BootstrapMode })},
	column[Device]{Field{Column: "bootstrap psk_id", Name: "bootstrapPskId", Group: bootstrapGroup, Kind: KindText, Max: platform.MaxIdentity, Need: NeedBootstrapPSK, tag: 8, Example: "bs-490154203237518",
		Description: "PSK identity for the connection to the bootstrap server. It must be unique across all tenants."},
		text(func(d *Device) *string { return &d.BootstrapPSKID })},
	column[Device]{Field{Column: "bootstrap psk_key", Name: "bootstrapPskKey", Group: bootstrapGroup, Kind: KindKey, Min: 1, Max: platform.MaxKey, Need: NeedBootstrapPSK, Example: "101112131415161718191a1b1c1d1e1f",
		Description: "Pre-shared key for the connection to the bootstrap server, in hex digits."},
		key(func(d *Device) *Key { return &d.BootstrapPSKKey })},

	column[Device]{Field{Column: "lwm2m server uri", Name: "lwm2mServerUri", Kind: KindURI, Max: maxURI, Schemes: coapSchemes, Need: NeedBootstrap, tag: 9, Example: "coaps://lwm2m.example.com:5784",
		Description: "URI of the LwM2M server that bootstrap writes to the device. It must begin with coap:// for NO_SEC, " +
			"and with coaps:// for all other modes. For CoAP over TCP, use coap+tcp:// with NO_SEC, " +
			"or coaps+tcp:// with X509 or EST. Defaults to this server, under the host name in --public-host."},
		address(func(d *Device) *string { return &d.ServerURI })},
	column[Device]{Field{Column: "generateBootstrapServerConfig", Name: "generateBootstrapServerConfig", Kind: KindBoolean, Default: "false", tag: 10, Example: "false",
		Description: "If true, bootstrap also writes the Security instance for the bootstrap server itself."},
		boolean(func(d *Device) *Optional[bool] { return &d.GenerateBootstrapServer })},
	column[Device]{Field{Column: "bootstrapShortServerId", Name: "bootstrapShortServerId", Kind: KindInteger, Max: maxServerID, Default: "0", tag: 11, Example: "0",
		Description: "Short server ID (/0/x/10) that bootstrap writes to the bootstrap server's Security instance. If 0, the resource is not written."},
		number(func(d *Device) *Optional[uint16] { return &d.BootstrapShortServerID })},
	column[Device]{Field{Column: "registrationLifetime", Name: "registrationLifetime", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 12, Example: "86400",
		Description: "Registration lifetime (/1/x/1) that bootstrap writes. Defaults to the node's setting. " +
			"0 means that the registration never expires."},
		period(time.Second, func(d *Device) *Optional[time.Duration] { return &d.Lifetime })},
	column[Device]{Field{Column: "defaultMinimumPeriod", Name: "defaultMinimumPeriod", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 13, Example: "1",
		Description: "Default minimum period between notifications (/1/x/2) that bootstrap writes."},
		period(time.Second, func(d *Device) *Optional[time.Duration] { return &d.MinPeriod })},
	column[Device]{Field{Column: "defaultMaximumPeriod", Name: "defaultMaximumPeriod", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 14, Example: "3600",
		Description: "Default maximum period between notifications (/1/x/3) that bootstrap writes."},
		period(time.Second, func(d *Device) *Optional[time.Duration] { return &d.MaxPeriod })},
	column[Device]{Field{Column: "serverPublicKey", Name: "serverPublicKey", readIn: serverGroup, Kind: KindBytes, Max: maxPublicKey, tag: 15, Example: "3059301306072a8648ce3d0201",
		Description: "Public key of the LwM2M server (/0/x/4), in hex digits or base64. For X509, RPK and EST, specify either " +
			"the name of one of this cluster's server certificates, or the certificate or key of another server."},
		serverKey()},
	column[Device]{Field{Column: "lwm2mShortServerId", Name: "lwm2mShortServerId", Kind: KindInteger, Min: 1, Max: maxServerID, Default: "1", tag: 16, Example: "1",
		Description: "Short server ID of the LwM2M server (/0/x/10 and /1/x/0)."},
		number(func(d *Device) *Optional[uint16] { return &d.ShortServerID })},
	column[Device]{Field{Column: "securityInstanceOffset", Name: "securityInstanceOffset", Kind: KindInteger, Max: maxServerID, Default: "0", tag: 17, Example: "0",
		Description: "ID of the first Security instance (/0/x) that bootstrap writes."},
		number(func(d *Device) *Optional[uint16] { return &d.SecurityInstanceOffset })},
	column[Device]{Field{Column: "bindingMode", Name: "bindingMode", Kind: KindChoice, Values: bindings, tag: 18, Example: "U",
		Description: "Binding (/1/x/7) that bootstrap writes. Defaults to U, or to UQ for an LwM2M 1.0 device. " +
			"A device with LwM2M 1.1 or later receives U in place of UQ. " +
			"For a server URI with coap+tcp:// or coaps+tcp://, the binding is always T. Operations are queued regardless of the binding."},
		choice(func(d *Device) *Binding { return &d.Binding })},
	column[Device]{Field{Column: "awakeTimeRegistrationParameter", Name: "awakeTimeRegistrationParameter", Object: true, Kind: KindInteger, Unit: "ms", Max: maxPeriod, tag: 19, Example: "93000",
		Description: "How long the device stays awake after it sends a message. 0 means that the device is always online. " +
			"If omitted, the device's registration or the node's setting determines the time."},
		period(time.Millisecond, func(d *Device) *Optional[time.Duration] { return &d.AwakeTime })},
	column[Device]{Field{Column: "notificationIfDisabled", Name: "notificationIfDisabled", Kind: KindBoolean, tag: 20, Example: "true",
		Description: "Whether the device stores notifications while the server account is disabled or the device is offline (/1/x/6). " +
			"If omitted, the resource is not written."},
		boolean(func(d *Device) *Optional[bool] { return &d.NotificationStoring })},
	column[Device]{Field{Column: "disableTimeout", Name: "disableTimeout", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 21, Example: "86400",
		Description: "How long the server account stays disabled after a Disable (/1/x/5). If omitted, the resource is not written. " +
			"In an imported file, the values true and false are ignored with a warning."},
		timeout(period(time.Second, func(d *Device) *Optional[time.Duration] { return &d.DisableTimeout }))},
	column[Device]{Field{Column: "lwm2mRequestTimeout", Name: "lwm2mRequestTimeout", Object: true, Kind: KindInteger, Unit: "ms", Min: leastTimeout, Max: mostTimeout, tag: 22, Example: "180000",
		Description: "Timeout for each request of an operation. Defaults to --request-timeout, and must not exceed --max-request-timeout."},
		period(time.Millisecond, func(d *Device) *Optional[time.Duration] { return &d.RequestTimeout })},
	column[Device]{Field{Column: "binaryDeliveryEncoding", Name: "binaryDeliveryEncoding", Object: true, Kind: KindChoice, Values: []string{"OPAQUE", "TLV", "JSON", "TEXT"}, Lenient: true, Default: "OPAQUE", tag: 23, Example: "OPAQUE",
		Description: "Content format in which binary data is written to the device."},
		choice(func(d *Device) *BinaryEncoding { return &d.BinaryEncoding })},
	column[Device]{Field{Column: "enableResourceLevelTimestamp", Name: "enableResourceLevelTimestamp", Object: true, Kind: KindBoolean, Default: "false", tag: 24, Example: "false",
		Description: "If true, data is stored with the timestamp from the device's resource 5518, 6050 or /6/0/5, when the device sends one."},
		boolean(func(d *Device) *Optional[bool] { return &d.ResourceTimestamps })},
	column[Device]{Field{Column: "serializationFormat", Name: "serializationFormat", Object: true, Kind: KindChoice, Values: []string{"TLV", "JSON", "CBOR", "TEXT", "OPAQUE", "SENML_JSON", "SENML_CBOR", "LWM2M_CBOR"}, Lenient: true, tag: 25, Example: "SENML_CBOR",
		Description: "Content format of requests to the device. Defaults to the format that the device announces, " +
			"or else to the default format of its LwM2M version."},
		choice(func(d *Device) *Serialization { return &d.Serialization })},
	column[Device]{Field{Column: "c8y_GenericUI_retainOldValuesIfError", Name: "c8y_GenericUI_retainOldValuesIfError", Object: true, Kind: KindBoolean, Default: "true", tag: 26, Example: "true",
		Description: "If true, a last value is kept when the device rejects a read or write of the resource, or omits it from a Discover response. " +
			"The values of an instance that disappears from the object list are always removed."},
		boolean(func(d *Device) *Optional[bool] { return &d.RetainOldValues })},

	column[Device]{Field{Column: "fwUpdateDeliveryMethod", Name: "fwUpdateDeliveryMethod", Object: true, Kind: KindChoice, Values: []string{"PUSH", "PULL", "BOTH"}, tag: 27, Example: "PULL",
		Description: "How firmware is delivered to the device. Overrides the method that the device reports in /5/0/9."},
		choice(func(d *Device) *Delivery { return &d.Delivery })},
	column[Device]{Field{Column: "fwUpdateSupportedDeviceProtocol", Name: "fwUpdateSupportedDeviceProtocol", Object: true, Kind: KindChoice, Values: []string{"COAP", "COAPS", "HTTP", "HTTPS"}, tag: 28, Example: "COAPS",
		Description: "Protocol with which the device downloads firmware. Overrides the protocols that the device reports in /5/0/8."},
		choice(func(d *Device) *Protocol { return &d.Protocol })},
	column[Device]{Field{Column: "fwUpdateResetMechanism", Name: "fwUpdateResetMechanism", Object: true, Kind: KindChoice, Values: []string{"PACKAGE", "PACKAGE_URI"}, tag: 29, Example: "PACKAGE",
		Description: "Resource that the server writes to reset the device's firmware state machine. By default, it depends on the delivery method."},
		choice(func(d *Device) *Reset { return &d.Reset })},
	column[Device]{Field{Column: "fwResetStateMachineOnStart", Name: "fwResetStateMachineOnStart", Object: true, Kind: KindBoolean, Default: "true", tag: 30, Example: "true",
		Description: "If true, each update begins with a reset of the device's firmware state machine."},
		boolean(func(d *Device) *Optional[bool] { return &d.ResetOnStart })},
	column[Device]{Field{Column: "fwUpdateURL", Name: "fwUpdateURL", Object: true, Kind: KindURI, Max: maxURI, Schemes: fetchSchemes, tag: 31, Example: "https://firmware.example.com/meter.bin",
		Description: "URL from which the device downloads firmware. It is used instead of the URL in the firmware repository."},
		address(func(d *Device) *string { return &d.FirmwareURL })},
	column[Device]{Field{Column: "disableFirmwareStateMachine", Name: "disableFirmwareStateMachine", Object: true, Kind: KindBoolean, Default: "false", tag: 32, Example: "false",
		Description: "If true, the server does not handle the Firmware Update object (/5) automatically."},
		boolean(func(d *Device) *Optional[bool] { return &d.DisableFirmware })},

	column[Device]{Field{Column: "availabilityRequiredInterval", Name: "availabilityRequiredInterval", Kind: KindInteger, Unit: "min", Max: maxInterval, tag: 33, Example: "1442",
		Description: "How long the device may stay silent before it is considered unavailable and an alarm is raised."},
		period(time.Minute, func(d *Device) *Optional[time.Duration] { return &d.AvailabilityInterval })},
	column[Device]{Field{Column: "autoManageAvailabilityRequiredInterval", Name: "autoManageAvailabilityRequiredInterval", Object: true, Kind: KindBoolean, Default: "true", tag: 34, Example: "false",
		Description: "If true, availabilityRequiredInterval is derived from the registration lifetime. If false, you must specify that interval."},
		boolean(func(d *Device) *Optional[bool] { return &d.AutoAvailabilityInterval })},
	column[Device]{Field{Column: "disableInternalObjectInstanceActions", Name: "disableInternalObjectInstanceActions", Object: true, Kind: KindBoolean, Default: "false", tag: 35, Example: "false",
		Description: "If true, the server's built-in actions for objects 3 (Device), 4 (Connectivity Monitoring) and 6 (Location) are disabled."},
		boolean(func(d *Device) *Optional[bool] { return &d.DisableBuiltInActions })},
	column[Device]{Field{Column: "logLevel", Name: "logLevel", Object: true, Kind: KindChoice, Values: []string{"NONE", "LIFECYCLE", "TRAFFIC", "FIRMWARE", "VERBOSE"}, Default: "LIFECYCLE", tag: 36, Example: "LIFECYCLE",
		Description: "Which of the device's events are recorded."},
		choice(func(d *Device) *LogLevel { return &d.LogLevel })},

	column[Device]{Field{Column: "x509ClientCertificate", Name: "x509ClientCertificate", readIn: serverGroup, Kind: KindPEM, Max: maxCertificate, Need: NeedX509, tag: 37,
		Description: "Certificate of the device, which bootstrap writes to the device. " +
			"If it is set, the LwM2M server accepts only certificates with the same public key from this device."},
		pemField("CERTIFICATE", decodeCertificate, func(d *Device) *[]byte { return &d.Certificate })},
	column[Device]{Field{Column: "x509ClientPrivateKey", Name: "x509ClientPrivateKey", readIn: serverGroup, Kind: KindKey, Max: maxPublicKey, Need: NeedKeyPair,
		Description: "Private key for x509ClientCertificate or rawPublicKey, which bootstrap writes to the device. It is never shown or exported."},
		privateKey(func(d *Device) *Key { return &d.PrivateKey })},
	column[Device]{Field{Column: "x509CertificateUsage", Name: "x509CertificateUsage", readIn: serverGroup, Kind: KindChoice, Need: NeedCertificate, tag: 38,
		Values: []string{"CA_CONSTRAINT", "SERVICE_CERTIFICATE_CONSTRAINT", "TRUST_ANCHOR_ASSERTION", "DOMAIN_ISSUER_CERTIFICATE"},
		Description: "Certificate usage (/0/x/15), which tells the device how to verify the server's certificate. " +
			"If omitted, a device with LwM2M 1.1 or later verifies the certificate against the certificate's CA."},
		choice(func(d *Device) *CertificateUsage { return &d.CertificateUsage })},
	column[Device]{Field{Column: "rawPublicKey", Name: "rawPublicKey", readIn: serverGroup, Kind: KindPEM, Max: maxPublicKey, Need: NeedRPK, tag: 39,
		Description: "Public key of the device for the connection to the LwM2M server. It must be unique across all tenants."},
		pemField("PUBLIC KEY", decodePublicKey, func(d *Device) *[]byte { return &d.RawPublicKey })},
	column[Device]{Field{Column: "bootstrapRawPublicKey", Name: "bootstrapRawPublicKey", readIn: bootstrapGroup, Kind: KindPEM, Max: maxPublicKey, Need: NeedBootstrapRPK, tag: 40,
		Description: "Public key of the device for the connection to the bootstrap server. Defaults to rawPublicKey."},
		pemField("PUBLIC KEY", decodePublicKey, func(d *Device) *[]byte { return &d.BootstrapRawPublicKey })},
	column[Device]{Field{Column: "keepFormerKey", Name: "keepFormerKey", readIn: serverGroup, Kind: KindBoolean, Need: NeedKeyPair, tag: 41,
		Description: "If true, the previous key remains valid after a change of x509ClientCertificate or rawPublicKey, " +
			"until the device first uses the new key."},
		boolean(func(d *Device) *Optional[bool] { return &d.KeepFormerKey })},

	column[Device]{Field{Column: "wakeNumber", Name: "wakeNumber", Kind: KindText, Max: maxWakeNumber, tag: 44,
		Description: "Number that the tenant's webhook calls to wake the device, such as +491701234567. It can be a telephone number, an IMSI or an ICCID."},
		wakeNumber()},
)

// Tags of the fields of a Device that have no column of their own.
const (
	serverCertificateTag = 42
	movedTag             = 43
)

// timeout has a sentence for a Boolean, which the documentation of other
// platforms asks for.
func timeout[T any](o ops[T]) ops[T] {
	parse := o.parse
	o.parse = func(c check, t *T, s string) string {
		if isBooleanWord(s) {
			return "must be a number of seconds, not true or false"
		}
		return parse(c, t, s)
	}
	return o
}

// isBooleanWord reports true or false, also in the words of a spreadsheet. 0 and 1 are numbers.
func isBooleanWord(s string) bool {
	plain := plainBoolean(s)
	return len(s) > 1 && (strings.EqualFold(plain, "true") || strings.EqualFold(plain, "false"))
}

// serversName is the member that has a list of servers, each by the table below;
// serversTag is the tag of one of them in a record.
const (
	serversName = "servers"
	serversTag  = 64
)

const securityGroup = "security"

// servers is the table of the members of one server.
var servers = newTable(
	column[Server]{Field{Name: "uri", Kind: KindURI, Max: maxURI, Schemes: coapSchemes, Need: NeedAlways, tag: 1,
		Description: "URI of the server. It must begin with coap:// for NO_SEC, and with coaps:// for PSK. " +
			"For CoAP over TCP, use coap+tcp:// with NO_SEC, or coaps+tcp:// with the device's mode X509 or EST."},
		address(func(s *Server) *string { return &s.URI })},
	column[Server]{Field{Name: "shortServerId", Kind: KindInteger, Min: 1, Max: maxServerID, tag: 2,
		Description: "Short server ID (/0/x/10 and /1/x/0). Each server in the list must have a different ID."},
		number(func(s *Server) *Optional[uint16] { return &s.ShortServerID })},
	column[Server]{Field{Name: "lifetime", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 3,
		Description: "Registration lifetime (/1/x/1). 0 means that the registration never expires."},
		period(time.Second, func(s *Server) *Optional[time.Duration] { return &s.Lifetime })},
	column[Server]{Field{Name: "pmin", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 4,
		Description: "Default minimum period between notifications (/1/x/2)."},
		period(time.Second, func(s *Server) *Optional[time.Duration] { return &s.MinPeriod })},
	column[Server]{Field{Name: "pmax", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 5,
		Description: "Default maximum period between notifications (/1/x/3)."},
		period(time.Second, func(s *Server) *Optional[time.Duration] { return &s.MaxPeriod })},
	column[Server]{Field{Name: "disableTimeout", Kind: KindInteger, Unit: "s", Max: maxPeriod, tag: 6,
		Description: "How long the server account stays disabled after a Disable (/1/x/5)."},
		timeout(period(time.Second, func(s *Server) *Optional[time.Duration] { return &s.DisableTimeout }))},
	column[Server]{Field{Name: "binding", Kind: KindChoice, Values: bindings, tag: 7,
		Description: "Binding, /1/x/7."},
		choice(func(s *Server) *Binding { return &s.Binding })},
	column[Server]{Field{Name: "storeNotifications", Kind: KindBoolean, tag: 8,
		Description: "Whether the device stores notifications while the server account is disabled or the device is offline (/1/x/6)."},
		boolean(func(s *Server) *Optional[bool] { return &s.NotificationStoring })},
	column[Server]{Field{Name: "securityMode", Group: securityGroup, Kind: KindChoice, Values: []string{"NO_SEC", "PSK"}, tag: 9,
		Description: "Security mode of the connection to this server. Defaults to the device's securityMode."},
		choice(func(s *Server) *SecurityMode { return &s.Security.Mode })},
	column[Server]{Field{Name: "lwm2mPskId", Group: securityGroup, Kind: KindText, Max: platform.MaxIdentity, Need: NeedPSK, tag: 10,
		Description: "PSK identity for the connection to this server."},
		text(func(s *Server) *string { return &s.Security.PSKID })},
	column[Server]{Field{Name: "lwm2mPskKey", Group: securityGroup, Kind: KindKey, Min: 1, Max: platform.MaxKey, Need: NeedPSK,
		Description: "Pre-shared key for the connection to this server, in hex digits."},
		key(func(s *Server) *Key { return &s.Security.PSKKey })},
)
