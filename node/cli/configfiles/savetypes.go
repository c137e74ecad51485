package configfiles

import (
	"iter"
	"net/http"
	"strconv"
	"strings"

	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/devicetypes"
)

// saveTypes saves device types with few requests, because the server rebuilds all types after each one.
func saveTypes(s *session, changes []*change) error {
	var removed, saved []devicetypes.MappingChange
	var definitions []*model.Object
	for _, c := range changes {
		key, _ := keyOf(c.wanted.body) // identifyType has validated the key
		if c.wanted.get("definition") != c.stored.get("definition") {
			definitions = append(definitions, s.definitions[key])
		}
		changeOf := func(resource string) devicetypes.MappingChange {
			id, _ := strconv.ParseUint(resource, 10, 16) // the bodies are canonical
			mapping := encode(objectOf(c.wanted.request["mappings"])[resource])
			return devicetypes.MappingChange{Object: key.Object, Version: key.Version.String(), Resource: new(uint16(id)), Mapping: mapping}
		}
		before := objectOf(c.stored.get("mappings"))
		after := objectOf(c.wanted.get("mappings"))
		for _, resource := range sortedKeys(before) {
			if after[resource] == nil {
				removed = append(removed, changeOf(resource))
			}
		}
		for _, resource := range sortedKeys(after) {
			if !equal(before[resource], after[resource]) {
				saved = append(saved, changeOf(resource))
			}
		}
	}
	if err := s.changeMappings(removed); err != nil { // first, because a definition without the resource would hide its mapping
		return err
	}
	if err := s.uploadDefinitions(definitions); err != nil {
		return err
	}
	return s.changeMappings(saved)
}

func (s *session) changeMappings(changes []devicetypes.MappingChange) error {
	for batch := range batches(changes) {
		if err := s.send(http.MethodPost, devicetypes.MappingsPath, devicetypes.MappingChanges{Mappings: batch}); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) uploadDefinitions(definitions []*model.Object) error {
	for batch := range batches(definitions) {
		header := http.Header{"Content-Type": {"application/xml"}}
		file := strings.NewReader(formatDefinitions(batch...))
		response, err := s.Client.Send(s.ctx, http.MethodPost, api.ProtocolsPath+"?replace=true", header, file)
		if err != nil {
			return s.explain(err)
		}
		response.Body.Close()
	}
	return nil
}

// batches splits a list into parts that fit into one request.
func batches[T any](list []T) iter.Seq[[]T] {
	return func(yield func([]T) bool) {
		for len(list) > 0 {
			n := 0
			for size := 0; n < min(len(list), devicetypes.MaxMappingChanges) && size < platform.MaxBody/4; n++ {
				size += len(encode(list[n]))
			}
			if !yield(list[:n]) {
				return
			}
			list = list[n:]
		}
	}
}
