package program

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/cli"
	"dormouse/node/config"
)

func init() {
	register(cmdtree.Command{
		Use: "ready [FLAGS]", Short: "check that the node on this machine is ready", Flags: declareNodeFlags,
		Long: `Prints the response of the node's /readyz endpoint. The exit status is 0 if the node is ready, and 1 otherwise. The command
finds the node's address from the same flags, environment variables and configuration file as the node, and needs no login.
The container image uses this command as its health check.`,
	}, checkReady)
}

const (
	readyTimeout   = 4 * time.Second
	maxReadyAnswer = 64 << 10 // bytes
)

// checkReady requests /readyz from the node on this machine, and prints the response. It returns an
// error unless the node is ready.
func checkReady(args []string, system cli.System) error {
	loaded, err := config.Load(config.System(args))
	if err != nil {
		return err
	}
	if loaded.Config.HTTP == "" {
		return errors.New("cannot check whether the node is ready, because its HTTP listener is disabled (http is off)")
	}
	// Like the probes of Kubernetes, this request does not verify the certificate. The certificate may
	// not be valid for the loopback address, and the request contains no secret.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	client := http.Client{Transport: transport, Timeout: readyTimeout}
	response, err := client.Get(readyURL(loaded.Config))
	if err != nil {
		return fmt.Errorf("the node does not respond: %w", err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxReadyAnswer))
	fmt.Fprintf(system.Out, "%s\n", body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the node is not ready: %s", response.Status)
	}
	return err
}

func readyURL(c config.Config) string {
	host, port, _ := net.SplitHostPort(c.HTTP) // config.Load has validated the address
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	scheme := "http"
	if c.HTTPS() {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(host, port) + "/readyz"
}
