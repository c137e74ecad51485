package ui

import (
	"encoding/json"
	"slices"
	"strings"

	"dormouse/codec/provision"
	"dormouse/node/ui/words"
)

// formField is a field of a registration with what was typed, and what is said of that.
type formField struct {
	Name, Label, Hint string
	Kind              string // text, code, number, choice, list
	Unit              string
	Needs             string // psk, account: only for connections with a key
	Value             string
	Choices           []choice
	Optional          bool
	Marked            bool   // as optional, beside others that are not
	Makes             string // the act that makes a key
	Made              bool   // the key was made here
	Say               string // what is wrong
	Taken             *holder
	Free              bool // nobody has this name
}

type choice struct {
	Value, Name string
	Chosen      bool
}

// holder is the device that has a name already.
type holder struct {
	ID, Name, Address string
	Since             words.Moment
}

// serversField is a list, which is no field of the table of package provision.
const serversField = "servers"

// labels are what people call the fields; a field that has none here is called as in the API.
var labels = map[string]string{
	"endpointId": "Endpoint name", "name": "Name", "type": "Type", "path": "Group", serversField: "Several servers",
	"securityMode": "Security", "lwm2mPskId": "Key identity", "lwm2mPskKey": "Key",
	"bootstrapSecurityMode": "Security of the bootstrap", "bootstrapPskId": "Bootstrap identity", "bootstrapPskKey": "Bootstrap key",
	"lwm2mServerUri": "Server that it is sent to", "generateBootstrapServerConfig": "Write the bootstrap account, too",
	"bootstrapShortServerId": "Short ID of the bootstrap server", "registrationLifetime": "Lifetime",
	"defaultMinimumPeriod": "Shortest time between notifications", "defaultMaximumPeriod": "Longest time between notifications",
	"serverPublicKey": "Public key of the server", "lwm2mShortServerId": "Short server ID", "securityInstanceOffset": "First Security instance",
	"bindingMode": "Binding", "notificationIfDisabled": "Keep notifications while offline", "disableTimeout": "Time that a disabled server stays so",
	"awakeTimeRegistrationParameter": "Listens after a message", "lwm2mRequestTimeout": "Time for an answer",
	"binaryDeliveryEncoding": "Files are written as", "serializationFormat": "Values are written as", "enableResourceLevelTimestamp": "Times of the device count",
	"c8y_GenericUI_retainOldValuesIfError": "Keep a value that cannot be read", "availabilityRequiredInterval": "Lost after a silence of",
	"autoManageAvailabilityRequiredInterval": "Lost when the lifetime is over", "disableInternalObjectInstanceActions": "Do not read what it is after a registration",
	"logLevel": "Events that are kept", "fwUpdateDeliveryMethod": "Firmware is delivered by", "fwUpdateSupportedDeviceProtocol": "Firmware is fetched by",
	"fwUpdateResetMechanism": "Firmware is reset by", "fwResetStateMachineOnStart": "An update begins with a reset", "fwUpdateURL": "Address of the firmware",
	"disableFirmwareStateMachine": "Leave firmware alone",
}

// identityFields are those of the first step; all that bootstrap writes is the second, the
// others are the third.
var identityFields = []string{"endpointId", "name", "securityMode", "lwm2mPskId", "lwm2mPskKey"}

var bootstrapFields = []string{
	"lwm2mServerUri", "bootstrapSecurityMode", "bootstrapPskId", "bootstrapPskKey", "registrationLifetime", "defaultMinimumPeriod", "defaultMaximumPeriod",
	"lwm2mShortServerId", "bindingMode", "notificationIfDisabled", "disableTimeout", "securityInstanceOffset", "serverPublicKey", "generateBootstrapServerConfig", "bootstrapShortServerId",
}

// stepOf is the step that a field belongs to.
func stepOf(name string) int {
	switch {
	case slices.Contains(identityFields, name):
		return 0
	case slices.Contains(bootstrapFields, name), name == serversField:
		return 1
	}
	return 2
}

// modes are the ways of security as people know them.
var modes = []choice{{Value: "PSK", Name: "Pre-shared key"}, {Value: "PSK_GENERATED", Name: "New key by bootstrap"}, {Value: "NO_SEC", Name: "None"}}

// fieldOf is one of the table with what was typed.
func fieldOf(f *provision.Field, value string) formField {
	r := formField{Name: f.Name, Label: labels[f.Name], Hint: f.Description, Kind: "text", Unit: f.Unit, Value: value, Optional: f.Need == provision.NeedNever}
	if r.Label == "" {
		r.Label = f.Name
	}
	switch f.Need {
	case provision.NeedPSK:
		r.Needs = "psk"
	case provision.NeedBootstrapPSK:
		r.Needs = "account"
	}
	switch f.Kind {
	case provision.KindURI, provision.KindBytes:
		r.Kind = "code"
	case provision.KindKey:
		r.Kind, r.Makes = "code", map[string]string{"lwm2mPskKey": "makeKey", "bootstrapPskKey": "makeBootstrapKey"}[f.Name]
	case provision.KindInteger:
		r.Kind = "number"
	case provision.KindBoolean:
		r.Kind, r.Choices = "choice", choicesOf([]choice{{Value: "true", Name: "Yes"}, {Value: "false", Name: "No"}}, f.Default, value)
	case provision.KindChoice:
		var list []choice
		for _, v := range f.Values {
			list = append(list, choice{Value: v, Name: v})
		}
		r.Kind, r.Choices = "choice", choicesOf(list, f.Default, value)
	}
	if f.Name == "endpointId" || r.Needs != "" {
		r.Kind = "code"
	}
	return r
}

// choicesOf begin with what holds where nothing is chosen.
func choicesOf(list []choice, usual, chosen string) []choice {
	first := choice{Name: "As usual"}
	for i := range list {
		if list[i].Value == usual {
			first.Name += ": " + strings.ToLower(list[i].Name[:1]) + list[i].Name[1:]
			if list[i].Name == usual { // a word of the API
				first.Name = "As usual: " + usual
			}
		}
		list[i].Chosen = list[i].Value == chosen
	}
	return append([]choice{first}, list...)
}

// registrationOf is what is sent to the API: what was typed, without fields that the choice of
// security makes needless. Their values may stand in the form, which shows them again when
// somebody changes his mind.
func registrationOf(said func(name string) string, server string) map[string]any {
	body := map[string]any{}
	mode, account := said("securityMode"), said("bootstrapSecurityMode")
	if account == "" {
		account = map[string]string{"PSK": "PSK"}[mode]
	}
	for _, f := range provision.Fields() {
		value := strings.TrimSpace(said(f.Name))
		if f.Kind == provision.KindKey {
			value = strings.Join(strings.Fields(value), "") // people write them in groups
		}
		needless := f.Need == provision.NeedPSK && mode != "PSK" || f.Need == provision.NeedBootstrapPSK && account != "PSK" || f.Need == provision.NeedLater
		if value != "" && !needless {
			body[f.Name] = value
		}
	}
	if list := strings.TrimSpace(said(serversField)); list != "" {
		body[serversField] = list
		if json.Valid([]byte(list)) {
			body[serversField] = json.RawMessage(list)
		}
	} else if mode == "PSK_GENERATED" && body["lwm2mServerUri"] == nil && server != "" {
		body["lwm2mServerUri"] = server // its key reaches it together with an address
	}
	return body
}
