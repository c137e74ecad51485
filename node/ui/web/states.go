package web

// Look is how pages show the state of a device, a node or an operation: an icon, a colour and a
// word.
type Look struct {
	Icon, Kind, Word string
	Means            string // a longer explanation
}

// DeviceLooks holds the look of each device state, by its name in the API.
var DeviceLooks = map[string]Look{
	"awake":    {"s-awake", "ok", "Awake", "The device is reachable, and commands are sent immediately"},
	"alwaysOn": {"s-on", "ok", "Always on", "The device does not sleep, and accepts commands at any time"},
	"asleep": {
		"s-asleep", "sleep", "Asleep", "The device is sleeping as expected. Operations wait for its next check-in",
	},
	"late":      {"s-late", "late", "Late", "The device missed its check-in, but its registration is still valid"},
	"lost":      {"s-lost", "bad", "Lost", "The device sent no message before its registration expired"},
	"neverSeen": {"s-never", "idle", "Never seen", "The device is configured, but has not checked in yet"},
	"suspended": {"s-held", "idle", "Suspended", "A user has suspended the device, so the server rejects it"},
	"replaced":  ReplacedLook,
	"signedOff": {"s-left", "idle", "Signed off", "The device has deregistered"},
	"notResponding": {
		"s-unknown", "late", "Not responding", "The device used to respond at any time, but has left a request unanswered",
	},
}

// RefusedLook is shown for a device that the server rejects, in place of a state such as "Asleep" that would
// suggest that the device will check in.
var RefusedLook = Look{"s-failed", "bad", "Rejected", "The server rejects the device's attempts to connect"}

// ReplacedLook is shown for a device that is suspended because another device has taken its place.
var ReplacedLook = Look{"s-held", "idle", "Replaced", "Another device has taken this device's place"}

// DeviceOrder is the order in which pages list the states. Those that need attention come
// first.
var DeviceOrder = []string{
	"late", "lost", "notResponding", "awake", "asleep", "alwaysOn", "neverSeen", "suspended", "signedOff", "replaced",
}

// OperationLooks holds the look of each operation status. "unknown" stands for a FAILED operation
// that the device may have carried out.
var OperationLooks = map[string]Look{
	"PENDING": {
		"s-wait", "sleep", "Waits",
		"Waiting for the device to wake up or for earlier operations. Shows the expected time",
	},
	"EXECUTING":  {"s-sent", "ok", "Sent", "Sent to the device, no response yet"},
	"SUCCESSFUL": {"s-done", "ok", "Done", "The device responded. Shows the value and the response time"},
	"FAILED":     {"s-failed", "bad", "Failed", "The command was rejected. Shows the response code and its meaning"},
	"unknown": {
		"s-unknown", "late", "Unknown", "Sent, but the device did not respond. Retried only if you request it",
	},
}

// OperationOrder is the order in which pages list the statuses of operations.
var OperationOrder = []string{"PENDING", "EXECUTING", "SUCCESSFUL", "FAILED", "unknown"}

// SeverityLooks holds the look of each alarm severity.
var SeverityLooks = map[string]Look{
	"CRITICAL": {Icon: "s-failed", Kind: "bad", Word: "Critical"},
	"MAJOR":    {Icon: "s-late", Kind: "late", Word: "Major"},
	"MINOR":    {Icon: "s-unknown", Kind: "late", Word: "Minor"},
	"WARNING":  {Icon: "s-note", Kind: "idle", Word: "Warning"},
}

// IsInTime reports whether a device in this state is checking in as expected.
func IsInTime(state string) bool { return state == "asleep" || state == "awake" || state == "alwaysOn" }

// SeverityOrder lists the severities of alarms, the most severe first.
var SeverityOrder = []string{"CRITICAL", "MAJOR", "MINOR", "WARNING"}

// StateCount is the number of devices in one state.
type StateCount struct {
	Look
	Count   string
	Address string // link to the same view with only these devices
}
