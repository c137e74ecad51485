package registration

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/human"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// formField is a field of a device configuration, with the user's input and any error about it.
type formField struct {
	Name, Label, Hint string
	Kind              string // text, code, number, choice, list
	Unit              string
	Needs             string // such as "psk" or "bootstrap-psk": the field is shown only with that security mode
	Value             string
	Choices           []web.Choice
	Optional          bool
	ShowOptional      bool   // the label says "optional"
	KeyAction         string // name of the action that generates a key for this field
	Generated         bool   // the value is a generated key
	Problem           string // the field's error
	Taken             *conflictingDevice
	Free              bool // no device has this name or identity yet
}

// conflictingDevice is the device that already has the typed name or identity.
type conflictingDevice struct {
	Name, Address string
	Since         words.Moment
}

// identityFields lists the fields of the first step, and bootstrapFields those of the second. All
// others belong to the third.
var identityFields = []string{
	"endpointId", "name", "securityMode", "lwm2mPskId", "lwm2mPskKey", "x509ClientCertificate", "rawPublicKey",
}

var bootstrapFields = []string{
	"lwm2mServerUri", "bootstrapSecurityMode", "bootstrapPskId", "bootstrapPskKey", "bootstrapRawPublicKey",
	web.PrivateKeyField, "x509CertificateUsage", "keepFormerKey",
	"registrationLifetime", "defaultMinimumPeriod", "defaultMaximumPeriod",
	"lwm2mShortServerId", "bindingMode", "notificationIfDisabled", "disableTimeout", "securityInstanceOffset",
	"serverPublicKey", "generateBootstrapServerConfig", "bootstrapShortServerId",
}

// stepOf returns the index of the step that a field belongs to.
func stepOf(name string) int {
	switch {
	case slices.Contains(identityFields, name):
		return 0
	case slices.Contains(bootstrapFields, name), name == web.ServersField:
		return 1
	}
	return 2
}

// securityModes lists the security modes with their labels.
var securityModes = []web.Choice{{Value: "PSK", Name: "Pre-shared key"},
	{Value: "PSK_GENERATED", Name: "New key by bootstrap"},
	{Value: "X509", Name: "Certificate"}, {Value: "EST", Name: "New certificate by EST"},
	{Value: "RPK", Name: "Raw public key"}, {Value: "NO_SEC", Name: "None"}}

// pageHints replace those descriptions of fields that name other fields as the API does, or flags of a node.
var pageHints = map[string]string{
	"bootstrapSecurityMode": "How the device authenticates with the bootstrap server. By default, it does so as with the LwM2M server, " +
		"or without a key if bootstrap gives it a new key.",
	"lwm2mRequestTimeout":                    "How long the server waits for the response to each request of an operation. The node's settings limit this time.",
	"autoManageAvailabilityRequiredInterval": "If yes, the device counts as lost when its registration lifetime is over. If no, enter how long it may be silent.",
	"bootstrapRawPublicKey":                  "The device's public key for the bootstrap server. By default, it is the same as for the LwM2M server.",
	"keepFormerKey":                          "If yes, the previous certificate or public key remains valid until the device first uses the new one.",
	web.PrivateKeyField:                      "The private key for the device's certificate or public key, which bootstrap writes to the device. It is never shown or exported.",
}

// keyHint tells the user how to enter a key.
const keyHint = "Enter the key in hexadecimal, two digits per byte, such as 00a1ff."

// newFormField builds the form field for a field of a device configuration. The field's kind decides
// the type of input.
func newFormField(f *provision.Field, value string) formField {
	r := formField{
		Name: f.Name, Label: web.RegistrationLabels[f.Name], Hint: cmp.Or(pageHints[f.Name], f.Description), Kind: "text", Unit: f.Unit,
		Value: value, Optional: f.Need == provision.NeedNever,
	}
	r.Label = cmp.Or(r.Label, f.Name)
	switch f.Need {
	case provision.NeedPSK:
		r.Needs = "psk"
	case provision.NeedBootstrapPSK:
		r.Needs = "bootstrap-psk"
	}
	switch f.Kind {
	case provision.KindURI, provision.KindBytes:
		r.Kind = "code"
	case provision.KindKey:
		r.Hint = keyHint
		r.Kind = "code"
		r.KeyAction = map[string]string{
			"lwm2mPskKey": "makeKey", "bootstrapPskKey": "makeBootstrapKey",
		}[f.Name]
	case provision.KindInteger:
		if f.Unit == "" { // a duration may have letters
			r.Kind = "number"
		}
	case provision.KindBoolean:
		r.Kind = "choice"
		r.Choices = choicesWithDefault([]web.Choice{
			{Value: "true", Name: "Yes"}, {Value: "false", Name: "No"},
		}, f.Default, value)
	case provision.KindChoice:
		var list []web.Choice
		for _, v := range f.Values {
			list = append(list, web.Choice{Value: v, Name: v})
		}
		r.Kind = "choice"
		r.Choices = choicesWithDefault(list, f.Default, value)
	}
	if f.Name == "endpointId" || r.Needs != "" {
		r.Kind = "code"
	}
	if needs := keyPairNeeds[f.Need]; needs != "" {
		r.Needs = needs
		r.Optional = f.Need != provision.NeedRPK
	}
	if f.Kind == provision.KindPEM || f.Name == web.PrivateKeyField {
		r.Kind = "list"
	}
	return r
}

// choicesWithDefault marks the chosen option, and puts an option for the default in front.
func choicesWithDefault(list []web.Choice, defaultValue, chosen string) []web.Choice {
	first := web.Choice{Name: "Default"}
	for i := range list {
		if list[i].Value == defaultValue {
			first.Name += ": " + strings.ToLower(list[i].Name[:1]) + list[i].Name[1:]
			if list[i].Name == defaultValue { // a value of the API keeps its letter case
				first.Name = "Default: " + defaultValue
			}
		}
		list[i].Chosen = list[i].Value == chosen
	}
	return append([]web.Choice{first}, list...)
}

// chosenSecurityModes returns the form's security modes for the LwM2M server and the bootstrap server.
// If the user chose no mode for the bootstrap server, that connection uses a key or certificate
// whenever the connection to the LwM2M server does.
func chosenSecurityModes(formValue func(name string) string) (mode, bootstrapMode string) {
	mode = formValue("securityMode")
	bootstrapMode = formValue("bootstrapSecurityMode")
	if inherited := modesOf(formValue).BootstrapSecurity(); inherited == provision.PSK || inherited.UsesKeyPair() {
		bootstrapMode = string(inherited)
	}
	return mode, bootstrapMode
}

// fieldUnits holds the lengths of the units in provision.Field.
var fieldUnits = map[string]time.Duration{"ms": time.Millisecond, "s": time.Second, "min": time.Minute}

// describeAmount spells out a number of one of the fieldUnits, such as "3 minutes" for 180000 ms.
func describeAmount(number, unit string) string {
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || fieldUnits[unit] == 0 {
		return number + " " + unit
	}
	return human.ExactDuration(time.Duration(n) * fieldUnits[unit])
}

// apiValue converts what the user has typed into a field to the text that the API expects.
func apiValue(f *provision.Field, typed string) string {
	if f.Kind == provision.KindKey && f.Name != web.PrivateKeyField {
		return strings.Join(strings.Fields(typed), "") // users type keys with spaces
	}
	return web.InUnit(strings.TrimSpace(typed), fieldUnits[f.Unit])
}

// registrationBody builds the API request from the form. It omits fields that the chosen security mode
// does not use. Those fields keep their values in the form, in case the user switches back.
func registrationBody(formValue func(name string) string, server string) platform.Members {
	body := platform.Members{}
	mode, bootstrapMode := chosenSecurityModes(formValue)
	for _, f := range provision.Fields() {
		value := apiValue(&f, formValue(f.Name))
		needless := f.Need == provision.NeedPSK && mode != "PSK" ||
			f.Need == provision.NeedBootstrapPSK && bootstrapMode != "PSK" || isForOtherModes(&f, modesOf(formValue))
		if value != "" && !needless {
			body[f.Name] = platform.Encode(value)
		}
	}
	if list := strings.TrimSpace(formValue(web.ServersField)); list != "" {
		body[web.ServersField] = platform.Encode(list)
		if json.Valid([]byte(list)) {
			body[web.ServersField] = json.RawMessage(list)
		}
	} else if mode == "PSK_GENERATED" && body["lwm2mServerUri"] == nil && server != "" {
		body["lwm2mServerUri"] = platform.Encode(server) // bootstrap delivers a generated key only together with a server address
	}
	return body
}
