package cli

import (
	"fmt"
	"net/http"
	"strings"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// policyCommand holds the flags of `dormouse login-policy`.
type policyCommand struct {
	*invocation
	change login.PolicyChange
	edits  flagEdits
}

func init() { register(declareLoginPolicy) }

func declareLoginPolicy(inv *invocation) command {
	c := &policyCommand{invocation: inv}
	return command{
		Use: "login-policy", Short: "set a tenant's rules for second factors, passwords and sessions", Topic: cmdtree.Access,
		Verbs: []command{
			{Use: "show", Short: "show the policy", Run: c.show},
			{Use: "set", Short: "change the rules for which you give a flag", Run: c.set, Flags: c.setFlags},
		},
	}
}

func (c *policyCommand) setFlags(f *flagSet) {
	declareSwitch(f, &c.edits, "require-second-factor", &c.change.RequireSecondFactor,
		"let users without a second factor do nothing but set one up; add =false to turn this off")
	declareField(f, &c.edits, "min-password-length", &c.change.MinPasswordLength, asCount, "require `N` characters in new passwords (default 8)")
	declareField(f, &c.edits, "session-idle-time", &c.change.SessionIdleTime, jsonobject.ParseDuration,
		"end a session that is not used for this `DURATION`; 0s means never")
	declareField(f, &c.edits, "session-max-age", &c.change.SessionMaxAge, jsonobject.ParseDuration,
		"end every session after this `DURATION`; 0s means the default of 7d")
	f.BoolVar(&c.yes, "yes", false, "accept that a required second factor stops the programs that use passwords; "+
		"the same as --confirm "+login.RequireFactorEffect)
}

func (c *policyCommand) read() (p login.Policy, err error) {
	tenant, err := c.tenantID()
	if err == nil {
		err = c.ask(http.MethodGet, login.PolicyPath(tenant), nil, &p)
	}
	return p, err
}

func (c *policyCommand) show() error {
	p, err := c.read()
	if err != nil {
		return err
	}
	return c.printResult(p, func() error {
		c.print(p)
		return nil
	})
}

func (c *policyCommand) print(p login.Policy) {
	idle := "no limit"
	age := "default"
	if p.SessionIdleTime != 0 {
		idle = p.SessionIdleTime.String()
	}
	if p.SessionMaxAge != 0 {
		age = p.SessionMaxAge.String()
	}
	fmt.Fprintf(c.Out, "require-second-factor: %t\nmin-password-length: %d\nsession-idle-time: %s\nsession-max-age: %s\n",
		p.RequireSecondFactor, max(p.MinPasswordLength, access.MinPassword), idle, age)
}

func (c *policyCommand) set() error {
	if len(c.edits) == 0 {
		return wrong("specify at least one rule to change")
	}
	p, err := c.read()
	if err != nil {
		return err
	}
	stored := login.PolicyChange{Policy: p}
	c.change = login.PolicyChange{Policy: p, Confirm: c.yes}
	c.edits.apply()
	err = c.ask(http.MethodPut, login.PolicyPath(c.tenant), jsonobject.Changes(stored, c.change), &p)
	if err == nil {
		c.print(p)
	}
	return err
}

// minPasswordLength returns what the tenant's policy demands, or 0 if that cannot be read.
func (inv *invocation) minPasswordLength() int {
	var policy login.Policy
	path, err := inv.users()
	if err == nil {
		_ = inv.ask(http.MethodGet, strings.TrimSuffix(path, "users")+"loginPolicy", nil, &policy) // the node checks the password in any case
	}
	return policy.MinPasswordLength
}
