package cli

import (
	"context"
	"errors"
	"flag"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"dormouse/node/internal/roller"
)

const rollUsage = `Usage:
  dormouse roll STATEFULSET [--listen ADDRESS] [--account DIRECTORY]

Runs in a pod of Kubernetes, and replaces the outdated pods of a StatefulSet whose update
strategy is OnDelete. It stops a node only while all others are ready. It goes on until it
gets a signal. The Helm chart runs it for you.

Flags:
  --listen ADDRESS     answer HTTP there: 200 while all pods are current and ready, else 503
  --account DIRECTORY  the token, ca.crt and namespace of the service account; by default the pod's
`

// roll is `dormouse roll`.
func roll(args []string, system System) int {
	return system.status("roll", rollUsage, runRoller(args, system))
}

func runRoller(args []string, system System) error {
	flags := flag.NewFlagSet("roll", flag.ContinueOnError)
	listen := flags.String("listen", "", "")
	account := flags.String("account", "/var/run/secrets/kubernetes.io/serviceaccount", "")
	names, err := parse(flags, args)
	if err != nil {
		return err
	}
	if len(names) != 1 || names[0] == "" {
		return wrong("name one StatefulSet")
	}
	host, port := system.Getenv("KUBERNETES_SERVICE_HOST"), system.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return errors.New("this is no pod of Kubernetes: KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set")
	}
	r, err := roller.New(names[0], net.JoinHostPort(host, port), *account)
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(system.Err, nil))
	if *listen != "" {
		listener, err := net.Listen("tcp", *listen)
		if err != nil {
			return err
		}
		server := &http.Server{Handler: r, ReadTimeout: 10 * time.Second}
		defer server.Close()
		go server.Serve(listener) // if it fails, so does the pod's probe
		log.Info("serving HTTP", "address", listener.Addr(), "statefulset", names[0])
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	r.Run(ctx, log)
	return nil
}
