package config

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/decoder"
)

// setting is one line of the table below: a name that is the flag, the key of
// the file and, in capitals, the variable, with how its text is read and shown.
type setting struct {
	name  string
	form  string // of the value, for the help text; "" for a Boolean
	help  string
	topic string // its heading in the help
	set   func(c *Config, text string) error
	show  func(c *Config) string
	// secret is the field, where what show says does not tell one value from another.
	secret func(c *Config) *Secret
	// reset is called before the first value of an origin, where the values of
	// one origin add up; nil where the last one wins.
	reset func(c *Config)
}

// settings is all that flags, environment and file share.
var settings = slices.Concat(
	under(storageTopic,
		texts("data", "DIR", "directory where the node stores its data", func(c *Config) *string { return &c.Data }),
	),
	under(httpTopic,
		setting{name: "http", form: "ADDR", help: "address of the HTTP API and the web pages; it uses TLS unless it is a loopback address; off disables it",
			set: func(c *Config, s string) error { c.HTTP = unlessOff(s); return nil }, show: func(c *Config) string { return orOff(c.HTTP) }},
		texts("http-cert", "FILE", "TLS certificate for --http, in PEM; without it, the node signs its own if it needs one", func(c *Config) *string { return &c.HTTPCert }),
		texts("http-key", "FILE", "private key for --http-cert, in PEM", func(c *Config) *string { return &c.HTTPKey }),
		setting{name: "http-insecure", help: "serve plain HTTP on any address; passwords then cross the network unencrypted",
			set: func(c *Config, s string) error { return parseBool(&c.HTTPInsecure, s) }, show: func(c *Config) string { return strconv.FormatBool(c.HTTPInsecure) }},
		setting{name: "metrics", form: "ADDR", help: "address that serves only /metrics, without TLS or login; off disables it",
			set: func(c *Config, s string) error { c.Metrics = unlessOff(s); return nil }, show: func(c *Config) string { return orOff(c.Metrics) }},
	),
	mapSettings,
	under(devicesTopic,
		listeners("coap", "addresses for devices that use plain CoAP; repeat the flag or separate them with commas; off disables it", func(c *Config) *[]string { return &c.CoAP }),
		listeners("coaps", "addresses for devices that use CoAP over DTLS, written as for --coap", func(c *Config) *[]string { return &c.CoAPS }),
		listeners("bootstrap-coap", "addresses of the bootstrap server for plain CoAP, written as for --coap", func(c *Config) *[]string { return &c.BootstrapCoAP }),
		listeners("bootstrap-coaps", "addresses of the bootstrap server for CoAP over DTLS, written as for --coap", func(c *Config) *[]string { return &c.BootstrapCoAPS }),
		texts("public-host", "HOST", "host name or address at which devices reach the node; bootstrap writes it to devices that have no server URI configured", func(c *Config) *string { return &c.PublicHost }),
		setting{name: "dtls-cid", form: "on|off", help: "give a DTLS Connection ID to devices that support it, so that their sessions survive a change of address",
			set: func(c *Config, s string) error { return parseSwitch(&c.ConnectionIDs, s) }, show: func(c *Config) string { return showSwitch(c.ConnectionIDs) }},
	),
	under(storageTopic,
		texts("seal-key-file", "FILE", "file with the keys that encrypt stored secrets and backups, one key of 64 hex digits per line; the first key encrypts, and all decrypt; without it, the node uses seal.key in the data directory", func(c *Config) *string { return &c.SealKeyFile }),
		secrets("seal-key", "the keys of --seal-key-file, separated by commas; prefer the variable, because flags show in the list of processes", func(c *Config) *Secret { return &c.SealKey }),
	),
	under(devicesTopic,
		numbers("handshake-rate", "new DTLS handshakes per second under overload, and twice as many while few wait; 0 follows the CPU that is free", func(c *Config) *int { return &c.HandshakeRate }),
		numbers("max-handshakes", "maximum number of DTLS handshakes in progress", func(c *Config) *int { return &c.MaxHandshakes }),
		setting{name: "accept-unknown", help: "let devices register that nobody has added; they join the tenant management, or another one with --accept-unknown=TENANT",
			set: setUnknown, show: showUnknown},
		setting{name: "awake-time", form: "DUR", help: "how long a device can be reached after its last message; auto means 93s in queue mode, and always otherwise; 0 means always",
			set: setAwakeTime, show: showAwakeTime},
		setting{name: "read-after-register", form: "on|off", help: "after each full registration, read the manufacturer, firmware, battery, signal and position of the device",
			set: func(c *Config, s string) error { return parseSwitch(&c.ReadAfterRegister, s) }, show: func(c *Config) string { return showSwitch(c.ReadAfterRegister) }},
	),
	under(operationsTopic,
		durations("est-validity", "life of a certificate that a device gets by EST", func(c *Config) *time.Duration { return &c.ESTValidity }),
		durations("request-timeout", "how long to wait for the answer of a device", func(c *Config) *time.Duration { return &c.RequestTimeout }),
		durations("max-request-timeout", "upper limit for the request timeout that is set for a single device", func(c *Config) *time.Duration { return &c.MaxRequestTimeout }),
		durations("lifetime-grace", "how long a registration is kept after its lifetime has expired", func(c *Config) *time.Duration { return &c.LifetimeGrace }),
		numbers("max-pending-operations", "maximum number of operations that are sent again each time a device wakes up", func(c *Config) *int { return &c.MaxPendingOperations }),
		numbers("max-queued-operations", "maximum number of unfinished operations per device", func(c *Config) *int { return &c.MaxQueuedOperations }),
		durations("starved-after", "fail an operation that has been EXECUTING without a change for this long; 0 means never", func(c *Config) *time.Duration { return &c.StarvedAfter }),
		durations("repair-every", "the least time between two repairs of a profile that a device keeps; seven times as long without drift forgives its strikes", func(c *Config) *time.Duration { return &c.RepairEvery }),
		durations("firmware-probation", "how long to watch a device for a rollback after a firmware update, unless it sends an Update sooner; 0 disables it", func(c *Config) *time.Duration { return &c.FirmwareProbation }),
		setting{name: "decoder-targets", form: "NETS", help: "private networks or addresses where decoder services may be, such as 10.0.0.0/8,127.0.0.1; any allows all, and off allows only the public Internet",
			set: setDecoderTargets, show: func(c *Config) string { return orOff(c.DecoderTargets) }},
	),
	under(loginsTopic,
		secrets("admin-password", "password of the user management/admin, which the first start creates; without it, a random password is printed once; prefer the variable, because flags show in the list of processes", func(c *Config) *Secret { return &c.AdminPassword }),
		setting{name: "reset-admin", help: "at this start, reset the password of management/admin to --admin-password, or to a random one",
			set: func(c *Config, s string) error { return parseBool(&c.ResetAdmin, s) }, show: func(c *Config) string { return strconv.FormatBool(c.ResetAdmin) }},
		texts("oidc-issuer", "URL", "OpenID Connect provider for single sign-on, and whose bearer tokens are accepted as logins", func(c *Config) *string { return &c.OIDCIssuer }),
		texts("oidc-audience", "ID", "client ID that OpenID Connect tokens must name as their audience; without it, no bearer token of the provider is accepted", func(c *Config) *string { return &c.OIDCAudience }),
		texts("oidc-tenant-claim", "NAME", "token claim that names the tenant", func(c *Config) *string { return &c.OIDCTenantClaim }),
		texts("oidc-user-claim", "NAME", "token claim that names the user, who must exist; choose a claim that users cannot edit", func(c *Config) *string { return &c.OIDCUserClaim }),
		oidcTenantSetting,
		oidcUserSetting,
	),
	singleSignOnSettings,
	under(processTopic,
		setting{name: "log-level", form: "LEVEL", help: "lowest level that is logged: debug, info, warn or error", set: setLevel,
			show: func(c *Config) string { return strings.ToLower(c.LogLevel.String()) }},
		setting{name: "cache", form: "SIZE", help: "memory for caching stored data; up to three times as much again caches sleeping devices; auto derives it from the memory limit", set: setCache, show: showCache},
		numbers("max-awake", "maximum number of devices that are fully loaded in memory", func(c *Config) *int { return &c.MaxAwake }),
	),
	under(firmwareTopic,
		sizes("max-binary", "maximum size of a file in /inventory/binaries", func(c *Config) *Size { return &c.MaxBinary }),
		downloadListener("firmware-http", "address where devices download firmware over HTTP; auto means port 8773 at the first address of --coap; off disables it", func(c *Config) *string { return &c.Downloads.HTTP }),
		downloadListener("firmware-https", "address where devices download firmware over HTTPS; auto means port 8774; off disables it", func(c *Config) *string { return &c.Downloads.HTTPS }),
		texts("firmware-cert", "FILE", "TLS certificate for --firmware-https, in PEM; without it, the node uses --http-cert or signs its own", func(c *Config) *string { return &c.Downloads.Cert }),
		texts("firmware-key", "FILE", "private key for --firmware-cert, in PEM", func(c *Config) *string { return &c.Downloads.Key }),
		setting{name: "firmware-url", form: "URL", help: "scheme://host:port at which devices reach the firmware downloads behind a proxy or NAT, repeated or separated by commas; auto uses the host at which the device registered",
			set: addDownloadURLs, reset: func(c *Config) { c.Downloads.URLs = nil }, show: showDownloadURLs},
		setting{name: "firmware-targets", form: "NETS", help: "private networks or addresses from which the node may fetch packages, such as 10.0.0.0/8,127.0.0.1; any allows all, and off allows only the public Internet",
			set: setDownloadTargets, show: func(c *Config) string { return orOff(c.Downloads.Targets) }},
		sizes("firmware-cache", "disk space for the packages that this node serves", func(c *Config) *Size { return &c.Downloads.Cache }),
		numbers("firmware-coap-rate", "maximum CoAP blocks per second that devices download from this node; a block over DTLS counts as three; 0 means no limit", func(c *Config) *int { return &c.Downloads.CoAPRate }),
		sizes("firmware-http-rate", "maximum bytes per second that devices download from this node over HTTP; 0 means no limit", func(c *Config) *Size { return &c.Downloads.HTTPRate }),
	),
	under(dataOutTopic,
		setting{name: "outbound-targets", form: "NETS", help: "private networks or addresses that the node may connect to for subscriptions, decoders and firmware packages, such as 10.0.0.0/8,127.0.0.1; any allows all, and off allows only the public Internet",
			set: setOutboundTargets, show: func(c *Config) string { return orOff(c.OutboundTargets) }},
		setting{name: "public-url", form: "URL", help: "address at which people and programs reach the API, such as https://iot.example.com; it begins the links in messages and mail, and the redirect address of single sign-on",
			set: setPublicURL, show: func(c *Config) string { return c.PublicURL }},
		durations("changes-keep-read", "how long the log of changes keeps what all subscriptions have delivered, for replays and for streams that resume", func(c *Config) *time.Duration { return &c.Changes.KeepRead }),
		durations("changes-keep-unread", "how long the log of changes keeps what a subscription has not delivered yet", func(c *Config) *time.Duration { return &c.Changes.KeepUnread }),
		sizes("changes-size", "maximum size of the log of changes in the whole cluster, not counting replicas; the largest tenant loses its oldest changes first", func(c *Config) *Size { return &c.Changes.Size }),
	),
	mailSettings,
	under(clusterTopic,
		numbers("shards", "number of partitions over which the devices are spread; it cannot change after the first start", func(c *Config) *int { return &c.Shards }),
		texts("cluster", "ADDR", "address for traffic between nodes, which uses this port and the next two; without it, the node runs alone", func(c *Config) *string { return &c.Cluster }),
		texts("node", "NAME", "name of this node, which must be unique in the cluster", func(c *Config) *string { return &c.Node }),
		texts("advertise", "ADDR", "address at which other nodes reach this one, if it differs from --cluster", func(c *Config) *string { return &c.Advertise }),
		setting{name: "join", form: "ADDR", help: "cluster addresses of other nodes, repeated or separated by commas; an empty node joins their cluster, and a member only uses them to find its peers; off means none",
			set: func(c *Config, s string) error { addAddresses(&c.Join, s); return nil }, reset: func(c *Config) { c.Join = nil }, show: func(c *Config) string { return orOff(strings.Join(c.Join, ",")) }},
		texts("founder", "NAME", "name of the node that creates the cluster if it has no data and no node of --join answers; this lets all nodes share the same settings", func(c *Config) *string { return &c.Founder }),
		texts("cluster-name", "NAME", "name of the cluster; nodes with different cluster names do not talk to each other", func(c *Config) *string { return &c.ClusterName }),
		texts("cluster-key-file", "FILE", "file with the keys that encrypt gossip and datagrams between nodes, one key of 64 hex digits per line; the first key encrypts, and all decrypt", func(c *Config) *string { return &c.ClusterKeyFile }),
		texts("cluster-cert", "FILE", "TLS certificate that this node shows to other nodes, in PEM", func(c *Config) *string { return &c.ClusterCert }),
		texts("cluster-key", "FILE", "private key for --cluster-cert, in PEM", func(c *Config) *string { return &c.ClusterKey }),
		texts("cluster-ca", "FILE", "certificate of the CA that issues the certificates of the nodes, in PEM", func(c *Config) *string { return &c.ClusterCA }),
		setting{name: "cluster-cert-names", form: "on|off", help: "require that a node's certificate contains its name; turn it off if your CA cannot issue such certificates",
			set: func(c *Config, s string) error { return parseSwitch(&c.ClusterCertNames, s) }, show: func(c *Config) string { return showSwitch(c.ClusterCertNames) }},
		texts("zone", "NAME", "failure domain of this node, such as a rack or a data centre; the copies of a shard go to different zones", func(c *Config) *string { return &c.Zone }),
		setting{name: "egress", form: "via-ingress|direct", help: "which node sends to a device: via-ingress uses the node that the device contacted; direct uses the node that owns the device, for a service address that all nodes share",
			set: setEgress, show: showEgress},
		setting{name: "replace", help: "take the place of a node with the same name that has lost its data",
			set: func(c *Config, s string) error { return parseBool(&c.Replace, s) }, show: func(c *Config) string { return strconv.FormatBool(c.Replace) }},
		setting{name: "finalize-after", form: "DUR", help: "finish an upgrade when all nodes have run the new release for this long, after which the cluster cannot go back; never or 0 leaves that to dormouse members finalize",
			set: setFinalizeAfter, show: showFinalizeAfter},
	),
	under(storageTopic,
		sizes("low-space", "warn when the free disk space falls below this size", func(c *Config) *Size { return &c.LowSpace }),
		sizes("full-space", "refuse new data when the free disk space falls below this size", func(c *Config) *Size { return &c.FullSpace }),
	),
)

// find is the setting of that name, nil for none.
func find(name string) *setting {
	for i := range settings {
		if settings[i].name == name {
			return &settings[i]
		}
	}
	return nil
}

func texts(name, form, help string, field func(*Config) *string) setting {
	return setting{name: name, form: form, help: help,
		set:  func(c *Config, s string) error { *field(c) = s; return nil },
		show: func(c *Config) string { return *field(c) }}
}

func durations(name, help string, field func(*Config) *time.Duration) setting {
	return setting{name: name, form: "DUR", help: help,
		set:  func(c *Config, s string) error { return parseDuration(field(c), s) },
		show: func(c *Config) string { return showDuration(*field(c)) }}
}

func numbers(name, help string, field func(*Config) *int) setting {
	return setting{name: name, form: "N", help: help,
		set:  func(c *Config, s string) error { return parseNumber(field(c), s) },
		show: func(c *Config) string { return strconv.Itoa(*field(c)) }}
}

func sizes(name, help string, field func(*Config) *Size) setting {
	return setting{name: name, form: "SIZE", help: help,
		set:  func(c *Config, s string) (err error) { *field(c), err = ParseSize(s); return err },
		show: func(c *Config) string { return field(c).String() }}
}

func setOutboundTargets(c *Config, s string) error {
	if c.OutboundTargets = unlessOff(s); c.OutboundTargets == "" {
		return nil
	}
	_, err := decoder.ParseTargets(s)
	return err
}

func setDecoderTargets(c *Config, s string) error {
	if c.DecoderTargets = unlessOff(s); c.DecoderTargets == "" {
		return nil
	}
	_, err := decoder.ParseTargets(s)
	return err
}

const (
	on   = "on"
	off  = "off"
	auto = "auto"

	never = "never"
)

func unlessOff(s string) string {
	if s == off {
		return ""
	}
	return s
}

func orOff(s string) string {
	if s == "" {
		return off
	}
	return s
}

// listeners are addresses, of which those of one origin add up.
func listeners(name, help string, field func(*Config) *[]string) setting {
	return setting{name: name, form: "ADDR", help: help,
		set:   func(c *Config, s string) error { addAddresses(field(c), s); return nil },
		reset: func(c *Config) { *field(c) = nil },
		show:  func(c *Config) string { return orOff(strings.Join(*field(c), ",")) }}
}

// addAddresses adds those of a comma list.
func addAddresses(list *[]string, text string) {
	if text == off {
		*list = nil
		return
	}
	for _, s := range strings.Split(text, ",") {
		*list = append(*list, strings.TrimSpace(s))
	}
}

// secrets refuses what Print wrote. No error of it may show the text.
func secrets(name, help string, field func(*Config) *Secret) setting {
	set := func(c *Config, s string) error {
		if s == redacted {
			return errors.New("this is the text that stands for a secret in printed configurations")
		}
		*field(c) = Secret(s)
		return nil
	}
	return setting{name: name, form: "SECRET", help: help, set: set, secret: field,
		show: func(c *Config) string { return field(c).String() }}
}
