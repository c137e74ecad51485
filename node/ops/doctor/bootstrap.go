package doctor

import "fmt"

// PlainBootstraps lists the devices that seem to depend on a plain bootstrap that is closed.
type PlainBootstraps struct {
	Endpoints []string `json:"endpoints,omitempty"`
	Partial   bool     `json:"partial,omitempty"` // there may be more
}

// checkBootstrap adds a finding about the devices that ask for their keys without DTLS although they have used them.
func (e *exam) checkBootstrap() string {
	devices := e.nameDevices(func(r *Report) ([]string, bool) { return r.PlainBootstraps.Endpoints, r.PlainBootstraps.Partial })
	if devices == "" {
		return ""
	}
	cure := "For devices that bootstrap at every start, run dormouse credentials allow-bootstrap --always with their names or " +
		"--filter refused:bootstrap_closed, or start all nodes with --plain-bootstrap always. For a device that has lost its key, omit --always. " +
		"To keep the bootstrap closed and end this warning, use --revoke instead."
	e.add(warning, "plain_bootstrap_repeated",
		fmt.Sprintf("The unencrypted bootstrap was requested repeatedly for %s. It is closed once a device has used its key.", devices), cure)
	return ""
}
