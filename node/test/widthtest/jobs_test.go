package widthtest

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"dormouse/node/admin"
	"dormouse/node/service/definitions"
	"dormouse/node/ui"
)

// plan is the content of testdata/jobs.yaml, which explains the fields of steps and jobs.
type plan struct {
	Import   step
	Prepare  []step
	Examples map[string]string
	Written  []string
	Jobs     []job
}

// step is one request or command, with the expectation for its output.
type step struct {
	Run, Input, Type string
	Count, Want      string
	Poll             bool
	ForEach          bool `yaml:"forEach"`
	Save             map[string]string
}

// job is a step whose cost is measured.
type job struct {
	step                 `yaml:",inline"`
	Name, Items          string
	Before, Until, After []step
	Export               bool
	BesideSends          bool `yaml:"besideSends"`
}

func (j job) name() string { return strings.TrimSpace(j.Run + " " + j.Name) }

func (j job) isPage() bool { return strings.HasPrefix(j.Run, "GET "+ui.Root) && !j.Export }

// onlyReads reports whether the job can be repeated without changing its result.
func (j job) onlyReads() bool { return strings.HasPrefix(j.Run, "GET ") }

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func readYAML[T any](tb testing.TB, name string) (content T) {
	tb.Helper()
	text, err := os.ReadFile("testdata/" + name)
	check(tb, err)
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	check(tb, decoder.Decode(&content))
	return content
}

// readUntimed returns the routes, commands and pages for which testdata/untimed.yaml states why they need no job.
// It adds the routes that handle a single definition of a declared kind.
func readUntimed(tb testing.TB) (names []string) {
	for _, list := range readYAML[map[string]string](tb, "untimed.yaml") {
		names = append(names, strings.Split(list, ", ")...)
	}
	for _, kind := range definitions.Declared() {
		one := strings.Replace(admin.DefinitionPattern(kind), agent, "/~", 1)
		names = append(names, "POST "+path.Dir(one), "GET "+one, "PUT "+one, "DELETE "+one)
	}
	return names
}

// route is an operation of the OpenAPI document, or a page.
type route struct{ Parameters []parameter }

type parameter struct {
	Ref      string `json:"$ref"`
	Name, In string
	Required bool
}

// agent is the beginning of most paths, which is written as "/~" in the names of routes and jobs.
const agent = "/service/lwm2m-agent"

// readRoutes returns the operations of an OpenAPI document and all pages, by names such as "GET /alarm/alarms/{id}".
func readRoutes(tb testing.TB, openAPI []byte) map[string]route {
	var document struct {
		Paths      map[string]map[string]route
		Components struct{ Parameters map[string]parameter }
	}
	check(tb, json.Unmarshal(openAPI, &document))
	routes := map[string]route{}
	for path, methods := range document.Paths {
		for method, r := range methods {
			for i, p := range r.Parameters {
				if p.Ref != "" {
					r.Parameters[i] = document.Components.Parameters[strings.TrimPrefix(p.Ref, "#/components/parameters/")]
				}
			}
			routes[strings.ToUpper(method)+" "+strings.Replace(path, agent, "/~", 1)] = r
		}
	}
	for _, pattern := range ui.Patterns() {
		routes["GET "+ui.Root+strings.TrimSuffix(pattern, "{$}")] = route{}
	}
	return routes
}

// placeholder matches a parameter of a path together with the segment before it, such as "/devices/{id}".
var placeholder = regexp.MustCompile(`(/[^/{]*)?/(\{[^}]*\})`)

// automaticJob returns the job of a GET route. ok is false if one of the route's required parameters has no example,
// and for the downloads of the web interface, whose rows only a written job can count.
func (p plan) automaticJob(name string, r route) (j job, ok bool) {
	isDownload := strings.HasSuffix(name, ".csv") || strings.HasSuffix(name, ".xlsx")
	ok = strings.HasPrefix(name, "GET ") && !isDownload
	j.Run = placeholder.ReplaceAllStringFunc(name, func(match string) string {
		parts := placeholder.FindStringSubmatch(match)
		example, found := p.Examples[match]
		if !found {
			example, found = p.Examples[parts[2]]
		}
		ok = ok && found
		return parts[1] + "/" + example
	})
	for _, parameter := range r.Parameters {
		if parameter.In == "query" && parameter.Required {
			ok = false
		}
		if parameter.Name == "pageSize" {
			j.Run += "?pageSize=500"
		}
	}
	return j, ok
}

// allJobs returns the automatic jobs, followed by the written ones.
func (p plan) allJobs(routes map[string]route, untimed []string) (jobs []job) {
	for _, name := range slices.Sorted(maps.Keys(routes)) {
		j, ok := p.automaticJob(name, routes[name])
		if ok && !slices.Contains(untimed, name) && !slices.Contains(p.Written, name) {
			jobs = append(jobs, j)
		}
	}
	return append(jobs, p.Jobs...)
}
