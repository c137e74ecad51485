package balancertest

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"

	"dormouse/internal/util/ports"
)

const deploy = "../../../deploy/"

var (
	exampleNodes = regexp.MustCompile(`(?m)^( +server .*10\.0\.0\.1\b.*\n)( +server .*\n)+`)
	systemLines  = regexp.MustCompile(`(?m)^ *(user|group) .*\n`)
)

// adapt returns a shipped configuration with the nodes, ports and files of the test.
func (c *cluster) adapt(name string) string {
	shipped, err := os.ReadFile(deploy + name)
	check(c.t, err)
	text := exampleNodes.ReplaceAllStringFunc(string(shipped), func(examples string) (lines string) {
		for _, n := range c.nodes {
			lines += strings.NewReplacer("node-1", n.name, "10.0.0.1", n.host.String()).Replace(exampleNodes.FindStringSubmatch(examples)[1])
		}
		return lines
	})
	replacements := []string{
		"bind :::", "bind ::ffff:127.0.0.1:", "listen [::]", "listen [::ffff:127.0.0.1]",
		"/dev/log", "stderr", "/var/log/nginx/error.log", "stderr", "/run/", c.dir + "/",
	}
	for _, port := range standardPorts {
		replacements = append(replacements, fmt.Sprint(port), fmt.Sprint(c.address(ports.Loopback, port).Port()))
	}
	if strings.Contains(text, "10.0.0.") {
		c.t.Fatalf("an example address remains in %s:\n%s", name, text)
	}
	return strings.NewReplacer(replacements...).Replace(systemLines.ReplaceAllString(text, ""))
}

func (c *cluster) startBalancers() {
	startProcess(c.t, "HAProxy", "haproxy", "-db", "-f", c.writeFile("haproxy.cfg", c.adapt("haproxy/haproxy.cfg")))
	startProcess(c.t, "nginx", "nginx", "-e", "stderr", "-g", "daemon off;", "-c", c.writeFile("nginx.conf", c.adapt("nginx/nginx.conf")))
	await(c.t, "nginx runs", func() error {
		_, err := os.Stat(c.dir + "/nginx.pid")
		return err
	})
	c.awaitHAProxy()
}

// awaitHAProxy waits until a whole round of connections through HAProxy reaches nodes that are serving.
func (c *cluster) awaitHAProxy() {
	c.t.Helper()
	await(c.t, "HAProxy uses only serving nodes", func() error {
		for range c.nodes {
			if err := expectStatus(c.url(ports.Loopback)+"/servez", http.StatusOK); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *cluster) startNginxCheck() {
	startProcess(c.t, "the check for nginx", deploy+"nginx/dormouse-nginx-check", c.dir+"/nginx.conf", fmt.Sprint(c.address(ports.Loopback, httpsPort).Port()))
}

// awaitMarkedDown waits until nginx's configuration marks exactly the given nodes as down.
func (c *cluster) awaitMarkedDown(nodes ...*node) {
	c.t.Helper()
	want := c.adapt("nginx/nginx.conf")
	for _, n := range nodes {
		want = regexp.MustCompile(regexp.QuoteMeta(n.host.String())+`:\d+`).ReplaceAllString(want, "$0 down")
	}
	await(c.t, fmt.Sprintf("nginx avoids %d nodes", len(nodes)), func() error {
		text, err := os.ReadFile(c.dir + "/nginx.conf")
		if err == nil && string(text) != want {
			err = fmt.Errorf("the configuration is:\n%s", text)
		}
		return err
	})
}
