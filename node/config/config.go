package config

import (
	"log/slog"
	"strconv"
	"time"
)

// Config is the effective configuration of a node. Section numbers are those
// of the platform's feature list.
type Config struct {
	// Data is the directory of everything that outlives the process.
	Data string
	// HTTP is host:port of the API's listener, "" for none. Beyond loopback it
	// speaks TLS, unless HTTPInsecure says otherwise.
	HTTP string
	// HTTPCert and HTTPKey are the files of the certificate that it shows, and of its
	// key, in PEM. "": on loopback there is no TLS, beyond it a certificate that the node
	// signs itself, http.crt in Data.
	HTTPCert, HTTPKey string
	// HTTPInsecure: no TLS beyond loopback either. Passwords and keys of devices are
	// read by whoever is on the way: for a proxy that speaks TLS, on a network of its own.
	HTTPInsecure bool
	// Metrics is host:port of a listener for /metrics alone, without a login; "" for none.
	Metrics string
	// CoAP are the host:port of the LwM2M server's plain CoAP sockets, none
	// for no listener (§1). An empty host means all addresses, IPv4 and IPv6.
	CoAP []string
	// CoAPS are those of its DTLS sockets, alike.
	CoAPS []string
	// BootstrapCoAP and BootstrapCoAPS are those of the bootstrap server (§5), alike.
	// Those of Default give way where another program has their port.
	BootstrapCoAP, BootstrapCoAPS []string
	// PublicHost is the name or address by which devices reach the LwM2M listeners:
	// bootstrap tells it to those whose registration names no server. "": they get none.
	PublicHost string
	// PlainBootstrapAlways keeps the unencrypted bootstrap open for all devices, even after they have used their keys.
	PlainBootstrapAlways bool
	// ConnectionIDs: devices that offer it are given a DTLS Connection ID (RFC
	// 9146), so that they may change their address.
	ConnectionIDs bool
	// Resumption and TCP configure further ways in which devices connect.
	Resumption Resumption
	TCP        TCP
	// ExclusiveAddresses means that unencrypted devices never share an address and port. A device that loses its
	// address to another one then gets no requests until its next Register or Update.
	ExclusiveAddresses bool
	// TenantsShareAddresses means that requests are sent to an address even after a device of another tenant has taken it
	// over. It has no effect together with ExclusiveAddresses.
	TenantsShareAddresses bool
	// ESTValidity is the life of a certificate that a device gets by EST.
	ESTValidity time.Duration
	// SealKeyFile is the file of the keys that secrets are sealed under where they
	// are stored: 64 hex digits a line, the first one seals. "": seal.key in Data,
	// which is made at the first start.
	SealKeyFile string
	// SealKey is the same without a file, its lines separated by commas; it is
	// for the environment. Not both.
	SealKey Secret
	// MaxHandshakes bounds the DTLS handshakes under way; each takes about 1 kB.
	MaxHandshakes int
	// HandshakeRate is how many begin in a second of a storm; 0: by the CPU that is free.
	HandshakeRate int
	// Cluster is where the node speaks with others: gossip on the port, UDP and
	// TCP; streams and datagrams on the next one, TCP and UDP; commands on the
	// one behind that, TCP. "": the node is alone.
	Cluster string
	// Node is its name, unique in the cluster; "": made of its ID.
	Node string
	// Advertise is what others are told of Cluster, where that is not an address
	// that they can reach; "": Cluster.
	Advertise string
	// Join are cluster addresses of others, any of which is enough. A node with
	// empty data and none founds a cluster; with data of a cluster they are a
	// help only.
	Join []string
	// Founder is the name of the node that founds the cluster if its data is empty and
	// nobody of Join answers; "": with Join a node never founds one.
	Founder string
	// ClusterName is told to others: nodes of another name are strangers.
	ClusterName string
	// ClusterKeyFile has the keys of gossip and datagrams, 64 hex digits a line:
	// the first seals, all open. Beyond loopback it must be given.
	ClusterKeyFile string
	// ClusterCert, ClusterKey and ClusterCA are the files of the certificate that
	// the node shows to others, of its key, and of who issues them, in PEM.
	// Beyond loopback they must be given.
	ClusterCert, ClusterKey, ClusterCA string
	// ClusterCertNames: a certificate speaks for the nodes alone whose name is in it, as
	// common name or DNS name.
	ClusterCertNames bool
	// Zone is what fails as one with the node: replicas of a shard are put into
	// different ones.
	Zone string
	// TransferRate limits the shard data that the node sends and receives, in bytes per second.
	TransferRate Size
	// DirectEgress: what is for a device leaves from the node that owns it, where
	// that has the address and the port that the device asked, instead of from the
	// node that the device spoke to. It is for service addresses that all nodes have.
	DirectEgress bool
	// Replace lets a node come that has the name of one whose data is lost, in
	// its place.
	Replace bool
	// Migrate lets a cluster member start with data whose format level is too low, once no older release is running.
	Migrate bool
	// RepairAfter is how long a node is down before its replicas are rebuilt on other nodes. 0 turns repair off.
	RepairAfter time.Duration

	// FinalizeAfter is how long every node must have run a newer release until the cluster
	// finishes the upgrade by itself; 0: never. A cluster that the first release founded
	// never does.
	FinalizeAfter time.Duration
	// AcceptUnknown lets devices that nobody registered in, with NoSec and into
	// UnknownTenant ("": management). Whoever reaches the socket can then fill the
	// disk up to its watermark: for trying out and closed networks.
	AcceptUnknown bool
	UnknownTenant string
	// AwakeTime is how long a device listens after its last message where
	// neither its own setting nor its registration say (§10): AwakeByBinding,
	// or one value for all; 0 means always.
	AwakeTime time.Duration
	// ReadAfterRegister: objects 3, 4 and 6 of a device are read after a full registration
	// (§1), unless its own settings say otherwise.
	ReadAfterRegister bool
	// RequestTimeout is how long the answer of a device may take, from
	// MinRequestTimeout to MaxRequestTimeout (§18), which also bounds the
	// setting of a single device.
	RequestTimeout, MaxRequestTimeout time.Duration
	// LifetimeGrace is how long a registration outlives its lifetime (§18).
	LifetimeGrace time.Duration
	// MaxPendingOperations caps, per wake-up, the operations that were
	// delivered once and are back in PENDING (§10).
	MaxPendingOperations int
	// MaxQueuedOperations bounds the active operations of a device (§18).
	MaxQueuedOperations int
	// StarvedAfter fails operations that are EXECUTING without change for so
	// long (§10), 0 never.
	StarvedAfter time.Duration
	// RepairEvery is the least time between two repairs of a profile that a device keeps.
	RepairEvery time.Duration
	// FirmwareProbation is how long a device is watched for a rollback after an update, 0 not at all.
	FirmwareProbation time.Duration
	// AdminPassword is that of management/admin, whom the first start of a cluster makes;
	// "": a random one, which is shown once. Later it says nothing.
	AdminPassword Secret
	// ResetAdmin gives him a password again, at the start: AdminPassword or a random one.
	ResetAdmin bool
	// OIDCIssuer is the URL of an OpenID Connect provider whose tokens are logins, too; ""
	// for none. They must be for OIDCAudience.
	OIDCIssuer, OIDCAudience string
	// OIDCTenantClaim and OIDCUserClaim name what of a token says whose it is.
	OIDCTenantClaim, OIDCUserClaim string
	// OIDCNames translates those claims.
	OIDCNames OIDCNames
	// SingleSignOn lets people sign in to the pages through that provider.
	SingleSignOn SingleSignOn
	// LogLevel is the least level that is logged.
	LogLevel slog.Level
	// Cache is the bytes of stored blocks that are kept in memory; 0 derives
	// it from the memory that the node may use (see Plan).
	Cache Size
	// MaxAwake bounds the endpoints that are in memory at the same time;
	// beyond it the longest idle one goes. Each costs about 2.4 kB, 4.5 kB with a
	// DTLS session.
	MaxAwake int
	// Loops is the number of goroutines that process devices; 0 derives it from the processors.
	Loops int
	// DecoderTargets are the networks beside the public Internet in which decoder services may
	// be, as decoder.ParseTargets reads them; "": none.
	DecoderTargets string
	// OutboundTargets are such networks for the targets of subscriptions. They also count for
	// waking devices, decoders and firmware packages.
	OutboundTargets string
	// MaxBinary bounds one file of the inventory's binaries.
	MaxBinary Size
	// Downloads is about firmware packages.
	Downloads Downloads
	// PublicURL is where people and programs reach the API, without a slash at its end. It begins
	// the links in messages and mail. If it is "", those links are relative.
	PublicURL string
	// Changes bounds the log from which subscriptions and streams read.
	Changes ChangeLog
	// MapTiles is the URL template of the tile server for maps, or "" for none. MapAttribution is
	// its credit, as plain text.
	MapTiles, MapAttribution string
	// Mail is how subscriptions send alarms to people.
	Mail Mail
	// Shards is the number of units of ownership. It is fixed when the data
	// directory is made: another number is refused by an existing one.
	Shards int
	// LowSpace and FullSpace are free bytes of the disk: below the first the
	// node warns, below the second it refuses new registrations and data.
	LowSpace, FullSpace Size
	// Profiles are object lists in link format by the profile ID that devices
	// of LwM2M 1.2 may register with instead. They stand in the file alone.
	Profiles map[string]string
}

// Listeners of the bootstrap server where none are given: the ports that belong to CoAP
// (RFC 7252 section 6), which another program may have.
const (
	DefaultBootstrapCoAP  = ":5683"
	DefaultBootstrapCoAPS = ":5684"
)

// AwakeByBinding, as AwakeTime, means 93 s (MAX_TRANSMIT_WAIT) for a
// registration in queue mode and always for any other.
const AwakeByBinding time.Duration = -1

// MinRequestTimeout is the least that a device is given for an answer (§18).
const MinRequestTimeout = 10 * time.Second

// Default is the configuration of which nothing is set.
func Default() Config {
	return Config{
		Data: "./data", HTTP: "127.0.0.1:8080", CoAP: []string{":5783"}, CoAPS: []string{":5784"},
		BootstrapCoAP: []string{DefaultBootstrapCoAP}, BootstrapCoAPS: []string{DefaultBootstrapCoAPS},
		ConnectionIDs: true, ExclusiveAddresses: true, MaxHandshakes: 16384, ESTValidity: 365 * 24 * time.Hour,
		Resumption: defaultResumption, TCP: defaultTCP,
		AwakeTime: AwakeByBinding, ReadAfterRegister: true,
		RequestTimeout: 180 * time.Second, MaxRequestTimeout: 600 * time.Second,
		LifetimeGrace:        14400 * time.Second,
		MaxPendingOperations: 10, MaxQueuedOperations: 1000, StarvedAfter: 48 * time.Hour,
		RepairEvery:       24 * time.Hour,
		RepairAfter:       30 * time.Minute,
		FirmwareProbation: 10 * time.Minute,
		OIDCTenantClaim:   "tenant", OIDCUserClaim: "sub",
		SingleSignOn: SingleSignOn{Scopes: "profile,email", GroupsClaim: "groups", Session: 12 * time.Hour},
		LogLevel:     slog.LevelInfo, MaxAwake: 50_000, MaxBinary: 512 << 20, Downloads: defaultDownloads, Changes: defaultChanges, Mail: defaultMail, Shards: 32,
		LowSpace: 1 << 30, FullSpace: 256 << 20, TransferRate: 32 << 20, ClusterName: "dormouse", ClusterCertNames: true, FinalizeAfter: 24 * time.Hour,
	}
}

// Secret is a text that is never shown.
type Secret string

// redacted stands for a secret that is set.
const redacted = "(redacted)"

// String is "" or a text that says that there is a secret.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return redacted
}

// GoString, LogValue and MarshalText keep the secret out of %#v, logs and JSON.
func (s Secret) GoString() string             { return strconv.Quote(s.String()) }
func (s Secret) LogValue() slog.Value         { return slog.StringValue(s.String()) }
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Reveal is the secret itself.
func (s Secret) Reveal() string { return string(s) }
