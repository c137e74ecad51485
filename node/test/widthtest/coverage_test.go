package widthtest

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/admin"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	_ "dormouse/node/cli" // registers the commands
	"dormouse/node/config"
	"dormouse/persistence/store"
)

func TestEveryRouteCommandAndPageHasAJobOrAReason(t *testing.T) {
	routes := readRoutes(t, documentOfNewNode(t))
	names := append(slices.Sorted(maps.Keys(routes)), commands()...)
	untimed := readUntimed(t)

	timed := map[string]bool{}
	for _, j := range readYAML[plan](t, "jobs.yaml").allJobs(routes, untimed) {
		name := usedBy(j.Run, names)
		if name == "" {
			t.Errorf("the job %q uses no route, command or page that exists", j.name())
		}
		timed[name] = true
	}
	for _, name := range names {
		if !timed[name] && !slices.Contains(untimed, name) {
			t.Errorf("%q is not timed: add a job or an example to testdata/jobs.yaml, or a reason to testdata/untimed.yaml", name)
		}
	}
	for _, name := range untimed {
		if timed[name] || !slices.Contains(names, name) {
			t.Errorf("%q has a job or does not exist: remove it from testdata/untimed.yaml", name)
		}
	}
}

// documentOfNewNode returns the OpenAPI document of a whole node, which has the routes of all services.
func documentOfNewNode(t *testing.T) []byte {
	const anyPort = "127.0.0.1:0"
	c := config.Default()
	c.Data, c.AdminPassword = t.TempDir(), apptest.AdminPassword
	c.HTTP, c.Downloads.HTTP, c.Downloads.HTTPS = anyPort, anyPort, anyPort
	c.CoAP, c.CoAPS = []string{anyPort}, []string{anyPort}
	c.BootstrapCoAP, c.BootstrapCoAPS = c.CoAP, c.CoAPS
	c.LowSpace, c.FullSpace = 2, 1
	node, err := app.New(c, app.Options{PasswordCost: apptest.PasswordCost, Store: func(o *store.Options) { o.BallastBytes = -1 }})
	check(t, err)
	t.Cleanup(func() { check(t, node.Stop()) })
	check(t, node.Start())
	client := apptest.NewAPI(node.HTTP().String())
	defer client.Close()
	reply, err := client.Expect(200, "GET", admin.DocumentPath, "")
	check(t, err)
	return reply.Body
}

// commands returns the registered commands by names such as "dormouse devices list".
func commands() (names []string) {
	var reference strings.Builder
	cmdtree.WriteReference(cmdtree.Markdown{Out: &reference})
	for _, heading := range regexp.MustCompile(`(?m)^###+ ([a-z].*)$`).FindAllStringSubmatch(reference.String(), -1) {
		name := "dormouse " + heading[1]
		// A command with verbs is represented by its verbs.
		names = slices.DeleteFunc(names, func(parent string) bool { return strings.HasPrefix(name, parent+" ") })
		names = append(names, name)
	}
	return names
}

// usedBy returns the route, command or page that a step runs, or "" if it is not among names.
func usedBy(run string, names []string) string {
	if strings.HasPrefix(run, "dormouse ") {
		for _, name := range names {
			if strings.HasPrefix(run+" ", name+" ") {
				return name
			}
		}
		return ""
	}
	request, _, _ := strings.Cut(strings.Replace(run, "FORM ", "GET ", 1), "?")
	segments := strings.Split(request, "/")
	matches := func(pattern, segment string) bool { return pattern == segment || strings.HasPrefix(pattern, "{") }
	for _, name := range names { // in sorted order, a literal segment comes before a placeholder
		if slices.EqualFunc(strings.Split(name, "/"), segments, matches) {
			return name
		}
	}
	return ""
}
