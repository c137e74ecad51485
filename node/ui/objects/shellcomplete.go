package objects

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/core/scope"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxCompletions limits the completions of a word.
const maxCompletions = 20

// completion is a text that can replace the word before the cursor.
type completion struct {
	Text  string `json:"text"`
	Means string `json:"means"`
}

// sendCompletions answers ?line= with the completions of the line's last word, as JSON.
func sendCompletions(v *web.Visit, w http.ResponseWriter) error {
	v, cancel := web.WithTimeout(v, web.PageTimeout)
	defer cancel()
	id := url.PathEscape(v.PathValue("id"))
	line := v.URL.Query().Get("line")
	var found api.DeviceObjectsJSON
	if err := v.Get(platform.DeviceAddress(id, "objects"), url.Values{"withResources": {"true"}}, &found); err != nil {
		return err
	}
	c := shellCompleter{found.Objects, func(at lwm2m.Path) []platform.LastValueJSON {
		values, _ := objectview.LoadValuesBelow(v, id, at) // an error only loses a suggestion
		return values
	}}
	offers := c.complete(line)
	refused := func(o completion) bool { return deviceview.IsGatewayCommand(strings.TrimSpace(o.Text)) }
	if slices.ContainsFunc(offers, refused) && deviceview.IsEndDevice(v, id) {
		offers = slices.DeleteFunc(offers, refused)
	}
	if v.IsLimited() {
		offers = slices.DeleteFunc(offers, func(o completion) bool { return scope.DeniesCommand(strings.TrimSpace(o.Text)) })
	}
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(append([]completion{}, offers[:min(len(offers), maxCompletions)]...))
}

// shellCompleter completes commands, then paths by number or by name, then values.
type shellCompleter struct {
	objects    []devicetype.ListedJSON
	lastValues func(lwm2m.Path) []platform.LastValueJSON
}

// complete returns the completions of the last word of a line. The command and the word's position
// decide what is offered.
func (c shellCompleter) complete(line string) []completion {
	cut := strings.LastIndexAny(line, " \t") + 1
	word := strings.ToLower(line[cut:])
	before := slices.DeleteFunc(strings.Fields(line[:cut]), func(w string) bool { return w == "-r" || w == "-p" })
	if len(before) == 0 || len(before) == 1 && before[0] == "help" {
		return filterByPrefix(commandCompletions(), word)
	}
	verb := before[0]
	arguments := len(before) - 1
	startsWithPath := verb != "coap" && verb != "fwupdate"
	takesSeveralPaths := slices.Contains([]string{"cread", "cobserve", "cwrite", "cancelobservation"}, verb)
	switch {
	case verb == "serialization" && arguments == 0:
		return filterByPrefix(serializationCompletions(), word)
	case verb == "write" && arguments == 1, verb == "cwrite" && arguments%2 == 1:
		return filterByPrefix(c.valueCompletions(before[arguments]), word)
	case (verb == "writeattr" || verb == "observe") && arguments == 1:
		return filterByPrefix(attributeCompletions(), word)
	case arguments == 0 && startsWithPath, takesSeveralPaths:
		return c.pathCompletions(verb, word)
	}
	return nil
}

func filterByPrefix(list []completion, word string) []completion {
	return slices.DeleteFunc(list, func(o completion) bool { return !strings.HasPrefix(strings.ToLower(o.Text), word) })
}

func commandCompletions() (list []completion) {
	for _, u := range command.Usages() {
		list = append(list, completion{u.Name + " ", shellManual[u.Name][0]})
	}
	return append(list, completion{"help ", "explains a command"})
}

// serializationCompletions returns the content formats that the command "serialization" accepts.
func serializationCompletions() (list []completion) {
	usage := command.Usages()[command.Serialization-command.Read] // Usages is ordered by verb, starting at Read
	for name := range strings.SplitSeq(usage.Arguments, "|") {
		list = append(list, completion{Text: name})
	}
	return list
}

func attributeCompletions() (list []completion) {
	for _, c := range notificationAttributes {
		list = append(list, completion{c.name + "=", strings.Replace(attributePhrases[c.name], "#", "…", 1)})
	}
	return list
}

// requiredOperation holds the operation (W or E) that a resource must allow for a command. All
// other commands need R.
var requiredOperation = map[string]string{
	"write": "W", "cwrite": "W", "writeb": "W", "execute": "E", "executelegacy": "E",
}

// pathCompletions returns the paths whose number or name begins with word: first instances, then the
// resources that allow the command.
func (c shellCompleter) pathCompletions(verb, word string) []completion {
	needs, resourcesOnly := requiredOperation[verb]
	if !resourcesOnly {
		needs = "R"
	}
	var instances, resources []completion
	offer := func(list *[]completion, at lwm2m.Path, name, means string) {
		fits := strings.HasPrefix(at.String(), word) || strings.Contains(" "+strings.ToLower(name), " "+word)
		if fits && len(*list) < maxCompletions {
			*list = append(*list, completion{at.String(), means})
		}
	}
	for i := range c.objects {
		o := &c.objects[i]
		object := lwm2m.NewPath(o.Object)
		name := objectview.ObjectName(o)
		if verb == "create" || len(o.Instances) == 0 && !resourcesOnly {
			offer(&instances, object, name, name)
			continue
		}
		for _, id := range o.Instances {
			at := object.Child(uint16(id))
			if !resourcesOnly || len(o.Resources) == 0 {
				offer(&instances, at, name, name)
			}
			for _, r := range o.Resources {
				if r.Allows(needs) && verb != "delete" {
					offer(&resources, at.Child(uint16(r.ID)), r.Name+" "+name, r.Name+", "+name)
				}
			}
		}
	}
	return append(instances, resources...)
}

// valueCompletions returns true and false for a Boolean resource, and the last known value for any other.
func (c shellCompleter) valueCompletions(path string) (list []completion) {
	at, err := lwm2m.ParsePath(path)
	if err != nil || at.Len() < 3 {
		return nil
	}
	boolean := func(r devicetype.ResourceJSON) bool { return r.ID == at.Resource() && r.Type == "Boolean" }
	for _, o := range c.objects {
		if o.Object == at.Object() && slices.ContainsFunc(o.Resources, boolean) {
			return []completion{{Text: "true"}, {Text: "false"}}
		}
	}
	for _, last := range c.lastValues(at) {
		if last.Path == at.String() && last.Bytes == nil && !last.Outdated && len(last.Value) <= words.MaxTextLength {
			list = append(list, completion{string(last.Value), "last known value"})
		}
	}
	return list
}
