package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	targets "dormouse/node/service/dataout/target"
)

// targetFlags holds the flags that set the options of a subscription's target. Secrets are accepted
// only from files and environment variables, because command-line arguments are visible in the process
// list.
type targetFlags struct {
	values, files, variables []string // each item has the form NAME=…
	secretFile               string
}

func (t *targetFlags) declare(f *flagSet) {
	f.StringArrayVar(&t.values, "set", nil, "set an option of the target as `NAME=VALUE`, such as format=data; an empty value removes the option")
	f.StringArrayVar(&t.files, "set-file", nil, "read an option or a secret of the target from a file, as `NAME=FILE`, such as "+
		"password=FILE, ca=FILE or headers.Authorization=FILE; a dash (-) as FILE reads standard input")
	f.StringArrayVar(&t.variables, "set-env", nil, "read an option or a secret of the target from an environment variable, as `NAME=VARIABLE`")
	f.StringVar(&t.secretFile, "secret-file", "", "sign a webhook's requests with the secret in this `FILE`; equivalent to --set-file "+
		"secret=FILE")
}

// typeOfScheme maps URL schemes to the types of subscription targets, where the two names differ.
var typeOfScheme = map[string]string{
	"http": "webhook", "https": "webhook", "mqtts": "mqtt", "tls": "nats", "postgres": "postgresql",
}

// apply returns the options of a subscription's target as the command line changes them. It copies the
// current options (the argument saved, which may be nil), and applies the flags and the optional URL in
// address to the copy. It returns nil if neither a flag nor a URL was given.
func (t *targetFlags) apply(inv *invocation, saved map[string]any, address []string) (map[string]any, error) {
	files := t.files
	if t.secretFile != "" {
		files = append(files, "secret="+t.secretFile)
	}
	if len(address)+len(t.values)+len(files)+len(t.variables) == 0 {
		return nil, nil
	}
	options := map[string]any{}
	maps.Copy(options, saved)
	if len(address) > 0 {
		scheme, _, found := strings.Cut(address[0], "://")
		if !found {
			return nil, wrong("the URL must begin with a scheme, as in https://example.com/hook")
		}
		typeName := cmp.Or(typeOfScheme[scheme], scheme)
		if options["type"] != typeName {
			clear(options)
		}
		options["type"] = typeName
		options["url"] = address[0]
	}
	seen := map[string]bool{}
	for _, source := range []struct {
		flag     string
		settings []string
		read     func(name, from string) (string, error)
	}{{"set", t.values, readPlainOption}, {"set-file", files, inv.readOptionFile}, {"set-env", t.variables, inv.readOptionVariable}} {
		for _, setting := range source.settings {
			name, from, found := strings.Cut(setting, "=")
			if !found {
				return nil, wrong("the value of --%s must have the form NAME=VALUE", source.flag)
			}
			if seen[name] {
				return nil, wrong("the option %s is set more than once; to set a list, separate its items with commas", shown(name))
			}
			seen[name] = true
			text, err := source.read(name, from)
			if err == nil {
				err = setTargetOption(options, name, text)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return options, nil
}

// checkHeadersKept prevents the accidental loss of the HTTP headers stored for a subscription's target. The
// server replaces those headers only as a whole, so setting a single header would drop all others. The
// function returns a usage error in that case, unless the user confirms the replacement by also setting the
// whole option, as in "--set headers=".
func (t *targetFlags) checkHeadersKept(options map[string]any, storedSecrets []string) error {
	setsWhole := func(setting string) bool { return strings.HasPrefix(setting, "headers=") }
	if options["headers"] != nil && slices.Contains(storedSecrets, "headers") && !slices.ContainsFunc(slices.Concat(t.values, t.files, t.variables), setsWhole) {
		return wrong("a single HTTP header of the target cannot be changed, because all headers are stored together: add \"--set headers=\" " +
			"to clear the stored headers, and then set every header that you want to keep in the same command")
	}
	return nil
}

func readPlainOption(name, value string) (string, error) {
	field, _, _ := strings.Cut(name, ".")
	isEmpty := value == "" || name == "headers" && value == "{}"
	if !isEmpty && optionType[targets.Secrets](field) != nil {
		return "", wrong("%s is a secret, and command-line arguments are visible in the process list: pass it with --set-file "+
			"or --set-env", shown(name))
	}
	return value, nil
}

func (inv *invocation) readOptionFile(name, file string) (string, error) {
	content, err := inv.readSecretFile(file, shown(name))
	text := strings.TrimRight(string(content), "\r\n")
	if err == nil && text == "" {
		err = wrong("cannot set %s, because the file %s is empty", shown(name), shown(file))
	}
	return text, err
}

func (inv *invocation) readOptionVariable(name, variable string) (string, error) {
	if text := inv.Getenv(variable); text != "" {
		return text, nil
	}
	return "", wrong("the environment variable specified for %s is empty or not set", shown(name))
}

// optionType returns the type of the field of the struct T that has the given JSON name, or nil if
// there is no such field.
func optionType[T any](name string) reflect.Type {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name && name != "" {
			return f.Type
		}
	}
	return nil
}

// setTargetOption parses text as the value of one option of a subscription's target, and stores the value in
// options under the given name. A list-valued option is parsed by [parseList]. A map-valued option is set
// either as a whole from a JSON object, or one entry at a time with a name of the form OPTION.KEY.
func setTargetOption(options map[string]any, name, text string) error {
	name, member, _ := strings.Cut(name, ".")
	t := optionType[targets.Config](name)
	switch {
	case t == nil || member != "" && t.Kind() != reflect.Map:
		return wrong("%s is not a valid target option: see docs/data-out.md for the list of options", shown(name))
	case t.Kind() == reflect.Map:
		members, _ := options[name].(map[string]string)
		if members == nil {
			members = map[string]string{} // an empty map removes the stored entries, while an absent map keeps them
		}
		switch {
		case text == "":
		case member != "":
			members[member] = text
		case json.Unmarshal([]byte(text), &members) != nil || members == nil: // the message omits the text, which may be a secret
			return wrong(`the option %s must be a JSON object such as {"Name":"value"}; to set a single entry, use %[1]s.Name`, name)
		}
		options[name] = members
	case text == "" && optionType[targets.Secrets](name) != nil:
		options[name] = nil // the node would keep a secret that is merely absent
	case text == "":
		delete(options, name)
	case t.Kind() == reflect.String:
		options[name] = text
	case t.Kind() == reflect.Slice:
		items, ok := parseList(text)
		if !ok {
			return wrong(`the option %s must be a list such as ["a","b"] or a,b`, name)
		}
		options[name] = items
		if len(items) == 0 {
			delete(options, name)
		}
	default:
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		value := reflect.New(t).Interface()
		if json.Unmarshal([]byte(text), value) != nil {
			return wrong("the option %s must be a value of type %s", name, t.Kind())
		}
		options[name] = value
	}
	return nil
}

// parseList parses a list given as a JSON array of strings, as such an array whose quotes a shell has
// removed, or as comma-separated items. It returns false for a malformed JSON array.
func parseList(text string) (items []string, ok bool) {
	if json.Unmarshal([]byte(text), &items) == nil {
		return items, true
	}
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, "[") && strings.Contains(text, `"`) {
		return nil, false
	}
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") { // an IPv6 address also begins with a bracket, but ends with its port
		text = text[1 : len(text)-1]
	}
	items = strings.Split(text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return slices.DeleteFunc(items, func(item string) bool { return item == "" }), true
}

// describeTargetOptions formats the options of a subscription's target, except for its type and URL.
// For certificates, it prints only the option's name.
func describeTargetOptions(options map[string]any) string {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(options)) {
		switch name {
		case "type", "url":
		case "ca", "certificate":
			list = append(list, name)
		default:
			list = append(list, fmt.Sprintf("%s=%v", name, options[name]))
		}
	}
	return strings.Join(list, " ")
}
