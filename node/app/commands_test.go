package app_test

import (
	"regexp"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// TestCommandsAboutPeople reads as a person would type them.
func TestCommandsAboutPeople(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	environment := map[string]string{cli.APIVariable: n.api.Base, cli.PasswordVariable: apptest.AdminPassword}
	run := func(status int, in, line string) (out, told string) {
		t.Helper()
		var o, e strings.Builder
		args := strings.Fields(line)
		got := cli.Run(args[0], args[1:], cli.System{In: strings.NewReader(in), Out: &o, Err: &e, Getenv: func(name string) string { return environment[name] }})
		if got != status {
			t.Fatalf("dormouse %s: %d, want %d\n%s%s", line, got, status, o.String(), e.String())
		}
		return o.String(), e.String()
	}
	says := func(status int, in, line, want string) {
		t.Helper()
		if out, told := run(status, in, line); !strings.HasPrefix(out+told, want) {
			t.Errorf("dormouse %s:\n%s%swant\n%s", line, out, told, want)
		}
	}
	says(cli.Done, annsWord+"\n", "tenants add acme Acme --admin ann", "The tenant acme was created.\n")
	says(cli.Done, "", "tenants quota acme devices=5 requestsPerSecond=1000", "The quotas of the tenant acme were updated.\n")
	says(cli.Usage, "", "tenants quota acme mice=5", "dormouse tenants: \"mice=5\" is not a valid quota")
	says(cli.Done, "", "tenants list", `TENANT      STATUS  COMPANY  QUOTAS
acme        active  Acme     devices=5 requestsPerSecond=1000
management  active  -        -
`)
	run(cli.Done, "", "tenants quota acme storedBytes=1000000")
	for line, want := range map[string]string{
		"tenants list":       `storedBytes=1000000 \([1-9]\d* used\)`,
		"tenants usage acme": `(?s)definitions +[1-9].*total +[1-9].*acme stores [1-9]\d* bytes of its quota of 1000000 bytes\.`,
	} {
		if out, told := run(cli.Done, "", line); !regexp.MustCompile(want).MatchString(out + told) {
			t.Errorf("dormouse %s:\n%s%s", line, out, told)
		}
	}
	says(cli.Done, bobsWord, "users add bob reader operator --tenant acme", "The user acme/bob was created, and can now log in.\n")
	says(cli.Failed, bobsWord, "users add bob --tenant acme", "dormouse users: The user \"bob\" already exists.\n")
	says(cli.Failed, "short", "users add eve --tenant acme", "dormouse users: ")
	says(cli.Usage, "", "users add eve", "dormouse users: no password was entered: pass the password on standard input")

	// From here on as a tenant-admin, who says so.
	environment[cli.PasswordVariable] = annsWord
	says(cli.Failed, "", "users list", "dormouse users: cannot log in as management/admin")
	environment[cli.UserVariable] = "acme/ann"
	says(cli.Done, "", "users roles bob device-admin", "The roles of the user bob were replaced.\n")
	says(cli.Done, "", "users disable bob", "The user bob is disabled, and can no longer log in.\n")
	says(cli.Done, "", "users list", `USER  ROLES         STATE     EMAIL
ann   tenant-admin  enabled   -
bob   device-admin  disabled  -
`)
	password, _ := run(cli.Done, "", "users password bob --generate")
	says(cli.Done, "", "users enable bob", "The user bob is enabled, and can log in.\n")
	environment[cli.UserVariable], environment[cli.PasswordVariable] = "acme/bob", strings.TrimSpace(password)
	token, _ := run(cli.Done, "", "tokens add robot inventory:read tenant:read")
	environment[cli.TokenVariable] = strings.TrimSpace(token)
	says(cli.Failed, "", "tokens add another", "dormouse tokens: Forbidden: acme/bob logged in with a token, and a token cannot be used to create other tokens.\n")
	says(cli.Failed, "", "audit", "dormouse audit: Forbidden: this token of acme/bob may not read the audit log. This requires the permission audit:read, which the role tenant-admin has.\n")
	list, _ := run(cli.Done, "", "tokens list --user acme/bob") // a name that is said counts more than a token
	id := regexp.MustCompile(`[0-9a-f]{16}`).FindString(list)
	says(cli.Done, "", "tokens remove "+id, "Token "+id+" was revoked.\n")
	says(cli.Failed, "", "tokens list", "dormouse tokens: the node rejected the token in DORMOUSE_TOKEN: the token is wrong, has expired or was revoked\n")

	delete(environment, cli.TokenVariable)
	environment[cli.UserVariable], environment[cli.PasswordVariable] = "acme/ann", annsWord
	says(cli.Done, "", "users unlock bob", "The user bob is unlocked, and can try to log in again.\n")
	says(cli.Done, "", "users remove bob", "The user bob was removed.\n")
	audit, _ := run(cli.Done, "", "audit 3")
	if lines := strings.Split(audit, "\n"); len(lines) != 5 || !strings.Contains(lines[1], "acme/ann  user.removed") || !strings.Contains(lines[2], "acme/ann  user.unlocked") || !strings.Contains(lines[3], "acme/bob  token.revoked") {
		t.Errorf("the last three changes:\n%s", audit)
	}
}
