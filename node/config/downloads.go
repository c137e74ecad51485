package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/decoder"
)

// Downloads says how a node gets firmware packages, and how it serves them to devices.
type Downloads struct {
	// HTTP and HTTPS are host:port of the listeners, "" for none, or "auto": see
	// Config.DownloadListeners.
	HTTP, HTTPS string
	// Cert and Key are the files of the certificate for HTTPS. "": those of the API, or else
	// one that the node signs itself.
	Cert, Key string
	// URLs are scheme://host:port by which devices reach the listeners, one for a scheme at most.
	URLs []string
	// Targets are the networks beside the public Internet from which packages may be fetched,
	// as decoder.ParseTargets reads them.
	Targets string
	// Cache bounds the packages that are cached on disk.
	Cache Size
	// CoAPRate is in blocks a second, HTTPRate in bytes a second, for the whole node; 0: no bound.
	CoAPRate int
	HTTPRate Size
}

var defaultDownloads = Downloads{HTTP: auto, HTTPS: auto, Cache: 1 << 30, CoAPRate: 10_000, HTTPRate: 8 << 20}

// DownloadListeners are the addresses at which firmware is served over HTTP and HTTPS, "" for
// none. "auto" follows the LwM2M listeners: a node that devices reach on one address opens no
// port on others, and one that takes any free port does so here, too.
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
		if *field(c) = unlessOff(s); s == off || s == auto {
			return nil
		}
		if says := checkListeners([]string{s}, nil); says != "" {
			return errors.New(says)
		}
		return nil
	}
	return setting{name: name, form: "ADDR", help: help, set: set, show: func(c *Config) string { return orOff(*field(c)) }}
}

// schemePorts are the ports of URLs that name none.
var schemePorts = map[string]string{"coap": "5683", "coaps": "5684", "http": "80", "https": "443"}

func addDownloadURLs(c *Config, list string) error {
	if list == auto {
		c.Downloads.URLs = nil
		return nil
	}
	for text := range strings.SplitSeq(list, ",") {
		u, err := url.Parse(strings.TrimSpace(text))
		if err != nil || schemePorts[u.Scheme] == "" || u.Hostname() == "" || u.User != nil || u.RequestURI() != "/" {
			return fmt.Errorf("%q is no address such as https://fw.example.com:443: coap, coaps, http or https, without a path", text)
		}
		if slices.ContainsFunc(c.Downloads.URLs, func(s string) bool { return strings.HasPrefix(s, u.Scheme+":") }) {
			return fmt.Errorf("there are two addresses for %s", u.Scheme)
		}
		c.Downloads.URLs = append(c.Downloads.URLs, u.Scheme+"://"+net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), schemePorts[u.Scheme])))
	}
	return nil
}

func showDownloadURLs(c *Config) string { return cmp.Or(strings.Join(c.Downloads.URLs, ","), auto) }

func setDownloadTargets(c *Config, s string) error {
	if c.Downloads.Targets = unlessOff(s); c.Downloads.Targets == "" {
		return nil
	}
	_, err := decoder.ParseTargets(s)
	return err
}
