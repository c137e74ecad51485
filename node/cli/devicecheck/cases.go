package devicecheck

import "dormouse/codec/lwm2m"

// Case is one test case of the OMA Enabler Test Specification (ETS).
type Case struct {
	ID     int
	Title  string
	Since  lwm2m.Version
	Effect Effect

	after int // ID of a case that must have passed, so that a fault is reported only once; 0 for none
	run   func(*test)
}

// Effect describes how a test case changes the device. Its value is the command line flag that allows
// such cases to run.
type Effect string

// These are the effects that a test case can have on a device.
const (
	Reads   Effect = ""
	Writes  Effect = "--write"  // changes values, attributes or observations, and restores them afterwards
	Reboots Effect = "--reboot" // restarts the device, or could take a faulty device out of service

	// These effects change the device permanently.
	Pushes     Effect = "--firmware"
	Pulls      Effect = "--firmware-uri"
	Bootstraps Effect = "--bootstrap"
)

var v10, v11, v12 = lwm2m.V1_0, lwm2m.V1_1, lwm2m.V1_2

// Cases lists all test cases in the order in which they run, starting with the harmless cases. The last cases
// do not trigger a bootstrap, but inspect the recorded messages of one. That bootstrap was either triggered
// by the case with ID 5 or took place before the run.
var Cases = []Case{
	{101, "Initial registration", v10, Reads, 0, initialRegistration},
	{104, "Registration update trigger", v10, Reads, 0, updateTrigger},
	{201, "Querying, plain text", v10, Reads, 0, queryResources(lwm2m.FormatText)},
	{203, "Querying, TLV", v10, Reads, 0, query(lwm2m.FormatTLV, "/3/0")},
	{204, "Querying, OMA JSON", v10, Reads, 0, query(lwm2m.FormatJSON, "/3/0")},
	{211, "Querying, CBOR", v11, Reads, 0, queryResources(lwm2m.FormatCBOR)},
	{221, "Operations on the Security object", v10, Reads, 0, securityObject},
	{222, "Read an object", v10, Reads, 0, readObjects},
	{223, "Read an object instance", v10, Reads, 0, readInstances},
	{224, "Read a resource", v10, Reads, 0, readResources},
	{225, "Read a resource instance", v11, Reads, 223, readResourceInstance},
	{231, "Querying, SenML JSON", v11, Reads, 223, query(lwm2m.FormatSenMLJSON, "/1", "/3/0", "/3/0/16")},
	{232, "Querying, SenML CBOR", v11, Reads, 223, query(lwm2m.FormatSenMLCBOR, "/1", "/3/0", "/3/0/16")},
	{237, "Read without Accept", v11, Reads, 222, query(lwm2m.FormatNone, "/1", "/3")},
	{264, "Discover, depth 1", v12, Reads, 0, discoverDepth1},
	{266, "Discover, depth 3", v12, Reads, 264, discoverDepth3},
	{280, "Read-Composite, successful", v11, Reads, 223, readComposite},
	{281, "Read-Composite, partly successful", v11, Reads, 280, readCompositeUnreadable},
	{235, "Read-Composite of the root", v11, Reads, 280, readCompositeRoot},
	{236, "Read-Composite with missing paths", v11, Reads, 280, readCompositeAbsent},
	{401, "UDP, PSK", v10, Reads, 0, presharedKey},
	{652, "Device: firmware version", v10, Reads, 0, firmwareVersion},
	{701, "Connectivity Monitoring: query", v10, Reads, 0, queryObject("/4")},
	{751, "Firmware Update: query", v10, Reads, 0, queryFirmware},
	{801, "Location: query", v10, Reads, 0, queryObject("/6")},
	{1200, "Cellular Connectivity: query", v10, Reads, 0, queryObject("/10")},
	{2001, "Event Log: query", v11, Reads, 0, queryObject("/20")},
	{306, "Send", v11, Reads, 0, sendOperation},
	{311, "Send with the correct values", v11, Reads, 306, sentValues},
	{108, "Queue mode turned on", v11, Reads, 0, queueModeOn},
	{109, "Behaviour in queue mode", v11, Reads, 0, queuedRead},

	{227, "Write (replace) a resource", v10, Writes, 224, writeResource},
	{102, "Registration update", v10, Writes, 227, newLifetime},
	{226, "Write (partial update) an object instance", v10, Writes, 227, partialUpdate},
	{205, "Setting, plain text", v10, Writes, 227, setResources(lwm2m.FormatText)},
	{212, "Setting, CBOR", v11, Writes, 227, setResources(lwm2m.FormatCBOR)},
	{215, "Setting, TLV", v10, Writes, 226, setInstance(lwm2m.FormatTLV)},
	{220, "Setting, OMA JSON", v10, Writes, 226, setInstance(lwm2m.FormatJSON)},
	{233, "Setting, SenML CBOR", v11, Writes, 226, setInstance(lwm2m.FormatSenMLCBOR)},
	{234, "Setting, SenML JSON", v11, Writes, 226, setInstance(lwm2m.FormatSenMLJSON)},
	{228, "Write a resource instance", v11, Writes, 227, writeResourceInstance},
	{230, "Write-Composite", v11, Writes, 227, writeComposite},
	{257, "Write-Composite of Server and Device", v11, Writes, 230, writeCompositeObjects},
	{256, "Failing Write", v10, Writes, 223, writeReadOnly},
	{260, "Discover", v10, Writes, 0, discoverAttributes},
	{261, "Write-Attributes on several levels", v11, Writes, 260, inheritedAttributes},
	{301, "Observe and notify", v10, Writes, 0, observeAndNotify},
	{302, "Cancel an observation by Reset", v10, Writes, 301, cancelByReset},
	{303, "Cancel an observation by Observe 1", v10, Writes, 301, cancelByRequest},
	{304, "Observe-Composite", v11, Writes, 301, observeComposite},
	{305, "Cancel Observe-Composite", v11, Writes, 304, cancelComposite},
	{312, "Observe with attributes", v12, Writes, 301, observeWithAttributes},
	{313, "Observe attributes override attached ones", v12, Writes, 312, overrideAttributes},
	{307, "Muting Send", v11, Writes, 306, muteSend},
	{651, "Device: access to resources", v10, Writes, 226, writeTimeZone},
	{680, "Device: create an instance", v10, Writes, 0, createDevice},
	{710, "Connectivity Monitoring: observe", v10, Writes, 301, observeObject("/4")},
	{810, "Location: observe", v10, Writes, 301, observeObject("/6")},
	{905, "Connectivity Statistics: set", v10, Writes, 227, writeCollectionPeriod},
	{1630, "Portfolio: create an instance", v10, Writes, 0, createPortfolio},
	{1635, "Portfolio: delete an instance", v10, Writes, 1630, deletePortfolio},

	{685, "Device: delete the instance", v10, Reboots, 0, deleteDevice},
	{772, "Firmware error: nothing downloaded", v10, Reboots, 751, installNothing},
	{103, "De-registration", v10, Reboots, 0, disable},
	{241, "Rebooting the device", v10, Reboots, 0, reboot},

	{755, "Firmware Update: set Package", v10, Pushes, 751, setPackage(push)},
	{760, "Firmware Update: observe State", v10, Pushes, 755, observeFirmwareState},
	{756, "Firmware Update: set Package URI", v10, Pulls, 751, setPackage(pull)},
	{778, "Firmware error: result 7, invalid URI", v10, Pulls, 756, invalidURI},
	{770, "Firmware update by push", v10, Pushes, 755, install(push)},
	{771, "Firmware update by pull", v10, Pulls, 756, install(pull)},

	{5, "Server-initiated bootstrap", v11, Bootstraps, 0, triggerBootstrap},
	{0, "Client-initiated bootstrap", v10, Reads, 0, clientBootstrap},
	{1, "Client-initiated bootstrap, full, PSK", v10, Reads, 0, securedBootstrap},
	{4, "Bootstrap Delete", v10, Reads, 0, bootstrapDelete},
}
