package configfiles

import (
	"cmp"
	"slices"
	"strings"

	"dormouse/codec/model"
	"dormouse/internal/domain/decoder"
	"dormouse/node/service/decoders"
)

var decoderSecrets = []string{"secret", "authorization"}

func readScript(data []byte) (string, []model.Note, error) {
	script, err := decoders.ReadScript(data)
	return script, nil, err
}

func loadDecoders(s *session, k *kind) ([]object, error) {
	all, err := loadDetails(s, k)
	for _, d := range all {
		s.decoders[textOf(d["name"])] = true
	}
	return slices.DeleteFunc(all, func(d object) bool { return d["inherited"] == true }), err
}

func decoderFromAPI(body object) {
	for flag, field := range map[string]string{"signed": "secret", "hasAuthorization": "authorization"} {
		if body[flag] == true {
			body[field] = referTo(variablePrefix("decoder", body), field)
		}
	}
	if script, err := decoders.ReadScript([]byte(textOf(body["script"]))); err == nil {
		body["script"] = script
	}
	if len(objectOf(body["output"])) == 0 {
		delete(body, "output")
	}
}

func hideDecoderURL(body object) { hideURL(body, variablePrefix("decoder", body)) }

func prepareDecoder(s *session, wanted, stored *item) error {
	s.decoders[wanted.name] = true
	if _, err := decoder.ParseOutput(encode(wanted.body["output"])); err != nil { // the server names a less exact field
		return err
	}
	request := toObject(wanted.body)
	if err := s.expandSecrets(wanted, request, cmp.Or(stored, &item{}).body, "", decoderSecrets); err != nil {
		return err
	}
	for _, field := range decoderSecrets {
		if wanted.body[field] == nil {
			request[field] = "" // removes the secret
		}
	}
	delete(request, "name")
	wanted.request = request
	if err := s.checkSave(wanted); err != nil {
		return err
	}
	for _, field := range strings.Fields(wanted.kind.fields) { // an omitted field would keep its old value
		if !slices.Contains(decoderSecrets, field) {
			setDefault(request, field, wanted.body[field])
		}
	}
	return nil
}

func checkDecoderRemoval(s *session, stored *item) (string, error) {
	for _, deviceType := range s.remaining["types"] {
		for _, action := range decoderActions(deviceType.body) {
			if action["decoder"] == stored.name {
				return "the " + deviceType.String() + " uses it", nil
			}
		}
	}
	return s.checkRemoval(stored)
}
