package app

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/node/ops/certs"
	"dormouse/node/ops/doctor"
	"dormouse/node/service/images"
	"dormouse/node/service/updates"
	"dormouse/node/transport/download"
)

// downloads groups the components that serve firmware to devices. Together, the embedded types
// implement firmware.Images.
type downloads struct {
	*images.Service
	*download.Server
	download.Addresses
	certificate *certs.Web // nil if HTTPS is off
	prober      doctor.DownloadProber
}

// newDownloads creates the firmware image service and the download server, and connects both to the firmware
// update logic. The argument state must be able to read the records of all shards.
func (a *App) newDownloads(state wire.Reader) (err error) {
	c := a.config.Downloads
	targets, err := a.allowedTargets(c.Targets)
	if err != nil {
		return fmt.Errorf("the setting \"firmware-targets\" or \"outbound-targets\" is not valid: %w", err)
	}
	a.downloads.Service = images.New(images.Options{
		Door: a.door, State: state, Holds: a.fleet.Updates(), Logger: a.logger, Targets: targets,
		CacheDir: filepath.Join(a.config.Data, "firmware-cache"), CacheSize: int64(c.Cache),
	})
	a.downloads.Server = download.New(download.Options{
		Images: a.downloads.Service, Report: a.fleet.Updates().ReportDownload, Send: a.egress.SendBlocks, Logger: a.logger,
		Find: func(t firmware.Token) (firmware.Download, bool, error) {
			return firmware.FindDownload(state, a.env.Shards, t)
		},
		BlockRate: int64(c.CoAPRate), ByteRate: int64(c.HTTPRate),
	})
	a.env.Download = a.downloads.CoAP
	hasProxy := slices.ContainsFunc(c.URLs, func(base string) bool { return strings.HasPrefix(base, "https://") })
	a.env.HasDownloadCertificate = c.Cert != "" || a.config.HTTPCert != "" || hasProxy
	a.env.Firmware = updates.NewHost(a.door, &a.downloads)
	a.measureDownloads()
	return nil
}

// openDownloads opens the HTTP and HTTPS listeners for firmware downloads. It must run before any
// endpoint requests a download URL.
func (a *App) openDownloads(Options) (err error) {
	a.downloads.Addresses = download.Addresses{
		Listeners: map[string][]netip.AddrPort{"coap": a.CoAP(), "coaps": a.CoAPS()},
		Public:    a.config.Downloads.URLs, PublicHost: a.config.PublicHost,
	}
	a.downloads.prober.Addresses = &a.downloads.Addresses
	a.downloads.prober.ListenErrors = map[string]string{}
	plain, secure := a.config.DownloadListeners()
	if plain != "" {
		a.listenForDownloads("http", plain, nil)
	}
	if secure == "" {
		return nil
	}
	if a.downloads.certificate, err = a.downloadCertificate(secure); err != nil {
		return fmt.Errorf("cannot load the certificate for firmware downloads over HTTPS: %w", err)
	}
	a.listenForDownloads("https", secure, a.downloads.certificate.TLS())
	return nil
}

// listenForDownloads opens the firmware listener for one URL scheme. If the address cannot be bound, it
// logs and records the error and the node continues, because devices can be offered another scheme.
func (a *App) listenForDownloads(scheme, address string, secure *tls.Config) {
	at, err := a.downloads.Listen(address, secure)
	if err != nil {
		a.logger.Warn("this node cannot serve firmware over "+scheme+"; set --firmware-"+scheme+" to another address or to off", "error", err)
		a.downloads.prober.ListenErrors[scheme] = doctor.RootCause(err)
		return
	}
	a.downloads.Listeners[scheme] = []netip.AddrPort{at}
	a.logger.Info("serving firmware", "scheme", scheme, "address", at.String())
}

// Downloads returns the addresses at which this node serves firmware for a URL scheme, such as "https".
func (a *App) Downloads(scheme string) []netip.AddrPort { return a.downloads.Listeners[scheme] }

// downloadCertificate returns the certificate for firmware downloads over HTTPS. It prefers
// --firmware-cert, then the API's certificate, and otherwise uses a self-signed certificate.
func (a *App) downloadCertificate(address string) (*certs.Web, error) {
	c := &a.config
	switch {
	case (c.Downloads.Cert == "") != (c.Downloads.Key == ""):
		return nil, errors.New("firmware-cert and firmware-key must be specified together")
	case c.Downloads.Cert != "":
		return certs.LoadWeb(c.Downloads.Cert, c.Downloads.Key)
	case c.HTTPCert != "" && c.HTTPKey != "":
		return certs.LoadWeb(c.HTTPCert, c.HTTPKey)
	}
	hosts := webHosts(address)
	if c.PublicHost != "" {
		hosts = append(hosts, c.PublicHost)
	}
	return certs.OwnWeb(filepath.Join(c.Data, "firmware-tls"), hosts)
}

// reloadDownloads reloads the HTTPS certificate for firmware downloads from its files. If that fails,
// the previous certificate stays in use.
func (a *App) reloadDownloads() error {
	if a.downloads.certificate == nil {
		return nil
	}
	if err := a.downloads.certificate.Reload(); err != nil {
		return fmt.Errorf("cannot reload the certificate for firmware downloads over HTTPS, so the previous one stays in use: %w", err)
	}
	return nil
}

// download passes a firmware request that arrived over unencrypted CoAP to the download server.
func (a *App) download(path wire.ReturnPath, m *coap.Message) {
	a.downloads.CoAP(endpoint.DownloadClient{Path: path}, m)
}

func (a *App) measureDownloads() {
	const name, help = "firmware_download_bytes_total", "Bytes of firmware that devices downloaded."
	stats := a.downloads.Stats
	a.metrics.CounterOf(name, help, "protocol", "coap", func() float64 { return float64(stats().CoAPBytes) })
	a.metrics.CounterOf(name, help, "protocol", "http", func() float64 { return float64(stats().HTTPBytes) })
	a.metrics.Counter("firmware_download_dropped_total", "Requests for firmware blocks that were dropped without a response; devices retransmit them.",
		func() float64 { return float64(stats().Dropped) })
	a.metrics.Gauge("firmware_downloads", "Downloads that this node served within the last three minutes.",
		func() float64 { return float64(stats().Transfers) })
}
