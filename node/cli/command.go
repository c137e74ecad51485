package cli

import (
	"io"

	"dormouse/internal/util/cmdtree"
)

// Statuses of a command.
const (
	Done        = 0
	Failed      = 1
	Usage       = 2
	Waits       = 3   // an operation has not ended yet, and goes on
	Interrupted = 130 // by a signal; what a shell says of Ctrl-C
)

// System is what a command has of the process that runs it.
type System struct {
	In       io.Reader
	Out, Err io.Writer
	Getenv   func(string) string
}

type (
	command = cmdtree.Command
	flagSet = cmdtree.FlagSet
	// ending is an error whose sentences are told already: the status is all that is left.
	ending = cmdtree.Exit
)

// wrong returns the error for a wrong command line, which ends with the status Usage.
func wrong(format string, args ...any) error { return cmdtree.Usagef(format, args...) }

// Run runs the named command of the dormouse program, such as "devices", and returns its exit status.
func Run(name string, args []string, system System) int {
	return cmdtree.Run(cmdtree.System(system), name, args)
}

// register adds a command that calls a node, and acts within a tenant. The command gets the flags of the login
// and --tenant, and p.api is ready when a verb runs.
func register(declare func(p *people) command) { registerCalling(declare, (*people).withTenantFlags) }

// registerWithoutTenant is register for a command that concerns the whole cluster, or only the user's own login.
func registerWithoutTenant(declare func(p *people) command) {
	registerCalling(declare, (*people).withLoginFlags)
}

func registerCalling(declare func(p *people) command, withFlags func(*people, func(*flagSet)) func(*flagSet)) {
	registerOffline(func(p *people) command {
		c := declare(p)
		c.Flags = withFlags(p, c.Flags)
		p.needsAPI = true
		return c
	})
}

// registerOffline adds a command that can work without a node. Control characters in the output of
// every command are escaped.
func registerOffline(declare func(p *people) command) {
	cmdtree.Register(func(s cmdtree.System) command {
		p := &people{System: System{s.In, escaper{s.Out}, escaper{s.Err}, s.Getenv}}
		c := declare(p)
		p.addJSONFlags(c.Verbs)
		c.Prepare = p.prepare
		c.Finish = func() { p.api.close() }
		c.Once += " device file filter group state status" // who repeats one of these means both values
		return c
	})
}

// prepare takes the parsed command line, just before a verb runs.
func (p *people) prepare(arguments []string, flags *flagSet) error {
	p.arguments, p.flags = arguments, flags
	if err := refuseEmptyFlags(flags); err != nil || !p.needsAPI {
		return err
	}
	return p.openAPI()
}

// warnUnused warns about those of the named flags that were given, where another choice of the user
// leaves them without effect. when says which choice, such as "with --list".
func (p *people) warnUnused(when string, names ...string) {
	for _, name := range names {
		if p.flags.Changed(name) {
			_ = p.say("dormouse: warning: --%s has no effect %s", name, when)
		}
	}
}
