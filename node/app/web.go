package app

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/admission"
	"dormouse/node/ops/certs"
	"dormouse/node/service/groups"
	"dormouse/node/service/profiles"
	"dormouse/node/service/settings"
)

// serveHTTP is the last step of a start: devices do not wait until somebody can log in.
func (a *App) serveHTTP(ctx context.Context) error {
	if err := a.awaitAdmin(); err != nil {
		return err
	}
	if a.config.HTTP == "" {
		a.serves.Store(true)
		return a.serveMetrics(ctx)
	}
	if err := a.openWeb(); err != nil {
		return err
	}
	a.serves.Store(true)
	if err := a.serveMetrics(ctx); err != nil {
		return err
	}
	o := a.apiOptions()
	o.Pages, o.Address, o.TLS = a.pages(ctx, o.Exports), a.config.HTTP, a.speaks()
	o.AnyHost, o.Proxied = a.anyHost(), a.config.HTTPInsecure && a.config.HTTPLocal()
	o.Listener = a.apiListener
	server, err := admin.Start(o)
	if err != nil {
		return err
	}
	a.admin = server
	a.watch(server)
	a.logger.Info("serving HTTP", "address", server.Address().String(), "tls", a.web != nil)
	a.logger.Info("the web interface is ready", "url", webLink(&a.config, server.Address().String()))
	return nil
}

// apiOptions are those of the API apart from its listener and its pages.
func (a *App) apiOptions() admin.Options {
	return admin.Options{
		Profiles: profiles.New(a.access.System()),
		Routes:   a.services.Routes(), Defaults: a.deviceDefaults(), Model: a.modelOf, FormatLevel: a.env.FormatLevel,

		Access: a.access, Backend: a.backend, Bulk: a.bulk, Telemetry: a.reported, Retention: a.retention, Protocols: a.protocols, Decoders: a.decoders, PostOperations: a.postOperations(), Cluster: a.cluster(), Refusals: a.newRefusalCollector().Collect, Ready: a.readiness().Ready, Metrics: a.metrics.Handler(),
		PartlyReady: a.readiness().Partial, Serving: a.readiness().Serving,
		Logger: a.logger, Served: a.served, Version: a.version, Upkeep: a.upkeep(), Processes: a.processes, Doctor: examiner{a},
		Coverage: a.coverage, Archives: a.archives, Claims: a.claims, CancelJob: a.cancelJob, BlockedSchedules: a.schedules.Blocked,
		Groups:        func(tenant string) groups.TableSource { return a.fleet.In(access.Stored(tenant)) },
		TenantOptions: settings.NewOptions(a.access.System()), Storage: a.storage, Pacer: &a.door.Pacer, Exports: admission.NewExports(),
	}
}

// backend is what answers the API, as a tenant sees it.
func (a *App) backend(tenant string) api.Backend { return a.fleet.In(access.Stored(tenant)) }

// openWeb reads the certificate of the HTTP listener, or makes one.
func (a *App) openWeb() (err error) {
	c := a.config
	switch {
	case (c.HTTPCert == "") != (c.HTTPKey == ""):
		return errors.New("http-cert and http-key must be specified together")
	case !c.HTTPS():
		return nil
	case c.HTTPCert != "":
		a.web, err = certs.LoadWeb(c.HTTPCert, c.HTTPKey)
	default:
		hosts := webHosts(c.HTTP)
		if c.PublicHost != "" {
			hosts = append(hosts, c.PublicHost)
		}
		a.web, err = certs.OwnWeb(c.Data, hosts)
	}
	if err != nil {
		return fmt.Errorf("cannot load the HTTPS certificate: %w", err)
	}
	a.logger.Info("loaded the HTTPS certificate", "until", a.web.Until().Format(time.DateOnly), "sha256", a.web.Fingerprint())
	return nil
}

// webHosts are the names and addresses that clients may call a listener by, as far as the
// machine knows.
func webHosts(address string) (hosts []string) {
	host, _, _ := net.SplitHostPort(address)
	if addr, err := netip.ParseAddr(host); host != "" && (err != nil || !addr.IsUnspecified()) {
		return []string{host}
	}
	if name, err := os.Hostname(); err == nil {
		hosts = append(hosts, name)
	}
	interfaces, _ := net.InterfaceAddrs()
	for _, i := range interfaces {
		if p, err := netip.ParsePrefix(i.String()); err == nil {
			hosts = append(hosts, p.Addr().WithZone("").String())
		}
	}
	return hosts
}

// speaks is nil for HTTP without TLS.
func (a *App) speaks() *tls.Config {
	if a.web == nil {
		return nil
	}
	if a.identity != nil {
		return a.web.TLSForCluster(a.config.ClusterName, a.identity)
	}
	return a.web.TLS()
}

// anyHost says that the listener need not guard its host's loopback interface: it speaks
// TLS, is reached from elsewhere anyway, or has a proxy before it (see admin.Options).
func (a *App) anyHost() bool {
	return a.web != nil || a.config.HTTPInsecure || !a.config.HTTPLocal()
}

// reloadWeb takes a certificate that was replaced.
func (a *App) reloadWeb() error {
	if a.web == nil {
		return nil
	}
	if err := a.web.Reload(); err != nil {
		return fmt.Errorf("cannot reload the HTTPS certificate, so the previous one (valid until %s) stays in use: %w", a.web.Until().Format(time.DateOnly), err)
	}
	return nil
}

// watch ends the node if HTTP is served no more though nobody asked for that.
func (a *App) watch(server *admin.Server) {
	go func() {
		<-server.Done()
		a.fail(errors.New("the HTTP server stopped unexpectedly")) // read by nobody when the node is stopping
	}()
}
