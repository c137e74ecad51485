package configfiles

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"sort"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

func prepareProfile(s *session, wanted, _ *item) error {
	kept := profile.Profile{Name: wanted.name, Source: textOf(wanted.body["source"])}
	if err := checkScalar("source", wanted.body["source"]); err != nil {
		return err
	}
	for i, value := range listOf(wanted.body["values"]) {
		field := indexed("values", i)
		setting, err := parseSetting(field+".", objectOf(value))
		if err != nil {
			return err
		}
		if profile.Excluded(setting.Path, s.typeSet().Registry()) {
			return invalid(field, "%s is secret or specific to one device, so a profile cannot contain it", setting.Path)
		}
		if len(variablesIn(textOf(objectOf(value)["value"]))) > 0 {
			s.notef("In %s, %s.value is taken literally. Variables work only in URLs and secrets.", s.pathOf(wanted.file), field)
		}
		kept.Values = append(kept.Values, setting)
	}
	body, err := wanted.kind.canonical(toObject(kept))
	wanted.body = body
	if checkErr := checkProfile(kept); checkErr != nil {
		return checkErr
	}
	return err
}

// parseSetting parses one value of a profile. The paths of its fields begin with prefix.
func parseSetting(prefix string, o object) (setting profile.Setting, err error) {
	if err := checkKeys(o, prefix, []string{"path", "type", "value"}); err != nil {
		return setting, err
	}
	err = json.Unmarshal(encode(o), &setting)
	if err == nil {
		return setting, checkScalar(prefix+"value", o["value"])
	}
	field := "value"
	if _, err := lwm2m.ParsePath(textOf(o["path"])); err != nil || textOf(o["path"]) == "" {
		field = "path"
	} else if kind, _ := lwm2m.ParseKind(textOf(o["type"])); kind == lwm2m.KindNone {
		field = "type"
	}
	return setting, invalid(prefix+field, "%v", cmp.Or(errors.Unwrap(err), err))
}

// checkProfile validates a profile. The error names the first value with which the profile becomes invalid.
func checkProfile(p profile.Profile) error {
	if err := p.Check(); err == nil {
		return nil
	} else if len(p.Values) == 0 {
		return fieldError{"values", err}
	}
	checkUpTo := func(i int) error { return (&profile.Profile{Name: "any", Values: p.Values[:i+1]}).Check() }
	if i := sort.Search(len(p.Values), func(i int) bool { return checkUpTo(i) != nil }); i < len(p.Values) {
		return fieldError{indexed("values", i), checkUpTo(i)}
	}
	return fieldError{"name", p.Check()}
}

func reviewProfiles(s *session, changes []*change) error {
	for _, c := range changes {
		if c.stored != nil {
			s.notef("Devices that keep the %s as their desired state continue to keep its earlier values; see docs/desired-state.md.", c.stored)
		}
	}
	return nil
}

func saveProfile(s *session, wanted, stored *item) error {
	wanted.request["replace"] = stored != nil
	return s.send(http.MethodPost, wanted.kind.path, wanted.request)
}
