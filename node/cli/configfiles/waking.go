package configfiles

import (
	"encoding/json"
	"net/http"
	"strings"

	"dormouse/internal/util/jsonobject"
	"dormouse/node/service/wakeup"
)

// This file has the webhook that wakes devices, of which a tenant has at most one.

func loadWaking(s *session, k *kind) ([]object, error) {
	var text json.RawMessage
	err := s.get(k.path, &text)
	if statusOf(err) == http.StatusNotFound { // the server's release cannot wake devices
		return nil, nil
	}
	if err != nil || toObject(text)["state"] == wakeup.Off {
		return nil, err
	}
	return []object{toObject(text)}, nil
}

func wakingFromAPI(body object) {
	omitNotPaused(body)
	secrets := object{}
	for _, name := range listOf(body["secretNames"]) {
		secrets[textOf(name)] = referTo("WAKING_", textOf(name))
		body["secrets"] = secrets
	}
}

// prepareWaking builds a request that resets the fields which the file omits. It leaves out each secret whose variable has
// no value, so that the server keeps the stored one.
func prepareWaking(s *session, wanted, stored *item) error {
	inFile := objectOf(wanted.body["secrets"])
	if inFile == nil && wanted.body["secrets"] != nil {
		return invalid("secrets", "must have a line such as token: ${WAKING_TOKEN} for each secret")
	}
	fields := toObject(wanted.body)
	delete(fields, "secrets")
	webhook := wakeup.NewWebhook()
	if err := jsonobject.Decode(encode(fields), &webhook); err != nil {
		return err
	}
	change := webhook.Replacement()
	change.Secrets = map[string]string{}
	for _, name := range sortedKeys(inFile) {
		field := "secrets." + name
		value, unset, err := s.expandSecret(wanted, field, inFile[name])
		if err == nil && len(unset) > 0 {
			isStored := objectOf(stored.get("secrets"))[name] != nil && stored.get("url") == webhook.URL
			err = s.keepStored(wanted, field, unset, isStored)
		} else {
			change.Secrets[name] = strings.TrimSpace(textOf(value))
		}
		if err != nil {
			return err
		}
	}
	wanted.request = toObject(change)
	for _, field := range []string{"success", "sender", "tokenUrl", "clientId", "scope", "audience"} {
		if wanted.request[field] == "" && stored.get(field) == nil { // a node of release 0.7.0 does not know the field
			delete(wanted.request, field)
		}
	}
	return s.checkSave(wanted)
}

func saveWaking(s *session, wanted, _ *item) error {
	return s.send(http.MethodPut, wanted.kind.path, wanted.request)
}

func removeWaking(s *session, stored *item) error {
	return s.send(http.MethodDelete, stored.kind.path, nil)
}
