package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/decoder"
)

// Downloads configures how a node fetches firmware packages and how it serves them to devices.
type Downloads struct {
	// HTTP and HTTPS are the listen addresses as host:port. The value "" disables a listener, and
	// "auto" is explained at Config.DownloadListeners.
	HTTP, HTTPS string
	// Cert and Key are the certificate and key files for HTTPS. If they are "", the node uses the API's
	// certificate, or a self-signed certificate if the API has none.
	Cert, Key string
	// URLs are the public addresses, as scheme://host:port, at which devices reach the listeners. There
	// is at most one URL per scheme.
	URLs []string
	// Targets lists the networks from which packages may be fetched, in addition to the public
	// Internet. The syntax is that of decoder.ParseTargets.
	Targets string
	// Cache is the maximum total size of the packages that are cached on disk.
	Cache Size
	// CoAPRate and HTTPRate limit the download throughput of the whole node, in blocks per second and
	// bytes per second respectively. 0 means no limit.
	CoAPRate int
	HTTPRate Size
}

var defaultDownloads = Downloads{HTTP: auto, HTTPS: auto, Cache: 1 << 30, CoAPRate: 10_000, HTTPRate: 8 << 20}

// DownloadListeners returns the listen addresses for firmware downloads over HTTP and HTTPS, or "" for a
// disabled listener. An address that is configured as "auto" takes the host of the first LwM2M listener, so
// that no port is opened on another interface. Its port is 8773 for HTTP and 8774 for HTTPS, or 0 (any free
// port) if the LwM2M listener uses port 0.
func (c *Config) DownloadListeners() (plain, secure string) {
	return c.downloadListener(c.Downloads.HTTP, "8773"), c.downloadListener(c.Downloads.HTTPS, "8774")
}

func (c *Config) downloadListener(set, port string) string {
	if set != auto {
		return set
	}
	lwm2m := slices.Concat(c.CoAP, c.CoAPS)
	if len(lwm2m) == 0 {
		return ""
	}
	host, first, _ := net.SplitHostPort(lwm2m[0])
	if first == "0" {
		port = first
	}
	return net.JoinHostPort(host, port)
}

func downloadListener(name, help string, field func(*Config) *string) setting {
	set := func(c *Config, s string) error {
		*field(c) = unlessOff(s)
		if s == off || s == auto {
			return nil
		}
		if says := checkListeners([]string{s}, nil); says != "" {
			return errors.New(says)
		}
		return nil
	}
	return setting{name: name, form: "ADDR", help: help, set: set, show: func(c *Config) string { return orOff(*field(c)) }}
}

// schemePorts maps each supported download URL scheme to its default port.
var schemePorts = map[string]string{"coap": "5683", "coaps": "5684", "http": "80", "https": "443"}

// addDownloadURLs adds a comma-separated list of public download URLs to the configuration, and fills
// in missing ports. The value "auto" clears the list.
func addDownloadURLs(c *Config, list string) error {
	if list == auto {
		c.Downloads.URLs = nil
		return nil
	}
	for text := range strings.SplitSeq(list, ",") {
		u, err := url.Parse(strings.TrimSpace(text))
		if err != nil || schemePorts[u.Scheme] == "" || u.Hostname() == "" || u.User != nil || u.RequestURI() != "/" {
			return fmt.Errorf("%q is not a valid download URL: it must use coap, coaps, http or https and have no path, "+
				"such as https://fw.example.com:443", platform.MaskURL(text))
		}
		if slices.ContainsFunc(c.Downloads.URLs, func(s string) bool { return strings.HasPrefix(s, u.Scheme+":") }) {
			return fmt.Errorf("two URLs use the scheme %s: specify only one URL per scheme", u.Scheme)
		}
		c.Downloads.URLs = append(c.Downloads.URLs, u.Scheme+"://"+net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), schemePorts[u.Scheme])))
	}
	return nil
}

func showDownloadURLs(c *Config) string { return cmp.Or(strings.Join(c.Downloads.URLs, ","), auto) }

func setDownloadTargets(c *Config, s string) error {
	c.Downloads.Targets = unlessOff(s)
	if c.Downloads.Targets == "" {
		return nil
	}
	_, err := decoder.ParseTargets(s)
	return err
}
