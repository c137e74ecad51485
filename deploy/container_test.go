package deploy_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"dormouse/internal/testkit/suite"
)

// image returns the arguments of all such instructions in the last stage of the Dockerfile.
func image(t *testing.T, instruction string) string {
	stages := parseDockerfile(read(t, "docker/Dockerfile"))
	return strings.Join(all(stages[len(stages)-1], instruction), " ")
}

// The program runs with the variables of the image, but for the folder and the port.
func TestImageServesTLSAndIsHealthy(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program, data := dormouse(t), t.TempDir()
	env := func(port string) []string {
		return strings.Fields(strings.NewReplacer("/data", data, "8443", port).Replace(image(t, "ENV")))
	}
	var health []string
	_, list, _ := strings.Cut(image(t, "HEALTHCHECK"), "CMD ")
	check(t, json.Unmarshal([]byte(list), &health))

	n := startNode(t, program, env("0"))
	inside := append(env(n.httpPort()), firstPassword(t, n))
	n.logged(`address=(\[::\]|0\.0\.0\.0):\d+ tls=true`)
	eventually(t, func() error { return command(inside, program, health[1:]...).Run() })
	contains(t, run(t, inside, program, "users", "list"), "admin")
	n.await("dormouse_shards_without_leader 0", `dormouse_cluster_nodes{state="alone"} 1`)
}

// A node sends devices to all its listeners, so each example must publish them all.
func TestDockerRunPublishesAllPorts(t *testing.T) {
	for _, file := range []string{"../README.md", "../docs/install.md", "docker/Dockerfile"} {
		contains(t, read(t, file), "-p 8443:8443 ", "-p 8773-8774:8773-8774 ", "-p 5783-5784:5783-5784/udp ", "-p 5683-5684:5683-5684/udp ")
	}
}

func TestComposeFile(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var file struct {
		Services map[string]struct {
			Environment    map[string]string
			Ports, Volumes []string
		}
	}
	check(t, yaml.Unmarshal([]byte(read(t, "docker/compose.yaml")), &file))
	for _, port := range strings.Fields(image(t, "EXPOSE")) {
		if number, _, _ := strings.Cut(port, "/"); !slices.Contains(file.Services["dormouse"].Ports, number+":"+port) {
			t.Errorf("%s is not published", port)
		}
	}
	for _, service := range file.Services {
		for _, volume := range service.Volumes {
			if source, _, _ := strings.Cut(volume, ":"); strings.HasPrefix(source, ".") {
				_, err := os.Stat(filepath.Join("docker", source))
				check(t, err)
			}
		}
	}
	environment, help := file.Services["dormouse"].Environment, run(t, nil, dormouse(t), "flags")
	for name := range environment {
		contains(t, help, "("+name+",")
	}
	contains(t, read(t, "monitoring/prometheus.yaml"), `"dormouse`+environment["DORMOUSE_METRICS"]+`"`)

	rendered := run(t, []string{"DORMOUSE_PUBLIC_HOST=lwm2m.example.com"},
		tool(t, "docker-compose"), "-f", "docker/compose.yaml", "--profile", "monitoring", "config")
	contains(t, rendered, "DORMOUSE_PUBLIC_HOST: lwm2m.example.com", "grafana/grafana")
}

func TestInstallationsGetCurrentTimeZones(t *testing.T) {
	build := parseDockerfile(read(t, "docker/Dockerfile"))[0]
	contains(t, strings.Join(all(build, "RUN"), " "), "apt-get update && apt-get install -y --no-install-recommends tzdata")
	contains(t, image(t, "COPY"), "/usr/share/zoneinfo /usr/share/zoneinfo")
	contains(t, read(t, "debian/control"), "Recommends: ca-certificates, tzdata")
}

// firstPassword returns the environment variable with the password from the file that a node names in its log.
func firstPassword(t *testing.T, n node) string {
	return "DORMOUSE_PASSWORD=" + strings.TrimSpace(read(t, n.logged(`which is in the file (\S+)\n`)))
}
