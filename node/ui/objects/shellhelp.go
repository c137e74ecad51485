package objects

import (
	"strings"

	"dormouse/actors/command"
)

// shellHelp explains a command.
type shellHelp struct {
	command.Usage
	Does     string
	Examples []string
}

// shellManual has, for each command, what it does and its examples.
var shellManual = map[string][]string{
	"read":  {"reads an object, an instance or a resource", "read /3/0", "read /3/0/9"},
	"cread": {"reads several paths in one request (LwM2M 1.1)", "cread /3/0/9 /4/0/2", "cread /1/0 /3/0"},
	"observe": {
		"asks the device to report changes", "observe /3303/0/5700", "observe /3/0/9 pmin=60&pmax=3600",
	},
	"cobserve": {
		"observes several paths together (LwM2M 1.1)", "cobserve /3/0/9 /4/0/2", "cobserve /3303/0 /3304/0",
	},
	"cancelobservation": {
		"cancels an observation", "cancelobservation /3303/0/5700", "cancelobservation /3/0/9 /4/0/2",
	},
	"execute": {"executes a resource", "execute /1/0/8", "execute /3/0/4 0='now'"},
	"executelegacy": {
		"executes a resource with free text as its argument", "executelegacy /3/0/4",
		"executelegacy /3/0/4 in 5 minutes",
	},
	"write": {
		"writes one resource, or several resources of an instance", `write /3/0/14 "+01:00"`,
		`write /1/0 {"1":86400,"2":60}`,
	},
	"cwrite": {
		"writes several paths in one request (LwM2M 1.1)", "cwrite /1/0/2 60 /1/0/3 3600",
		`cwrite /1/0/1 300 /3/0/14 "Z"`,
	},
	"writeb":    {"writes bytes, or a stored file", "writeb /19/0/0/0 00ff", "writeb /5/0/0 binary:4711"},
	"delete":    {"deletes an instance", "delete /3303/1", "delete /19/0/0/1"},
	"discover":  {"lists resources and their attributes", "discover /3", "discover /3/0/9"},
	"create":    {"creates an instance", "create /3303", `create /3303 {"id":1,"5750":"cellar"}`},
	"writeattr": {"sets the conditions for notifications", "writeattr /3/0/9 pmin=60&lt=20", "writeattr /3/0/9 lt"},
	"serialization": {
		"sets the content format used for values from now on", "serialization SENML_CBOR", "serialization DEFAULT",
	},
	"fwupdate": {
		"updates the firmware", "fwupdate meter;2.0;https://example.com/meter.bin",
		"fwupdate -f meter;2.0;coap://example.com/meter.bin",
	},
	"swupdate": {
		"updates software components and packages", `swupdate [{"name":"modem","version":"2.0"}]`,
		`swupdate [{"name":"agent","action":"delete"}]`,
	},
	"deliverkeys": {"asks the device to fetch its new keys by bootstrap, and waits until it uses them", "deliverkeys"},
	"coap": {
		"sends a raw CoAP request", `coap {"method":"get","uri":"/3/0"}`,
		`coap {"method":"get","uri":"/.well-known/core"}`,
	},
}

// shellHelpFor returns the help for one command if the text is "help COMMAND", and for all commands
// after any other "help". It returns nil if the text does not ask for help.
func shellHelpFor(text string) (all []shellHelp) {
	asked := strings.Fields(strings.ToLower(text))
	if len(asked) == 0 || len(asked) > 2 || asked[0] != "help" && asked[0] != "?" {
		return nil
	}
	for _, usage := range command.Usages() {
		entry := shellManual[usage.Name]
		if usage.Name == asked[len(asked)-1] {
			return []shellHelp{{usage, entry[0], entry[1:]}}
		}
		all = append(all, shellHelp{Usage: usage, Does: entry[0]})
	}
	return all
}
