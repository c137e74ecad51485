package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ResumeMode says for which devices the server stores DTLS sessions so that they can be resumed.
type ResumeMode string

const (
	// ResumeAuto stores the sessions of devices that lack a Connection ID or have once tried to resume a session.
	ResumeAuto ResumeMode = "auto"
	// ResumeAlways stores the sessions of all devices.
	ResumeAlways ResumeMode = "always"
	// ResumeOff issues no session IDs and resumes no sessions.
	ResumeOff ResumeMode = "off"
)

// Resumption configures the resumption of DTLS sessions.
type Resumption struct {
	Mode ResumeMode
	// MaxAge is how long after its full handshake a session can be resumed at most.
	MaxAge time.Duration
}

// IsOn reports whether the server issues session IDs.
func (r Resumption) IsOn() bool { return r.Mode == ResumeAuto || r.Mode == ResumeAlways }

// TCP configures CoAP over TCP and TLS (RFC 8323).
type TCP struct {
	// CoAP and CoAPS are the host:port of the listeners without and with TLS.
	CoAP, CoAPS []string
	// MaxConnections limits the connections of all these listeners together.
	MaxConnections int
	// Ping is the silence after which the server checks a connection with a Ping. 0 means never.
	Ping time.Duration
}

var (
	defaultResumption = Resumption{Mode: ResumeAuto, MaxAge: 720 * time.Hour}
	defaultTCP        = TCP{MaxConnections: 10000, Ping: 5 * time.Minute}
)

var transportSettings = under(devicesTopic,
	setting{name: "dtls-resume", form: "auto|always|off", help: "which devices may resume their DTLS sessions; " +
		"auto stores a session only for a device that lacks a Connection ID or has once tried to resume one, and always stores one for every device",
		set: setResumeMode, show: func(c *Config) string { return string(c.Resumption.Mode) }},
	durations("dtls-resume-age", "maximum time after a full DTLS handshake during which the session can be resumed; "+
		"the time is shortened by up to a quarter at random", func(c *Config) *time.Duration { return &c.Resumption.MaxAge }),
	listeners("coap-tcp", "listen addresses for devices that use unencrypted CoAP over TCP, in the same format as --coap; "+
		"the usual port is 5783", func(c *Config) *[]string { return &c.TCP.CoAP }),
	listeners("coaps-tcp", "listen addresses for devices that use CoAP over TLS with a certificate, "+
		"in the same format as --coap; the usual port is 5784", func(c *Config) *[]string { return &c.TCP.CoAPS }),
	numbers("max-tcp-connections", "maximum number of connections to --coap-tcp and --coaps-tcp together",
		func(c *Config) *int { return &c.TCP.MaxConnections }),
	durations("tcp-ping", "how long a device's TCP connection may be silent before the server checks it with a Ping; "+
		"0 means never", func(c *Config) *time.Duration { return &c.TCP.Ping }),
)

func setResumeMode(c *Config, text string) error {
	mode := ResumeMode(strings.ToLower(text))
	if !slices.Contains([]ResumeMode{ResumeAuto, ResumeAlways, ResumeOff}, mode) {
		return errors.New("it must be auto, always or off")
	}
	c.Resumption.Mode = mode
	return nil
}

func (t *TCP) checkPing() string {
	if t.Ping == 0 {
		return ""
	}
	return between(t.Ping, time.Second, 24*time.Hour)
}

// betweenTenants is the value of --exclusive-addresses that lets only the devices of one tenant share an address.
const betweenTenants = "tenants"

func setExclusiveAddresses(c *Config, text string) error {
	isOn := false
	if text != betweenTenants && parseSwitch(&isOn, text) != nil {
		return fmt.Errorf("%q is not valid: it must be tenants, on or off", text)
	}
	c.ExclusiveAddresses = isOn
	c.TenantsShareAddresses = !isOn && text != betweenTenants
	return nil
}

func showExclusiveAddresses(c *Config) string {
	if !c.ExclusiveAddresses && !c.TenantsShareAddresses {
		return betweenTenants
	}
	return showSwitch(c.ExclusiveAddresses)
}
