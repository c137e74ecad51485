package doctor

import (
	"fmt"
	"slices"

	"dormouse/codec/format"
)

// maxBootstrapsNamed limits the endpoint names in a finding.
const maxBootstrapsNamed = 20

// PlainBootstraps lists the devices that seem to depend on a plain bootstrap that is closed.
type PlainBootstraps struct {
	Endpoints []string `json:"endpoints,omitempty"`
	Partial   bool     `json:"partial,omitempty"` // there may be more
}

// checkBootstrap adds a finding about the devices that ask for their keys without DTLS although they have used them.
func (e *exam) checkBootstrap() string {
	var names []string
	atLeast := ""
	for _, n := range e.reported {
		names = append(names, n.Report.PlainBootstraps.Endpoints...)
		if n.Report.PlainBootstraps.Partial {
			atLeast = "at least "
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == 0 {
		return ""
	}
	count := fmt.Sprintf("%s%d devices", atLeast, len(names))
	if len(names) == 1 {
		count = atLeast + "1 device"
	}
	if len(names) > maxBootstrapsNamed {
		names = append(names[:maxBootstrapsNamed], "others")
	}
	cure := "For devices that bootstrap at every start, run dormouse credentials allow-bootstrap --always with their names or " +
		"--filter refused:bootstrap_closed, or start all nodes with --plain-bootstrap always. For a device that has lost its key, omit --always. " +
		"To keep the bootstrap closed and end this warning, use --revoke instead."
	if e.Format.Level != 0 && format.Level(e.Format.Level) < format.Eighth {
		cure = "If these devices need the bootstrap, start every upgraded node with --plain-bootstrap always. " +
			"You can allow it for single devices only after you have run dormouse members finalize."
	}
	e.add(warning, "plain_bootstrap_repeated",
		fmt.Sprintf("The unencrypted bootstrap was requested repeatedly for %s: %s. It is closed once a device has used its key.", count, list(names)), cure)
	return ""
}
