package config

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/decoder"
	"dormouse/internal/util/human"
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
		setting{name: "http", form: "ADDR", help: "listen address of the HTTP API and the web interface; " +
			"TLS is used unless the address is a loopback address; off disables both",
			set: func(c *Config, s string) error { c.HTTP = unlessOff(s); return nil }, show: func(c *Config) string { return orOff(c.HTTP) }},
		texts("http-cert", "FILE", "PEM file with the TLS certificate for --http; if not set, "+
			"the node creates a self-signed certificate when TLS is needed", func(c *Config) *string { return &c.HTTPCert }),
		texts("http-key", "FILE", "PEM file with the private key for --http-cert", func(c *Config) *string { return &c.HTTPKey }),
		setting{name: "http-insecure", help: "serve plain HTTP even on a non-loopback address; passwords then cross the network unencrypted",
			set: func(c *Config, s string) error { return parseBool(&c.HTTPInsecure, s) }, show: func(c *Config) string { return strconv.FormatBool(c.HTTPInsecure) }},
		setting{name: "metrics", form: "ADDR", help: "address of an additional listener that serves only /metrics, " +
			"without TLS or authentication; off disables the listener",
			set: func(c *Config, s string) error { c.Metrics = unlessOff(s); return nil }, show: func(c *Config) string { return orOff(c.Metrics) }},
	),
	mapSettings,
	under(devicesTopic,
		listeners("coap", "listen addresses for devices that use plain CoAP; "+
			"repeat the flag or separate the addresses with commas; off disables plain CoAP", func(c *Config) *[]string { return &c.CoAP }),
		listeners("coaps", "listen addresses for devices that use CoAP over DTLS, in the same format as --coap", func(c *Config) *[]string { return &c.CoAPS }),
		listeners("bootstrap-coap", "listen addresses of the bootstrap server for plain CoAP, in the same format as --coap", func(c *Config) *[]string { return &c.BootstrapCoAP }),
		listeners("bootstrap-coaps", "listen addresses of the bootstrap server for CoAP over DTLS, in the same format as --coap", func(c *Config) *[]string { return &c.BootstrapCoAPS }),
		setting{name: "plain-bootstrap", form: "once|always", help: "how often the unencrypted bootstrap gives a device its key; " +
			"once closes it a minute after the device has used the key, and always gives the key to anybody who names the endpoint, " +
			"which devices need if they bootstrap at every start",
			set: setPlainBootstrap, show: showPlainBootstrap},
		texts("public-host", "HOST", "host name or IP address at which devices reach the node; "+
			"the bootstrap server writes this host to devices that have no server URI configured", func(c *Config) *string { return &c.PublicHost }),
		setting{name: "dtls-cid", form: "on|off", help: "assign a DTLS Connection ID to devices that support it, " +
			"so that their sessions continue when their IP address or port changes",
			set: func(c *Config, s string) error { return parseSwitch(&c.ConnectionIDs, s) }, show: func(c *Config) string { return showSwitch(c.ConnectionIDs) }},
		setting{name: "exclusive-addresses", form: "on|tenants|off", help: "hold back the requests for an unencrypted device after " +
			"another device has taken over its address and port; if several clients share one socket on purpose, use tenants, which does so " +
			"only if the other device belongs to another tenant",
			set: setExclusiveAddresses, show: showExclusiveAddresses},
	),
	transportSettings,
	under(storageTopic,
		texts("seal-key-file", "FILE", "file with the seal keys, which encrypt stored secrets and backups, "+
			"one key of 64 hex digits per line; "+
			"the first key is used to encrypt, and any key can decrypt; if not set, the node uses seal.key in the data directory", func(c *Config) *string { return &c.SealKeyFile }),
		secrets("seal-key", "comma-separated seal keys, as an alternative to --seal-key-file; "+
			"prefer the environment variable, because flags are visible in the process list", func(c *Config) *Secret { return &c.SealKey }),
	),
	under(devicesTopic,
		numbers("handshake-rate", "maximum number of DTLS handshakes that the node starts per second under overload; "+
			"twice as many are allowed while only a few are waiting; 0 adapts the limit to the idle CPU time", func(c *Config) *int { return &c.HandshakeRate }),
		numbers("max-handshakes", "maximum number of DTLS handshakes in progress", func(c *Config) *int { return &c.MaxHandshakes }),
		setting{name: "accept-unknown", help: "allow devices to register without being added first; " +
			"such devices join the management tenant, " +
			"or the tenant that you specify with --accept-unknown=TENANT",
			set: setUnknown, show: showUnknown},
		setting{name: "awake-time", form: "DUR", help: "how long a device is considered reachable after its last message; " +
			"auto means 93s for queue-mode devices and no limit for other devices; 0 means no limit for any device",
			set: setAwakeTime, show: showAwakeTime},
		setting{name: "read-after-register", form: "on|off", help: "after each full registration, read the manufacturer, firmware, battery, signal and position of the device",
			set: func(c *Config, s string) error { return parseSwitch(&c.ReadAfterRegister, s) }, show: func(c *Config) string { return showSwitch(c.ReadAfterRegister) }},
	),
	under(operationsTopic,
		durations("est-validity", "validity period of the certificates that are issued to devices through EST", func(c *Config) *time.Duration { return &c.ESTValidity }),
		durations("request-timeout", "how long to wait for a device to respond to a request", func(c *Config) *time.Duration { return &c.RequestTimeout }),
		durations("max-request-timeout", "upper limit for the request timeout that can be set for an individual device", func(c *Config) *time.Duration { return &c.MaxRequestTimeout }),
		durations("lifetime-grace", "how long a registration is kept after its lifetime has expired", func(c *Config) *time.Duration { return &c.LifetimeGrace }),
		numbers("max-pending-operations", "maximum number of unfinished operations that are sent to a device again each time it wakes up", func(c *Config) *int { return &c.MaxPendingOperations }),
		numbers("max-queued-operations", "maximum number of unfinished operations per device", func(c *Config) *int { return &c.MaxQueuedOperations }),
		durations("starved-after", "mark an operation as failed if it has been EXECUTING without any change for this long; 0 means never", func(c *Config) *time.Duration { return &c.StarvedAfter }),
		durations("repair-every", "minimum time between two attempts to repair a device whose settings have drifted from its profile; "+
			"the count of failed repairs is reset after seven such intervals without drift", func(c *Config) *time.Duration { return &c.RepairEvery }),
		durations("firmware-probation", "how long to monitor a device for a rollback after a firmware update; "+
			"this verification period ends early when the device sends an Update; 0 disables the verification", func(c *Config) *time.Duration { return &c.FirmwareProbation }),
		setting{name: "decoder-targets", form: "NETS", help: "private networks or addresses in which the node may connect to " +
			"decoder services, such as 10.0.0.0/8,127.0.0.1; " +
			"any allows all addresses, and off allows only public Internet addresses",
			set: setDecoderTargets, show: func(c *Config) string { return orOff(c.DecoderTargets) }},
	),
	under(loginsTopic,
		secrets("admin-password", "password of the user management/admin, which is created at the first start; if not set, "+
			"a random password is printed to the terminal, or without a terminal written to the file admin-password in the data directory; "+
			"prefer the environment variable, because flags are visible in the process list", func(c *Config) *Secret { return &c.AdminPassword }),
		setting{name: "reset-admin", help: "reset the password of management/admin at startup to the value of --admin-password, " +
			"or to a random password if that is not set; this also removes that user's tokens, sessions and second factor",
			set: func(c *Config, s string) error { return parseBool(&c.ResetAdmin, s) }, show: func(c *Config) string { return strconv.FormatBool(c.ResetAdmin) }},
		texts("oidc-issuer", "URL", "URL of the OpenID Connect provider that is used for single sign-on and whose bearer tokens "+
			"are accepted for authentication", func(c *Config) *string { return &c.OIDCIssuer }),
		texts("oidc-audience", "ID", "client ID that OpenID Connect tokens must have as their audience; if not set, "+
			"all bearer tokens from the provider are rejected", func(c *Config) *string { return &c.OIDCAudience }),
		texts("oidc-tenant-claim", "NAME", "name of the token claim that identifies the tenant", func(c *Config) *string { return &c.OIDCTenantClaim }),
		texts("oidc-user-claim", "NAME", "name of the token claim that identifies the user; "+
			"the user must already exist in dormouse; choose a claim that users cannot edit", func(c *Config) *string { return &c.OIDCUserClaim }),
		oidcTenantSetting,
		oidcUserSetting,
	),
	singleSignOnSettings,
	under(processTopic,
		setting{name: "log-level", form: "LEVEL", help: "lowest level that is logged: debug, info, warn or error", set: setLevel,
			show: func(c *Config) string { return strings.ToLower(c.LogLevel.String()) }},
		setting{name: "cache", form: "SIZE", help: "amount of memory for caching stored data; " +
			"up to three times this amount is used in addition to cache sleeping devices; " +
			"auto derives the size from the memory limit or the machine", set: setCache, show: showCache},
		numbers("max-awake", "maximum number of devices that are fully loaded in memory", func(c *Config) *int { return &c.MaxAwake }),
		numbers("loops", "number of run loops, which process devices in parallel; 0 means one fewer than the processors, but at least one", func(c *Config) *int { return &c.Loops }),
	),
	under(firmwareTopic,
		sizes("max-binary", "maximum size of a file in /inventory/binaries", func(c *Config) *Size { return &c.MaxBinary }),
		downloadListener("firmware-http", "listen address for firmware downloads over HTTP; "+
			"auto means port 8773 on the first address of --coap; off disables the listener", func(c *Config) *string { return &c.Downloads.HTTP }),
		downloadListener("firmware-https", "listen address for firmware downloads over HTTPS; auto means port 8774; "+
			"off disables the listener", func(c *Config) *string { return &c.Downloads.HTTPS }),
		texts("firmware-cert", "FILE", "PEM file with the TLS certificate for --firmware-https; if not set, "+
			"the node uses --http-cert or a self-signed certificate", func(c *Config) *string { return &c.Downloads.Cert }),
		texts("firmware-key", "FILE", "PEM file with the private key for --firmware-cert", func(c *Config) *string { return &c.Downloads.Key }),
		setting{name: "firmware-url", form: "URL", help: "public URL (scheme://host:port) from which devices download firmware " +
			"when the node is behind a proxy or NAT; " +
			"repeat the flag or separate the URLs with commas; auto uses the host at which the device registered",
			set: addDownloadURLs, reset: func(c *Config) { c.Downloads.URLs = nil }, show: showDownloadURLs},
		setting{name: "firmware-targets", form: "NETS", help: "private networks or addresses from which the node may fetch " +
			"firmware packages, such as 10.0.0.0/8,127.0.0.1; " +
			"any allows all addresses, and off allows only public Internet addresses",
			set: setDownloadTargets, show: func(c *Config) string { return orOff(c.Downloads.Targets) }},
		sizes("firmware-cache", "disk space for caching the firmware packages that this node serves to devices", func(c *Config) *Size { return &c.Downloads.Cache }),
		numbers("firmware-coap-rate", "maximum CoAP blocks per second that devices download from this node; a block over DTLS counts as three; 0 means no limit", func(c *Config) *int { return &c.Downloads.CoAPRate }),
		sizes("firmware-http-rate", "maximum bytes per second that devices download from this node over HTTP; 0 means no limit", func(c *Config) *Size { return &c.Downloads.HTTPRate }),
	),
	under(dataOutTopic,
		setting{name: "outbound-targets", form: "NETS", help: "private networks or addresses that the node may connect to for " +
			"subscriptions, waking devices, decoders and firmware packages, " +
			"such as 10.0.0.0/8,127.0.0.1; any allows all addresses, and off allows only public Internet addresses",
			set: setOutboundTargets, show: func(c *Config) string { return orOff(c.OutboundTargets) }},
		setting{name: "public-url", form: "URL", help: "URL at which users and programs reach the API, such as https://iot.example.com; " +
			"it is the base of the links in forwarded messages and emails, and of the redirect URL for single sign-on",
			set: setPublicURL, show: func(c *Config) string { return c.PublicURL }},
		durations("changes-keep-read", "how long the change log keeps changes that all subscriptions have delivered, "+
			"so that they can be replayed and streams can resume", func(c *Config) *time.Duration { return &c.Changes.KeepRead }),
		durations("changes-keep-unread", "how long the change log keeps changes that a subscription has not delivered yet", func(c *Config) *time.Duration { return &c.Changes.KeepUnread }),
		sizes("changes-size", "maximum size of the change log in the whole cluster, not counting replicas; "+
			"at this limit, the oldest changes of the tenant that uses the most space are deleted first", func(c *Config) *Size { return &c.Changes.Size }),
	),
	mailSettings,
	under(clusterTopic,
		numbers("shards", "number of shards (partitions) across which the devices are distributed; "+
			"the number cannot be changed after the first start, and event streams cannot be resumed with more than 256", func(c *Config) *int { return &c.Shards }),
		texts("cluster", "ADDR", "listen address for traffic between nodes; the node uses this port and the next two ports; "+
			"if not set, the node runs standalone", func(c *Config) *string { return &c.Cluster }),
		texts("node", "NAME", "name of this node, which must be unique in the cluster", func(c *Config) *string { return &c.Node }),
		texts("advertise", "ADDR", "address at which other nodes reach this node, if it differs from --cluster", func(c *Config) *string { return &c.Advertise }),
		setting{name: "join", form: "ADDR", help: "cluster addresses of other nodes; " +
			"repeat the flag or separate the addresses with commas; a node without data joins " +
			"their cluster, and a node that is already a member uses them only to find its peers; off means no addresses",
			set: func(c *Config, s string) error { addAddresses(&c.Join, s); return nil }, reset: func(c *Config) { c.Join = nil }, show: func(c *Config) string { return orOff(strings.Join(c.Join, ",")) }},
		texts("founder", "NAME", "name of the node that creates the cluster; "+
			"that node does so only if it has no data and no node listed in --join responds, "+
			"so all nodes can share the same settings", func(c *Config) *string { return &c.Founder }),
		texts("cluster-name", "NAME", "name of the cluster; nodes with different cluster names do not communicate with each other", func(c *Config) *string { return &c.ClusterName }),
		texts("cluster-key-file", "FILE", "file with the keys that encrypt gossip and datagrams between nodes, "+
			"one key of 64 hex digits per line; "+
			"the first key is used to encrypt, and any key can decrypt", func(c *Config) *string { return &c.ClusterKeyFile }),
		texts("cluster-cert", "FILE", "PEM file with the TLS certificate that this node presents to other nodes", func(c *Config) *string { return &c.ClusterCert }),
		texts("cluster-key", "FILE", "PEM file with the private key for --cluster-cert", func(c *Config) *string { return &c.ClusterKey }),
		texts("cluster-ca", "FILE", "PEM file with the certificate of the CA that issues the node certificates", func(c *Config) *string { return &c.ClusterCA }),
		setting{name: "cluster-cert-names", form: "on|off", help: "require each node's certificate to contain the node's name; " +
			"turn this off if your CA cannot issue such certificates",
			set: func(c *Config, s string) error { return parseSwitch(&c.ClusterCertNames, s) }, show: func(c *Config) string { return showSwitch(c.ClusterCertNames) }},
		texts("zone", "NAME", "failure domain of this node, such as a rack or a data centre; "+
			"the replicas of a shard are placed in different zones", func(c *Config) *string { return &c.Zone }),
		sizes("transfer-rate", "bytes per second that this node may send and receive in total when shards are copied between nodes; "+
			"at least 64KiB", func(c *Config) *Size { return &c.TransferRate }),
		setting{name: "egress", form: "via-ingress|direct", help: "which node sends datagrams to a device: " +
			"via-ingress uses the node that the device contacted; " +
			"direct uses the node that owns the device, and is meant for a service address that all nodes share",
			set: setEgress, show: showEgress},
		setting{name: "replace", help: "replace a cluster member that has the same node name and has lost its data",
			set: func(c *Config, s string) error { return parseBool(&c.Replace, s) }, show: func(c *Config) string { return strconv.FormatBool(c.Replace) }},
		setting{name: "migrate", help: "migrate the data of a cluster member that was not finalized under release 0.7.0 or later; " +
			"stop all nodes first, and start each once with this flag",
			set: func(c *Config, s string) error { return parseBool(&c.Migrate, s) }, show: func(c *Config) string { return strconv.FormatBool(c.Migrate) }},
		setting{name: "repair-after", form: "DUR|off", help: "rebuild the replicas of a node on other nodes once it has been down for this long (at least 10s); " +
			"off also turns off the repair of damaged data",
			set: setRepairAfter, show: showRepairAfter},
		setting{name: "finalize-after", form: "DUR", help: "finalize an upgrade automatically once all nodes have run the new " +
			"release for this long; a finalized cluster cannot be " +
			"downgraded; with never or 0, you must run dormouse members finalize yourself",
			set: setFinalizeAfter, show: showFinalizeAfter},
	),
	under(storageTopic,
		sizes("low-space", "warn when the free disk space falls below this size", func(c *Config) *Size { return &c.LowSpace }),
		sizes("full-space", "reject new data when the free disk space falls below this size", func(c *Config) *Size { return &c.FullSpace }),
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
		show: func(c *Config) string { return human.CompactDuration(*field(c)) }}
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
			return errors.New("the value is the placeholder that hides a secret in a printed configuration: replace it with the real secret")
		}
		*field(c) = Secret(s)
		return nil
	}
	return setting{name: name, form: "SECRET", help: help, set: set, secret: field,
		show: func(c *Config) string { return field(c).String() }}
}

// names are those of all settings.
func names() []string {
	list := make([]string, len(settings))
	for i, s := range settings {
		list[i] = s.name
	}
	return list
}
