package model

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/lwm2m"
)

// Blanked is the placeholder that is shown instead of a secret value.
const Blanked = "********"

// knownSecrets maps object IDs of the OMA registry to the IDs of resources that hold secrets. It covers
// secrets that cannot be recognized by name, and those of objects that are not built in.
var knownSecrets = map[uint16][]uint16{
	0:     {3, 5, 7, 8}, // Security: identity and key, for DTLS and for SMS
	21:    {0, 5},       // OSCORE: Master Secret, Master Salt
	23:    {2},          // COSE: Key
	504:   {3, 17},      // Remote SIM Provisioning: activation code, confirmation code
	505:   {3},          // SIM Provisioning: Profile Package
	18830: {5, 7, 9},    // MQTT Broker: Password, identity and key
}

// These lists recognize secret resources by name. A resource is secret if its name, ignoring case,
// spaces and punctuation, contains an entry of secretWords, or if the name ends with an entry of
// secretEndings (ignoring case) or secretAcronyms (matching case). "PIN" must be in capitals, because
// "Pin" refers to an electrical contact.
var (
	secretWords = []string{
		"secret", "password", "passwd", "passphrase", "keyphrase", "credential", "sharedkey", "privatekey", "groupkey", "bindingkey",
		"wepkey", "apikey", "appkey", "applicationkey", "networkkey", "masterkey", "sessionkey", "encryptionkey", "authkey",
		"authenticationkey", "accesskey", "aeskey", "pskkey", "accesstoken", "authtoken", "apitoken", "sastoken", "bearertoken",
		"refreshtoken", "securitytoken", "sessiontoken", "authenticationtoken", "authorizationtoken",
		"appskey", "nwkkey", "nwkskey", "nwksenckey", "nwksintkey", // LoRaWAN keys
	}
	secretEndings  = []string{"pwd", "passcode", "pass code"}
	secretAcronyms = []string{"PSK", "psk", "PIN", "PIN Code", "PIN code", "PUK", "PUK Code", "PUK code"}
)

// Secret reports whether the resource's name and type indicate that it holds a secret. Registry.Secret
// also recognizes well-known secrets by their IDs.
func (r *Resource) Secret() bool {
	switch r.Type {
	case lwm2m.KindString, lwm2m.KindOpaque, lwm2m.KindNone:
	default:
		return false
	}
	words := strings.FieldsFunc(r.Name, func(c rune) bool { return !unicode.IsLetter(c) })
	joined := strings.ToLower(strings.Join(words, ""))
	spaced := " " + strings.Join(words, " ")
	if joined == "token" { // a read-only token is data, such as the credit of a prepayment meter
		return r.Operations != Read
	}
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(joined, word) }) ||
		slices.ContainsFunc(secretEndings, func(word string) bool { return strings.HasSuffix(strings.ToLower(spaced), " "+word) }) ||
		slices.ContainsFunc(secretAcronyms, func(word string) bool { return strings.HasSuffix(spaced, " "+word) })
}

// addSecrets records the secret resources of the object definition o. It never removes an entry, so
// that uploading a definition that renames a resource cannot expose a secret.
func (r *Registry) addSecrets(o *Object) {
	for i := range o.Resources {
		if resource := &o.Resources[i]; resource.Secret() && !slices.Contains(r.secrets[o.ID], resource.ID) {
			r.secrets[o.ID] = append(slices.Clip(r.secrets[o.ID]), resource.ID)
		}
	}
}

// Secrets maps object IDs to the IDs of the resources that hold secrets.
type Secrets map[uint16][]uint16

// UploadedSecrets returns the secret resources of every object for which this registry knows more
// secrets than the built-in Core registry.
func (r *Registry) UploadedSecrets() Secrets {
	uploaded := Secrets(maps.Clone(cmp.Or(r, Core()).secrets))
	maps.DeleteFunc(uploaded, func(object uint16, resources []uint16) bool { return slices.Equal(resources, Core().secrets[object]) })
	return uploaded
}

// WithSecrets returns a registry that also treats the given resources as secret, regardless of their
// definitions. It does not modify r.
func (r *Registry) WithSecrets(more Secrets) *Registry {
	if len(more) == 0 {
		return r
	}
	r = cmp.Or(r, Core())
	with := &Registry{objects: r.objects, secrets: Secrets{}}
	maps.Copy(with.secrets, r.secrets)
	for object, resources := range more {
		with.secrets[object] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(resources, r.secrets[object]))))
	}
	return with
}

// Secret reports whether the resource or resource instance at p holds a secret in any version of its
// object. All redaction of displayed values is based on this method. A nil registry behaves like Core.
func (r *Registry) Secret(p lwm2m.Path) bool {
	return p.Len() >= 3 && slices.Contains(r.secretsOf(p.Object()), p.Resource())
}

// HasSecrets reports whether a secret resource may exist at or below the path p.
func (r *Registry) HasSecrets(p lwm2m.Path) bool {
	return p.IsRoot() || p.Len() < 3 && len(r.secretsOf(p.Object())) > 0 || r.Secret(p)
}

func (r *Registry) secretsOf(object uint16) []uint16 {
	if r == nil {
		r = Core()
	}
	return r.secrets[object]
}

// Blank redacts a value: it returns the string Blanked if the resource at p holds a secret, and v
// otherwise. An empty value is returned unchanged, which shows that no secret is set.
func (r *Registry) Blank(p lwm2m.Path, v lwm2m.Value) lwm2m.Value {
	if !r.Secret(p) || v.Kind() == lwm2m.KindNone || v.String() == "" {
		return v
	}
	return lwm2m.String(Blanked)
}
