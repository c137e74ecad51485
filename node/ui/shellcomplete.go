package ui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/command"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

func init() {
	pages["devices/{id}/shell/complete"] = page{send: sendShellOffers}
}

// maxShellOffers bounds the completions of a word.
const maxShellOffers = 20

// shellOffer is a text that may take the place of the word before the cursor.
type shellOffer struct {
	Text  string `json:"text"`
	Means string `json:"means"`
}

// sendShellOffers answers ?line= with the completions of its last word.
func sendShellOffers(v *visit, w http.ResponseWriter) error {
	v, cancel := within(v, patience)
	defer cancel()
	id, line := url.PathEscape(v.PathValue("id")), v.URL.Query().Get("line")
	found, err := v.browseAll(id)
	if err != nil {
		return err
	}
	c := shellCompleter{found.Objects, func(at lwm2m.Path) []lastValue {
		values, _ := v.valuesBelow(id, at) // an offer less
		return values
	}}
	offers := c.complete(line)
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(append([]shellOffer{}, offers[:min(len(offers), maxShellOffers)]...))
}

// browseAll lists the objects of a device with all their resources.
func (v *visit) browseAll(device string) (found browsed, err error) {
	err = v.get(platform.DeviceAddress(device, "objects"), url.Values{"withResources": {"true"}}, &found)
	return found, err
}

// shellCompleter completes commands, then paths by number or by name, then values.
type shellCompleter struct {
	objects []browsedObject
	last    func(lwm2m.Path) []lastValue
}

func (c shellCompleter) complete(line string) []shellOffer {
	cut := strings.LastIndexAny(line, " \t") + 1
	word := strings.ToLower(line[cut:])
	before := slices.DeleteFunc(strings.Fields(line[:cut]), func(w string) bool { return w == "-r" || w == "-p" })
	if len(before) == 0 || len(before) == 1 && before[0] == "help" {
		return offersWithPrefix(commandOffers(), word)
	}
	verb, arguments := before[0], len(before)-1
	switch {
	case verb == "serialization" && arguments == 0:
		return offersWithPrefix(formatOffers(), word)
	case verb == "write" && arguments == 1, verb == "cwrite" && arguments%2 == 1:
		return offersWithPrefix(c.values(before[arguments]), word)
	case (verb == "writeattr" || verb == "observe") && arguments == 1:
		return offersWithPrefix(attributeOffers(), word)
	case arguments == 0 && verb != "coap" && verb != "fwupdate", slices.Contains([]string{"cread", "cobserve", "cwrite", "cancelobservation"}, verb):
		return c.paths(verb, word)
	}
	return nil
}

func offersWithPrefix(list []shellOffer, word string) []shellOffer {
	return slices.DeleteFunc(list, func(o shellOffer) bool { return !strings.HasPrefix(strings.ToLower(o.Text), word) })
}

func commandOffers() (list []shellOffer) {
	for _, u := range command.Usages() {
		list = append(list, shellOffer{u.Name + " ", shellManual[u.Name][0]})
	}
	return append(list, shellOffer{"help ", "explains a command"})
}

func formatOffers() (list []shellOffer) {
	for name := range strings.SplitSeq(command.Usages()[command.Serialization-command.Read].Arguments, "|") {
		list = append(list, shellOffer{Text: name})
	}
	return list
}

func attributeOffers() (list []shellOffer) {
	for _, c := range conditionNames {
		list = append(list, shellOffer{c.name + "=", strings.Replace(conditionWords[c.name], "#", "…", 1)})
	}
	return list
}

// verbNeeds is the operation that a resource must allow for a command, where that is not R.
var verbNeeds = map[string]string{"write": "W", "cwrite": "W", "writeb": "W", "execute": "E", "executelegacy": "E"}

// paths offers instances first, then the resources that the command can be used on.
func (c shellCompleter) paths(verb, word string) []shellOffer {
	needs, resourcesOnly := verbNeeds[verb]
	if !resourcesOnly {
		needs = "R"
	}
	var instances, resources []shellOffer
	offer := func(list *[]shellOffer, at lwm2m.Path, name, means string) {
		fits := strings.HasPrefix(at.String(), word) || strings.Contains(" "+strings.ToLower(name), " "+word)
		if fits && len(*list) < maxShellOffers {
			*list = append(*list, shellOffer{at.String(), means})
		}
	}
	for i := range c.objects {
		o := &c.objects[i]
		object, name := lwm2m.NewPath(uint16(o.ObjectID)), objectName(o)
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
				if r.does(needs) && verb != "delete" {
					offer(&resources, at.Child(uint16(r.ID)), r.Name+" "+name, r.Name+", "+name)
				}
			}
		}
	}
	return append(instances, resources...)
}

// values offers true and false for a Boolean, else the last known value.
func (c shellCompleter) values(path string) (list []shellOffer) {
	at, err := lwm2m.ParsePath(path)
	if err != nil || at.Len() < 3 {
		return nil
	}
	boolean := func(r objectResource) bool { return r.ID == int(at.Resource()) && r.Type == "Boolean" }
	for _, o := range c.objects {
		if o.ObjectID == int(at.Object()) && slices.ContainsFunc(o.Resources, boolean) {
			return []shellOffer{{Text: "true"}, {Text: "false"}}
		}
	}
	for _, last := range c.last(at) {
		if last.Path == at.String() && last.Bytes == "" && len(last.Value) <= longest {
			list = append(list, shellOffer{string(last.Value), "its last value"})
		}
	}
	return list
}
