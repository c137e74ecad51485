package configfiles

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/settings"
)

// This file has the kinds of which a tenant has a single item: device defaults and post-operations.

// saveEmpty removes the item of a kind that has a single item.
func saveEmpty(s *session, stored *item) error {
	return stored.kind.save(s, &item{kind: stored.kind}, stored)
}

func loadDefaults(s *session, k *kind) ([]object, error) {
	var text json.RawMessage
	if err := s.get(k.path, &text); err != nil || len(toObject(text)) == 0 {
		return nil, err
	}
	return []object{toObject(text)}, nil
}

func prepareDefaults(_ *session, wanted, _ *item) error {
	body := object{}
	for _, name := range sortedKeys(wanted.body) {
		switch value, err := settings.Canonical(name, encode(wanted.body[name])); {
		case err != nil:
			return fieldError{name, err}
		case value != nil:
			body[name] = value
		}
	}
	wanted.body = toObject(body)
	wanted.isEmpty = len(body) == 0
	return nil
}

func saveDefaults(s *session, wanted, stored *item) error {
	changed := platform.Members{}
	for _, name := range strings.Fields(wanted.kind.fields) {
		if !equal(wanted.get(name), stored.get(name)) {
			changed[name] = encode(wanted.get(name))
		}
	}
	return s.send(http.MethodPut, wanted.kind.path, changed)
}

func newCommandsBody(text string) object {
	return toObject(object{"commands": strings.Split(text, "\n")})
}

func loadCommands(s *session, k *kind) ([]object, error) {
	shown := api.CommandText{Text: new("")}
	if err := s.get(k.path, &shown); err != nil || *shown.Text == "" {
		return nil, err
	}
	return []object{newCommandsBody(*shown.Text)}, nil
}

// hideInCommands names each variable after the visible text of its command. If variables were numbered by their
// position, inserting a command would give it the secret of another one.
func hideInCommands(body object) {
	lines := listOf(body["commands"])
	numbering := map[string]func() string{}
	for i, line := range lines {
		name := commandVariable(hideInCommand(textOf(line), func() string { return "" }))
		if numbering[name] == nil {
			numbering[name] = numberedReferences(name)
		}
		lines[i] = hideInCommand(textOf(line), numbering[name])
	}
}

func hideInCommand(line string, next func() string) string {
	line = hideInURLs(line, next)
	for strings.Contains(line, model.Blanked) {
		line = strings.Replace(line, model.Blanked, next(), 1)
	}
	return line
}

// commandVariable returns a name such as POST_OPERATIONS_WRITE_11_0_6_SECRET for a command without its secrets.
func commandVariable(line string) string {
	const maxLength = 32
	name := strings.Join(strings.Fields(unsafeInVariable.ReplaceAllString(strings.ToUpper(line), " ")), "_")
	if len(name) > maxLength {
		name = name[:maxLength] + "_" + strings.ToUpper(shortHash(line))
	}
	return "POST_OPERATIONS_" + name + "_SECRET"
}

func prepareCommands(s *session, wanted, stored *item) error {
	commands, isList := wanted.body["commands"].([]any)
	if !isList {
		return invalid("commands", "must be a list with one command in each entry")
	}
	registry := s.typeSet().Registry()
	var unused, lines, redacted []string
	for _, line := range listOf(stored.get("commands")) {
		unused = append(unused, textOf(line))
	}
	for i, entry := range commands {
		field := indexed("commands", i)
		template, isText := entry.(string)
		line, err := s.expandVisible(wanted, field, template, unused)
		switch {
		case err != nil:
			return err
		case !isText || strings.Contains(line, "\n"):
			return invalid(field, "must be one line of text; put a command that contains \": \" in single quotes")
		case len(variablesIn(template)) == 0 && command.Blank(line, registry) != line:
			if _, err := command.ParseBlanked(line); err == nil { // otherwise the server explains the syntax error
				return invalid(field, "a secret must be a reference to an environment variable, such as ${MY_SECRET}")
			}
		}
		if at := slices.Index(unused, line); at >= 0 {
			unused = slices.Delete(unused, at, at+1)
		}
		lines = append(lines, line)
		redacted = append(redacted, command.Blank(line, registry))
	}
	if err := s.checkUnambiguous(wanted, stored, redacted); err != nil {
		return err
	}
	text := strings.Join(lines, "\n")
	wanted.request, wanted.body = object{"text": text}, newCommandsBody(command.Blank(text, registry))
	err := s.checkSave(wanted)
	// The server has compared the whole text, so a difference is due to a secret only if no other one is visible.
	isSame := !wanted.secretsDiffer
	wanted.isEmpty = isSame
	if isSame && stored != nil {
		wanted.body = stored.body
	}
	wanted.secretsDiffer = !isSame && equal(wanted.get("commands"), stored.get("commands"))
	return err
}

// checkUnambiguous rejects a command with an unset variable if it could get the secret of a similar command. The server
// does not know the names of variables, so similar commands keep their secrets only together: the file must have them
// as an export writes them, and none of their variables may be set. The argument redacted holds the file's commands as
// the server would show them.
func (s *session) checkUnambiguous(wanted, stored *item, redacted []string) error {
	commands := listOf(wanted.body["commands"])
	shown := listOf(stored.get("commands"))
	exported := slices.Clone(shown)
	hideInCommands(object{"commands": exported})
	isSet := func(name string) bool { return wanted.variables[name] != "" }
	for i, entry := range commands {
		expanded, unset := s.expand(wanted, textOf(entry))
		if len(unset) == 0 {
			continue
		}
		var onServer, inFile []string
		fits := matcherWithUnset(expanded)
		for at, line := range shown {
			if fits(textOf(line)) {
				onServer = append(onServer, textOf(exported[at]))
			}
		}
		for at, line := range redacted {
			if fits(line) {
				inFile = append(inFile, textOf(commands[at]))
			}
		}
		isUntouched := slices.Equal(inFile, onServer) && !slices.ContainsFunc(variablesIn(strings.Join(inFile, "\n")), isSet)
		if max(len(onServer), len(inFile)) > 1 && !isUntouched {
			return invalid(indexed("commands", i), "cannot be told apart from a similar command, so %s must be set", strings.Join(unset, " and "))
		}
	}
	return nil
}

func saveCommands(s *session, wanted, _ *item) error {
	return s.send(http.MethodPut, wanted.kind.path, api.CommandText{Text: new(textOf(wanted.request["text"]))})
}
