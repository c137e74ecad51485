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
	// Cert and Key are the files of the certificate for HTTPS. If they are "", the node uses the
	// API's certificate, or else signs one itself.
	Cert, Key string
	// URLs are the scheme://host:port at which devices reach the listeners, at most one per scheme.
	URLs []string
	// Targets are the networks that packages may be fetched from, besides the public Internet.
	// decoder.ParseTargets parses them.
	Targets string
	// Cache bounds the packages that are cached on disk.
	Cache Size
	// CoAPRate is in blocks a second, HTTPRate in bytes a second, for the whole node. 0 means no limit.
	CoAPRate int
	HTTPRate Size
}

var defaultDownloads = Downloads{HTTP: auto, HTTPS: auto, Cache: 1 << 30, CoAPRate: 10_000, HTTPRate: 8 << 20}

// DownloadListeners returns the addresses that serve firmware over HTTP and HTTPS, or "" for none. With
// "auto" they use the host of the first LwM2M listener, so that the node opens no port on another
// interface. If that listener has port 0, so do they.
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

// schemePorts holds the default port of each scheme.
var schemePorts = map[string]string{"coap": "5683", "coaps": "5684", "http": "80", "https": "443"}

// addDownloadURLs adds a comma-separated list of URLs, and fills in missing ports. "auto" clears the
// list.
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
