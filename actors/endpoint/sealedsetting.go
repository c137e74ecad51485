package endpoint

import (
	"dormouse/actors/changelog"
	"dormouse/actors/nodeenv"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// If a device's own firmware URL contains credentials, its registration record has the URL in redacted form, and the
// original in an encrypted section. ParseRegistration leaves it so, and whoever needs the URL calls Env.OpenSettings.

const firmwareURLSetting = "fwUpdateURL"

func settingPlace(id ids.Endpoint) []byte {
	return nodeenv.SealPlace(wire.ClassRegistration, wire.EndpointKey(id))
}

// sealedRegistration returns the device's registration as it is to be stored.
func (e *Endpoint) sealedRegistration() *Registration {
	r, env := e.reg(), e.shard.Env
	if !r.Settings.has(firmwareURLSetting) || !env.SealsCommands() {
		return r
	}
	fragments := storedFragments(r.Settings.Fragments)
	url := fragments.Get(firmwareURLSetting)
	redacted := changelog.BlankURLs(string(url))
	if redacted == string(url) {
		return r
	}
	stored := new(*r)
	stored.learned = new(*stored.learn())
	stored.learned.sealedURL = string(env.Seal.Seal(nil, url, settingPlace(e.id)))
	stored.Settings.Fragments = string(fragments.With(firmwareURLSetting, []byte(redacted)).Append(nil))
	return stored
}

// OpenSettings gives a parsed registration its real firmware URL. If that cannot be decrypted, it stays redacted.
func (env *Env) OpenSettings(id ids.Endpoint, r *Registration) {
	if r.learned == nil || r.learned.sealedURL == "" {
		return
	}
	url, err := env.Seal.Open(nil, []byte(r.learned.sealedURL), settingPlace(id))
	if err == nil {
		r.Settings.Fragments = string(storedFragments(r.Settings.Fragments).With(firmwareURLSetting, url).Append(nil))
	}
	r.learned.sealedURL = ""
}

// withoutRedactedURL removes the firmware URL from a change if it is only the redacted form of the stored one.
func withoutRedactedURL(change, stored platform.Fragments) platform.Fragments {
	given, _ := change.Text(firmwareURLSetting) // any other value counts as none
	url, _ := stored.Text(firmwareURLSetting)
	if given != url && given == changelog.BlankURLs(url) {
		return change.Without(firmwareURLSetting)
	}
	return change
}

// sealedPartOfRegistration returns the encrypted section of a registration record, or nil if it has none or is damaged.
func sealedPartOfRegistration(record []byte) []byte {
	f := wire.NewFields(record)
	if !isRegistration(&f, format.Program()) {
		return nil
	}
	for {
		tag, body, ok := f.Section()
		if !ok {
			return nil
		}
		if tag == tagSealedURL {
			return body.Rest()
		}
	}
}
