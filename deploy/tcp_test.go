package deploy_test

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"dormouse/internal/testkit/suite"
)

func TestUnitHasFilesForTCPConnections(t *testing.T) {
	suite.Integration(t)
	const otherFiles = 2048 // which a node keeps for its store and its other connections
	limit, err := strconv.Atoi(strings.Join(parseUnit(read(t, "systemd/dormouse.service"))["LimitNOFILE"], ""))
	check(t, err)
	setting := regexp.MustCompile(`(?m)^max-tcp-connections: "?(\d+)`).FindStringSubmatch(run(t, nil, dormouse(t), "config"))
	connections, err := strconv.Atoi(setting[1])
	check(t, err)
	if want := connections + otherFiles; limit < want {
		t.Errorf("LimitNOFILE is %d, want at least %d", limit, want)
	}
	contains(t, read(t, "systemd/dormouse.yaml"), "\n#coap-tcp: ", "\n#coaps-tcp: ")
}

func TestComposeFileForTCP(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var file struct {
		Services map[string]struct {
			Environment map[string]string
			Ports       []string
		}
	}
	check(t, yaml.Unmarshal([]byte(read(t, "docker/compose.tcp.yaml")), &file))
	service := file.Services["dormouse"]
	var env []string
	for name, value := range service.Environment {
		address := strings.TrimSuffix(strings.TrimPrefix(value, "${"+name+":-"), "}")
		if !slices.Contains(service.Ports, strings.TrimPrefix(address, ":")+address+"/tcp") {
			t.Errorf("the port of %s is not published", name)
		}
		env = append(env, name+"="+address)
	}
	if got := tcpListeners(run(t, env, dormouse(t), "config")); got != ":5783 :5784" {
		t.Errorf("the listeners are %q", got)
	}

	merged := run(t, []string{"DORMOUSE_COAP_TCP=off"}, tool(t, "docker-compose"),
		"-f", "docker/compose.yaml", "-f", "docker/compose.tcp.yaml", "config")
	contains(t, merged, "DORMOUSE_METRICS", "DORMOUSE_COAPS_TCP: :5784", "nofile: 65536")
}

// tcpListeners returns the values of coap-tcp and coaps-tcp in the output of dormouse config.
func tcpListeners(settings string) string {
	var values []string
	for _, match := range regexp.MustCompile(`(?m)^coaps?-tcp: "?([^\s"]+)`).FindAllStringSubmatch(settings, -1) {
		values = append(values, match[1])
	}
	return strings.Join(values, " ")
}

func TestChartPublishesTCPListeners(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const service = "Service dormouse-tcp "
	for _, c := range []struct {
		values, listeners     string
		firstPort, secondPort any
	}{
		{"", "off off", nil, nil},
		{"devices.tcp=null", "off off", nil, nil}, // as after an upgrade with --reuse-values
		{"devices.tcp.coaps=true", "off :5784", 5784, nil},
		{"devices.tcp.coap=true,devices.tcp.coaps=true", ":5783 :5784", 5783, 5784},
	} {
		chart, file := render(t, c.values), t.TempDir()+"/dormouse.yaml"
		write(t, file, chart.at("ConfigMap dormouse data dormouse.yaml").(string))
		if got := tcpListeners(run(t, nil, dormouse(t), "config", "--config", file)); got != c.listeners {
			t.Errorf("%q: the listeners are %q, want %q", c.values, got, c.listeners)
		}
		chart.expect(t, map[string]any{service + "spec ports 0 port": c.firstPort, service + "spec ports 1 port": c.secondPort})
		if c.firstPort != nil {
			chart.expect(t, map[string]any{
				service + "spec ports 0 protocol":      "TCP",
				service + "spec externalTrafficPolicy": "Local",
				service + "spec selector":              chart.at("StatefulSet dormouse spec selector matchLabels"),
			})
		}
	}
}
