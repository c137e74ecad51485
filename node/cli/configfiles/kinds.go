// Package configfiles keeps a tenant's configuration as a folder of YAML files. It implements `dormouse export`,
// `dormouse diff` and `dormouse apply` as a client of the HTTP API.
//
// Both the files and the server's items are brought into one canonical form, which has all defaults, names instead of
// IDs, and references instead of secrets. A [Plan] holds the items whose forms differ. Nothing is remembered between
// runs, so a run that was interrupted is completed by the next one.
package configfiles

import (
	"slices"
	"strings"
	"sync"

	"dormouse/actors/endpoint"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/wakeup"
)

// kind describes one kind of item. Its lists of fields are separated by spaces. Each function may be nil.
type kind struct {
	name   string // of the folder or the single file, and of the kind in a api.ConfigRequest
	noun   string // for messages
	single bool   // a tenant has at most one item, whose file is at the top of the folder
	basic  bool   // other kinds refer to the items, so every user of the commands must be able to read them

	path, list string // the API's collection, and the field of its pages that has the items
	fields     string // the fields of a file, in their order
	status     string // the other fields that the API shows
	texts      string // the keys, at any depth, whose values are texts even if they look like numbers
	selector   string // the field that selects devices, if the server can tell what changing it does
	attachment attachment

	// identify returns the name of an item. By default, that is its field "name".
	identify func(body object) (string, error)
	// load reads the tenant's own items. By default, it reads the collection.
	load func(s *session, k *kind) ([]object, error)
	// fromAPI converts what the API shows to the canonical form, apart from IDs and status fields.
	fromAPI func(body object)
	// references passes each field that can contain an ID through the translator.
	references func(body object, t *translator)
	// hide replaces secrets in fields that the API shows by references to variables.
	hide func(body object)

	// arrange completes and orders the items of all files.
	arrange func(s *session, wanted []*item) []*item
	// prepare validates the item of a file, makes its body canonical, and may set its request. The argument stored
	// is nil for a new item, here and in save.
	prepare func(s *session, wanted, stored *item) error
	// review checks all changes of the kind together.
	review func(s *session, changes []*change) error
	// checkRemoval returns the reason why an item must stay, or "". It may set the item's loss.
	checkRemoval func(s *session, stored *item) (string, error)

	// By default, save sends POST or PUT, and remove sends DELETE.
	save   func(s *session, wanted, stored *item) error
	remove func(s *session, stored *item) error
	// saveMany takes the place of save for a kind whose items are much cheaper to save together.
	saveMany func(s *session, changes []*change) error
	// fitsStep reports whether saveMany can take a further change. If it is nil, saveMany takes all changes at once.
	fitsStep func(step []*change, next *change) bool
	// independentRemovals returns the number of leading changes for which remove can run concurrently. It may be nil.
	independentRemovals func(s *session, changes []*change) int
}

// attachment describes a field whose text is kept in a file beside the item's file.
type attachment struct {
	field, extension string
	keyword          string // a value of the field that is not a file name
	read             func(data []byte) (text string, remarks []model.Note, err error)
}

// kinds lists every kind after those to which it can refer. Items are saved in this order, and removed in reverse.
var kinds = sync.OnceValue(func() []*kind { return slices.Concat(firstKinds, declaredKinds(), lastKinds) })

var firstKinds = []*kind{
	{
		name: "groups", noun: "group", basic: true, fields: "path sameAs", texts: "path sameAs",
		identify: identifyGroup, load: loadGroups, arrange: arrangeGroups,
		checkRemoval: checkGroupRemoval, saveMany: saveGroups, fitsStep: isIndependentGroup,
		remove: removeGroup, independentRemovals: independentGroupRemovals,
	},
	{
		name: "decoders", noun: "decoder", basic: true, path: api.DecodersPath, list: "decoders",
		fields:     "name script builtin url timeout secret authorization fPort keepDays output",
		status:     "kind signed hasAuthorization inherited waiting dead redecoding lastRedecode mappings",
		texts:      "name script type time series unit text lat lng",
		attachment: attachment{field: "script", extension: ".js", read: readScript},
		load:       loadDecoders, fromAPI: decoderFromAPI, hide: hideDecoderURL,
		prepare: prepareDecoder, checkRemoval: checkDecoderRemoval,
	},
	{
		name: "types", noun: "device type", basic: true, path: api.ProtocolsPath, list: "deviceProtocols", selector: "mappings",
		fields: "objectId version definition mappings", texts: "version definition type series unit text decoder filter value",
		attachment: attachment{field: "definition", extension: ".xml", keyword: fromRegistry, read: readDefinitions},
		identify:   identifyType, load: loadTypes, references: translateMappings,
		prepare: prepareType, review: reviewTypes, checkRemoval: checkTypeRemoval, saveMany: saveTypes, remove: removeType,
	},
	{
		name: "profiles", noun: "profile", path: api.ProfilesPath, list: "profiles",
		fields: "name source values", status: "time", texts: "name source path value",
		load: loadDetails, prepare: prepareProfile, review: reviewProfiles, save: saveProfile,
	},
	{
		name: "device-defaults", noun: "device defaults", single: true, path: api.DefaultsPath,
		fields: strings.Join(endpoint.Defaultable, " "),
		load:   loadDefaults, prepare: prepareDefaults, save: saveDefaults, remove: saveEmpty,
	},
	{
		name: "post-operations", noun: "post-operations", single: true, path: platform.PostOperationsPath,
		fields: "commands", texts: "commands",
		load: loadCommands, hide: hideInCommands, prepare: prepareCommands, save: saveCommands, remove: saveEmpty,
	},
	{
		name: "waking", noun: "webhook for waking", single: true, path: wakeup.Path,
		fields: "url method headers contentType body success sender tokenUrl clientId scope audience secrets ca allowUnencrypted perDevice perDay paused",
		status: "state pauseReason secretNames callsToday failedToday lastFailure failures warnings", texts: "body success sender clientId scope audience",
		load: loadWaking, fromAPI: wakingFromAPI, prepare: prepareWaking, save: saveWaking, remove: removeWaking,
	},
	{ // before the rules, so that the alarms of new rules are forwarded
		name: "subscriptions", noun: "subscription", path: subscriptions.Path, list: "subscriptions", selector: "filter",
		fields: "name kinds selection includeUnknown filter attributes rateLimit paused target", status: "id secrets status warnings",
		texts:   "name selection filter user topic commandTopic schema",
		fromAPI: subscriptionFromAPI, references: translateCondition, hide: hideTargetURL,
		prepare: prepareSubscription, review: requireGroups, checkRemoval: (*session).checkRemoval,
	},
	{
		name: "rules", noun: "alarm rule", path: alarmrules.Path, list: "alarmRules", selector: "filter",
		fields: "name filter path field measure per counter rollover area levels maxGap hysteresis clearAfter hold " +
			"observe flood text",
		status: "status", texts: "name filter text field",
		references: translateRule, prepare: prepareRule, review: reviewRules,
	},
}

var lastKinds = []*kind{
	{
		name: "retention", noun: "retention rule", path: platform.RetentionPath, list: platform.RetentionList, selector: "source",
		fields: "dataType type fragmentType source maximumAge", status: "id self warning editable",
		texts:    "type fragmentType source",
		identify: identifyRetention, load: loadRetention, references: translateSource,
		prepare: prepareRetention, save: saveRetention, remove: removeRetention,
	},
}
