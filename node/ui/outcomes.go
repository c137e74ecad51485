package ui

import "dormouse/node/ui/web"

// shownByPage marks an action whose next page shows the outcome itself, such as the state of a command.
const shownByPage = ""

const operationCancelled = "The operation has been cancelled."

// Several pages share the following actions.
var (
	objectOutcomes = map[string]string{
		"name": "The device has been renamed to “$name”.", "back": operationCancelled, "record": recordingBegun,
		"run": shownByPage, "write": shownByPage, "execute": shownByPage, "when": shownByPage, "create": shownByPage,
		"composite": shownByPage,
	}
	userListOutcomes = map[string]string{"add": "The user $name has been added."}
	userOutcomes     = map[string]string{
		"save": "The user $user has been changed.", "enable": "The access of $user has been changed.",
		"password": "The user $user has a new password.", "unlock": "The user $user is not locked out any more.",
		"reset": "The second factor of $user has been reset.", "revoke": "The token “$purpose” of $user has been revoked.",
		"delete": "The user $user has been deleted.",
	}
	shelfOutcomes   = map[string]string{"unshelve": "The shelving of the alarm rule $rule has been ended."}
	packageOutcomes = map[string]string{"change": "The package $subject has been changed."}
)

const recordingBegun = "The values of object $object are recorded from now on."

// outcomes says what each action has done. It leaves out the actions that only show their form again, and those that set
// Visit.Outcome themselves.
var outcomes = web.Outcomes{
	"{$}": {
		"tomorrow": "The problem is dismissed until tomorrow.", "forever": "The problem is dismissed permanently.",
		"back": "The problem is shown again.",
	},

	"alarms/rules":               shelfOutcomes,
	"alarms/rules/{rule}":        shelfOutcomes,
	"alarms/rules/_new":          {"save": "The alarm rule $name has been created.", "record": "The resource is recorded from now on."},
	"alarms/rules/{rule}/edit":   {"save": "The alarm rule $rule has been changed.", "record": "The resource is recorded from now on."},
	"alarms/rules/{rule}/shelve": {"shelve": "The alarm rule $rule has been shelved."},
	"alarms/rules/{rule}/remove": {"confirm": "The alarm rule $rule has been removed."},

	"firmware/campaigns/new":             {"save": "The campaign “$subject” has been saved as a draft.", "start": "The campaign “$subject” has been started."},
	"firmware/campaigns/{campaign}/edit": {"save": "The campaign “$subject” has been changed."},
	"firmware/campaigns/{campaign}": {
		"resume": "The campaign “$subject” has been resumed.",
		"next":   "The next wave of the campaign “$subject” has been opened.",
		"retry":  "The draft “$subject” has been created for the failed devices.",
	},
	"firmware/campaigns/{campaign}/start":   {"start": "The campaign “$subject” has been started."},
	"firmware/campaigns/{campaign}/exclude": {"exclude": "The devices have been taken out of the campaign “$subject”."},
	"firmware/campaigns/{campaign}/next":    {"confirm": "The next wave of the campaign “$subject” has been opened."},
	"firmware/campaigns/{campaign}/stop":    {"confirm": "The campaign “$subject” has been stopped."},
	"firmware/campaigns/{campaign}/remove":  {"confirm": "The campaign “$subject” has been deleted."},

	"certificates": {
		"add": "The CA certificates have been added.", "create": "Your own CA has been created.",
		"renew": "Your own CA has been renewed.",
	},
	"certificates/trusted/{fingerprint}": {
		"save": "The trusted CA has been changed.", "code": "A new verification code has been created.",
		"prove": "The possession of the CA's key is proven.", "approve": "The CA has been approved.",
	},
	"certificates/trusted/{fingerprint}/remove": {"confirm": "The CA has been removed from the trusted CAs."},
	"certificates/revocations":                  {"revoke": "The revocations have been added."},
	"certificates/servers":                      {"add": "The server certificate $name has been added."},
	"certificates/servers/{name}/default":       {"confirm": "The server certificate $name is the default."},
	"certificates/servers/{name}/remove":        {"confirm": "The server certificate $name has been removed."},

	"cluster/{node}":        {"keep": "The draining of the node $node has been cancelled."},
	"cluster/{node}/drain":  {"confirm": "The node $node is being drained."},
	"cluster/{node}/stop":   {"confirm": "The node $node has been told to stop."},
	"cluster/{node}/remove": {"confirm": "The removal of the node $node has been accepted."},

	"out/_new":        {"save": "The subscription $name has been created."},
	"out/{name}/edit": {"save": "The subscription $name has been changed."},
	"out/{name}": {
		"pause": "The subscription $name has been paused.", "resume": "The subscription $name has been resumed.", "rewind": shownByPage,
	},
	"out/{name}/dead/delete": {"confirm": "The dead letters have been deleted."},
	"out/{name}/delete":      {"confirm": "The subscription $name has been deleted."},

	"devices/columns":                    {"save": "Your columns have been saved.", "reset": "The list has its default columns again."},
	"devices/new":                        {"register": shownByPage},
	"devices/import":                     {"import": shownByPage},
	"devices/keep":                       {"keep": "The profile has been assigned.", "waves": "The profile is saved. Plan its campaign now."},
	"devices/{id}":                       objectOutcomes,
	"devices/{id}/o/{object}":            objectOutcomes,
	"devices/{id}/o/{object}/{instance}": objectOutcomes,
	"devices/{id}/shell":                 {"enter": shownByPage, "run": shownByPage, "back": operationCancelled},
	"devices/{id}/operations":            {"run": "The command has been queued again.", "back": operationCancelled},
	"devices/{id}/measurements":          {"record": recordingBegun},
	"devices/{id}/attributes":            {"attributes": "The attributes have been changed.", "position": "The position has been changed."},
	"devices/{id}/messages":              {"record": "The recording of the device's messages has been changed."},
	"devices/{id}/settings":              {"save": shownByPage, "bootstrap": "The request to bootstrap has been queued."},
	"devices/{id}/erase":                 {"erase": shownByPage},
	"devices/{id}/replace":               {"replace": "The device has been replaced.", "undo": "The replacement has been undone."},
	"devices/{id}/delete":                {"delete": "The device has been deleted."},
	"devices/{id}/desired":               {"read": "A read of the settings has been queued.", "stop": "The server has stopped keeping the profile."},
	"devices/{id}/compare": {
		"profile": shownByPage, "refresh": shownByPage, "sync": "The writes have been queued.", "back": operationCancelled,
		"keep": shownByPage, "forget": "The profile $profile has been deleted.",
	},
	"devices/{id}/firmware": {
		"start": "The firmware update to $subject has been queued.", "cancel": "The cancellation of this device's update has been accepted.",
		"software": "The installation of $subject has been queued.", "uninstall": "The removal of $subject has been queued.",
	},

	"types": {"create": "The device types have been stored.", "record": recordingBegun},
	"types/{object}/{version}": {
		"save": "The mapping of object $object has been changed.", "alone": "The value is now observed alone, so its notifications contain no other values.",
		"remove": "The device type of object $object has been deleted.",
	},
	"types/{object}/{version}/unmap": {"confirm": "The mapping has been removed."},
	"types/after":                    {"save": shownByPage, "try": shownByPage},
	"types/script":                   {"save": shownByPage},
	"types/decoders":                 {"add": "The decoder $name has been added."},
	"types/decoders/{name}": {
		"change": "The decoder $name has been changed.", "save": shownByPage, "try": shownByPage,
		"again": "The failed values are sent to the decoder again.", "redecode": "The stored payloads are being decoded again.",
	},
	"types/decoders/{name}/remove": {"confirm": "The decoder $name has been removed."},

	"firmware/packages/{package}":        packageOutcomes,
	"software/packages/{package}":        packageOutcomes,
	"firmware/packages/{package}/delete": {"delete": "The firmware $subject has been deleted."},
	"software/packages/{package}/delete": {"delete": "The software $subject has been deleted."},

	"groups": {"add": "The group $path has been added."},
	"groups/{group}": {
		"add": "The subgroup $name has been added.", "rename": "The group has been renamed to “$name”.",
		"assign": "The devices have been added to the group.", "unassign": "The devices have been taken out of the group.",
	},
	"groups/{group}/move": {"move": "The group has been moved."},

	"operations":             {"back": operationCancelled, "sweep": "The daily check for stuck operations has been switched."},
	"operations/{operation}": {"back": operationCancelled, "run": "The command has been queued again."},
	"operations/takeback":    {"confirm": "The waiting operations have been cancelled."},
	"bulk/new":               {"start": "The bulk operation has been started."},
	"bulk/{bulk}":            {"cancel": "The bulk operation $bulk has been cancelled.", "retry": "The failed devices of the bulk operation $bulk will be tried again."},
	"bulk/change":            {"change": ""},
	"connector":              {"run": shownByPage, "cancel": operationCancelled},

	"profiles":      {"forget": "The profile has been deleted."},
	"profiles/edit": {"save": shownByPage},

	"credentials/rotate": {"confirm": "The new keys have been created."},
	"credentials/retire": {"confirm": shownByPage},
	"credentials/allow":  {"confirm": shownByPage},

	"reports/_new": {"save": "The report $name has been created."},
	"reports/{report}": {
		"save": "The report $report has been changed.", "send": shownByPage, "remove": "The report $report has been removed.",
		"pause": "The report $report has been paused.", "resume": "The report $report has been resumed.",
	},
	"schedules/_new": {"save": "The schedule $name has been created.", "preview": shownByPage},
	"schedules/{schedule}": {
		"preview": shownByPage,
		"save":    "The schedule $schedule has been changed.", "run": "A run of the schedule $schedule has been requested.",
		"pause": "The schedule $schedule has been paused.", "resume": "The schedule $schedule has been resumed.",
		"remove": "The schedule $schedule has been removed.",
	},

	"settings/defaults/{setting}": {"save": "The tenant's default has been changed."},
	"settings/retention":          {"save": "The retention rule has been stored.", "remove": "The retention rule has been removed."},
	"settings/waking": {
		"save": "The webhook has been stored.", "remove": "The webhook has been removed.",
		"pause": "Waking has been paused.", "resume": "Waking has been resumed.", "test": shownByPage,
	},

	"me":               {"password": "Your password has been changed.", "taste": "Your preferences have been saved."},
	"me/second-factor": {"enrol": shownByPage, "confirm": shownByPage, "remove": "Your second factor has been removed."},
	"views":            {"save": "The view has been saved.", "pin": "The views on your overview have been changed.", "delete": "The view has been deleted."},

	"people":                        userListOutcomes,
	"tenants/{tenant}/users":        userListOutcomes,
	"people/users/{user}":           userOutcomes,
	"tenants/{tenant}/users/{user}": userOutcomes,
	"people/tokens":                 {"revoke": "The token “$purpose” has been revoked."},
	"people/policy":                 {"save": "The login policy has been changed."},
	"tenants/{tenant}/policy":       {"save": "The login policy of the tenant $tenant has been changed."},
	"tenants":                       {"add": "The tenant $id has been added."},
	"tenants/{tenant}":              {"save": "The tenant $tenant has been changed.", "delete": "The tenant $tenant has been deleted."},
}
