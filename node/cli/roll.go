package cli

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"dormouse/internal/util/cmdtree"
)

func init() { registerOffline(declareRoll) }

func declareRoll(inv *invocation) command {
	var listen, account string
	return command{
		Use: "roll STATEFULSET", Short: "in Kubernetes, replace outdated pods one at a time", Topic: cmdtree.Cluster,
		Long: `The command runs inside a pod until it is stopped by a signal. It manages the specified StatefulSet, whose update strategy
must be OnDelete, and stops a dormouse node only while all other nodes are ready. The Helm chart runs this command for you.`,
		Run: func() error { return runRoller(inv.System, inv.arguments[0], listen, account) },
		Flags: func(f *flagSet) {
			f.StringVar(&listen, "listen", "", "serve an HTTP status check at this `ADDRESS`, which returns 200 if all pods are up to "+
				"date and ready, and 503 otherwise")
			f.StringVar(&account, "account", "/var/run/secrets/kubernetes.io/serviceaccount", "the `DIRECTORY` with the token, ca.crt and namespace of the service account")
		},
	}
}

// runRoller performs rolling updates of a Kubernetes StatefulSet: it replaces outdated pods until the process
// receives a signal. If the address listen is not empty, it serves its status at that address.
func runRoller(system System, statefulSet, listen, account string) error {
	host := system.Getenv("KUBERNETES_SERVICE_HOST")
	port := system.Getenv("KUBERNETES_SERVICE_PORT")
	if host == "" || port == "" {
		return errors.New("this command must run in a Kubernetes pod, but KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set")
	}
	r, err := NewRoller(statefulSet, net.JoinHostPort(host, port), account)
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(system.Err, nil))
	if listen != "" {
		listener, err := net.Listen("tcp", listen)
		if err != nil {
			return err
		}
		server := &http.Server{Handler: r, ReadTimeout: 10 * time.Second}
		defer server.Close()
		go server.Serve(listener) // if serving fails, the pod's probe fails too
		log.Info("serving HTTP", "address", listener.Addr(), "statefulset", statefulSet)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	r.Run(ctx, log)
	return nil
}
