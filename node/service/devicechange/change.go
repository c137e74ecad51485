package devicechange

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

const (
	// Path is the common beginning of the routes of all changes.
	Path = "/service/lwm2m-agent/deviceChanges"
	// MaxListed is the number of devices that a request can name individually.
	MaxListed = 500
	// Timeout limits the duration of one request.
	Timeout = time.Hour
)

// All lists the changes in the order in which the page offers them.
var All = []*Change{Assign, Unassign, Suspend, Resume, Keep, StopKeeping, Erase, Move, Remove}

// Change declares one kind of change.
type Change struct {
	Name       string // the last segment of the route, and the verb of the command
	Needs      access.Permissions
	Parameters []Parameter

	IsQuotaFree bool // a tenant may request it when its quota of stored bytes is used up
	IsHarmful   bool // it takes something away from the devices

	Title  string // a few words, for the tab of the page
	Effect string // sentences that explain the change
	// Action is an imperative, and Outcome is a sentence in the past tense. In both, $devices stands for a number of devices,
	// and $name for the value of a parameter.
	Action, Outcome string

	// prepare checks the arguments, and returns the steps of the change. It may replace an argument with the spelling that
	// messages should show. It must not change anything.
	prepare func(context.Context, *Request) (*steps, error)
}

// Type is the type of a parameter's value.
type Type uint8

// These are the types of parameters. Only a Switch is not a JSON string.
const (
	Text Type = iota
	Switch
	Time  // in RFC 3339 format
	Zone  // the time zone in which messages show the times
	Group // the name, path or ID of a device group
)

// Parameter is a field of the request body. A command has an argument or a flag for it, and the page has an input.
type Parameter struct {
	Name       string
	Type       Type
	IsRequired bool
	IsPreset   bool   // the page turns this Switch on, and has no input for it
	Label      string // of the input
	Help       string // one sentence
	Example    string // for a required parameter
}

// Arguments are the values of a change's parameters, by their names.
type Arguments map[string]any

func (a Arguments) text(p Parameter) string {
	text, _ := a[p.Name].(string) // Check has accepted the types
	return strings.TrimSpace(text)
}

func (a Arguments) isOn(p Parameter) bool { return a[p.Name] == true }

func (a Arguments) time(p Parameter) (time.Time, error) {
	at, err := time.Parse(time.RFC3339, a.text(p))
	if err != nil {
		return at, api.RefuseField(api.ErrUnprocessable, p.Name, "specify a time with its offset, such as %s.", p.Example)
	}
	return at, nil
}

// Path returns the path of the change's route.
func (c *Change) Path() string { return Path + "/" + c.Name }

// Check returns an error unless the arguments fit the change's parameters.
func (c *Change) Check(a Arguments) error {
	var names []string
	for _, p := range c.Parameters {
		names = append(names, p.Name)
	}
	for name := range a {
		if !slices.Contains(names, name) {
			return &platform.UnknownField{Name: name, Known: names}
		}
	}
	for _, p := range c.Parameters {
		value := a[p.Name]
		_, isText := value.(string)
		_, isBool := value.(bool)
		switch {
		case value != nil && p.Type == Switch && !isBool:
			return api.RefuseField(api.ErrUnprocessable, p.Name, "specify true or false.")
		case value != nil && p.Type != Switch && !isText:
			return api.RefuseField(api.ErrUnprocessable, p.Name, "specify a string.")
		case p.IsRequired && a.text(p) == "":
			return api.RefuseField(api.ErrUnprocessable, p.Name, "specify a value, such as %s.", p.Example)
		}
	}
	return nil
}

// fill replaces the placeholders in Change.Action or Change.Outcome.
func fill(text string, devices int64, a Arguments) string {
	return os.Expand(text, func(name string) string {
		if name == "devices" {
			return human.Count(devices, "device")
		}
		return fmt.Sprint(a[name])
	})
}

// Describe returns an imperative such as "Suspend 3 devices".
func (c *Change) Describe(devices int64, a Arguments) string { return fill(c.Action, devices, a) }
