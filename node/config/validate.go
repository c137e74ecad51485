package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// validate answers with a sentence for every key that is wrong.
func (l *Loaded) validate() error {
	var faults []error
	for _, check := range []struct {
		name string
		says string
	}{
		{"data", l.Config.checkData()},
		{"http", checkListener(l.Config.HTTP)},
		{"metrics", checkListener(l.Config.Metrics)},
		{"http-cert", l.Config.checkHTTPCert()},
		{"admin-password", l.Config.checkAdminPassword()},
		{"oidc-issuer", l.Config.checkIssuer()},
		{"oidc-previous-issuer", l.Config.checkPreviousIssuers()},
		{"public-url", l.Config.checkPublicURLForSignOn()},
		{"oidc-session", between(l.Config.SingleSignOn.Session, time.Second, 7*24*time.Hour)},
		{"coap", checkListeners(l.Config.CoAP, nil)},
		{"coaps", checkListeners(l.Config.CoAPS, l.Config.CoAP)},
		{"bootstrap-coap", checkListeners(l.Config.BootstrapCoAP, slices.Concat(l.Config.CoAP, l.Config.CoAPS))},
		{"bootstrap-coaps", checkListeners(l.Config.BootstrapCoAPS, slices.Concat(l.Config.CoAP, l.Config.CoAPS, l.Config.BootstrapCoAP))},
		{"coap-tcp", checkListeners(l.Config.TCP.CoAP, nil)},
		{"coaps-tcp", checkListeners(l.Config.TCP.CoAPS, l.Config.TCP.CoAP)},
		{"max-tcp-connections", atLeast(l.Config.TCP.MaxConnections, 1)},
		{"tcp-ping", l.Config.TCP.checkPing()},
		{"dtls-resume-age", between(l.Config.Resumption.MaxAge, time.Second, 10*365*24*time.Hour)},
		{"public-host", l.Config.checkPublicHost()},
		{"seal-key", l.Config.checkSealKey()},
		{"handshake-rate", atLeast(l.Config.HandshakeRate, 0)},
		{"max-handshakes", atLeast(l.Config.MaxHandshakes, 1)},
		{"est-validity", between(l.Config.ESTValidity, 10*time.Second, 20*365*24*time.Hour)},
		{"max-request-timeout", between(l.Config.MaxRequestTimeout, MinRequestTimeout, 24*time.Hour)},
		{"request-timeout", between(l.Config.RequestTimeout, MinRequestTimeout, max(l.Config.MaxRequestTimeout, MinRequestTimeout))},
		{"awake-time", between(max(l.Config.AwakeTime, 0), 0, 365*24*time.Hour)},
		{"lifetime-grace", between(l.Config.LifetimeGrace, 0, 365*24*time.Hour)},
		{"max-pending-operations", atLeast(l.Config.MaxPendingOperations, 1)},
		{"max-queued-operations", atLeast(l.Config.MaxQueuedOperations, 1)},
		{"repair-every", between(l.Config.RepairEvery, time.Second, 30*24*time.Hour)},
		{"firmware-probation", between(l.Config.FirmwareProbation, 0, 12*time.Hour)},
		{"changes-keep-read", between(l.Config.Changes.KeepRead, time.Minute, max(l.Config.Changes.KeepUnread, time.Minute))},
		{"changes-keep-unread", between(l.Config.Changes.KeepUnread, time.Minute, 365*24*time.Hour)},
		{"changes-size", l.Config.Changes.checkSize()},
		{"mail-server", l.Config.Mail.check()},
		{"mail-period", between(l.Config.Mail.Period, 100*time.Millisecond, 24*time.Hour)},
		{"max-awake", atLeast(l.Config.MaxAwake, 100)},
		{"shards", l.Config.checkShards()},
		{"cache", l.Config.checkCache()},
		{"cluster", l.Config.checkCluster()},
		{"reset-admin", l.Config.checkReset()},
		{"join", l.Config.checkJoin()},
		{"full-space", l.Config.checkSpace()},
		{"transfer-rate", l.Config.checkTransferRate()},
	} {
		if check.says != "" {
			faults = append(faults, fmt.Errorf("%s (%s): %s", check.name, l.origins[check.name].of(find(check.name)), check.says))
		}
	}
	return errors.Join(append(faults, l.checkProfiles())...)
}

func (c *Config) checkData() string {
	if c.Data == "" {
		return "a data directory must be specified"
	}
	return ""
}

// checkListener takes "" for none.
func checkListener(address string) string {
	if address == "" {
		return ""
	}
	_, says := checkAddress(address)
	return says
}

func (c *Config) checkHTTPCert() string {
	if c.HTTPCert != "" && c.HTTPInsecure {
		return "a certificate cannot be combined with http-insecure, which turns TLS off: remove one of the two settings"
	}
	return ""
}

// HTTPS says that the HTTP listener speaks TLS.
func (c *Config) HTTPS() bool {
	return c.HTTPCert != "" || c.HTTP != "" && !c.HTTPInsecure && !c.HTTPLocal()
}

// HTTPLocal says that the HTTP listener is reached from this machine alone.
func (c *Config) HTTPLocal() bool {
	host, _, _ := net.SplitHostPort(c.HTTP)
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.Unmap().IsLoopback()
}

func (c *Config) checkAdminPassword() string {
	if c.AdminPassword == "" {
		return ""
	}
	if err := access.CheckPassword("admin", access.Secret(c.AdminPassword)); err != nil {
		return err.Error()
	}
	return ""
}

// checkIssuer wants what tokens and the provider's own description have as issuer.
func (c *Config) checkIssuer() string {
	if c.OIDCIssuer == "" {
		return ""
	}
	if u, err := url.Parse(c.OIDCIssuer); err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		return fmt.Sprintf("%q is not a valid URL: use an http or https URL such as https://login.example.com/realm", platform.MaskURL(c.OIDCIssuer))
	}
	return ""
}

// checkListeners reads addresses, which must not be among the others either.
func checkListeners(list, others []string) string {
	for i, s := range list {
		host, says := checkAddress(s)
		if says != "" {
			return says
		}
		if _, err := netip.ParseAddr(host); err != nil && host != "" && host != "localhost" {
			return fmt.Sprintf("%s: a listen address must use an IP address of this machine, not a host name", s)
		}
		if slices.Contains(list[:i], s) {
			return fmt.Sprintf("%s is listed twice", s)
		}
		if slices.Contains(others, s) && !strings.HasSuffix(s, ":0") {
			return fmt.Sprintf("%s is already used by another listener", s)
		}
	}
	if len(list) > maxListeners {
		return fmt.Sprintf("%d listen addresses are specified, but at most %d are allowed", len(list), maxListeners)
	}
	return ""
}

// maxListeners is what a return path can tell apart, of each kind.
const maxListeners = wire.MaxListeners

// checkPublicHost wants what can stand in a URI before a port.
func (c *Config) checkPublicHost() string {
	_, err := netip.ParseAddr(c.PublicHost)
	if c.PublicHost == "" || err == nil {
		return ""
	}
	if u, err := url.Parse("coap://" + c.PublicHost); err != nil || u.Host != c.PublicHost || u.Port() != "" || strings.Contains(c.PublicHost, ":") {
		return fmt.Sprintf("%s is not valid: it must be a host name or an IP address, without a port", c.PublicHost)
	}
	return ""
}

func (c *Config) checkSealKey() string {
	if c.SealKey != "" && c.SealKeyFile != "" {
		return "seal-key cannot be combined with seal-key-file: remove one of the two settings"
	}
	return ""
}

// checkAddress takes host:port apart.
func checkAddress(s string) (host, says string) {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return "", fmt.Sprintf("%q is not a valid address: use host:port, such as 127.0.0.1:8080, [::1]:5783 or :5783", s)
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return "", fmt.Sprintf("%s: the port must be a number from 0 to 65535", s)
	}
	return host, ""
}

func between(d, low, high time.Duration) string {
	if d >= low && d <= high {
		return ""
	}
	return fmt.Sprintf("%s is out of range: it must be between %s and %s", human.CompactDuration(d), human.CompactDuration(low), human.CompactDuration(high))
}

func atLeast(n, low int) string {
	if n >= low {
		return ""
	}
	return fmt.Sprintf("%d is too small: it must be at least %d", n, low)
}

func (c *Config) checkShards() string {
	if c.Shards >= 1 && c.Shards <= ids.MaxShards {
		return ""
	}
	return fmt.Sprintf("%d is out of range: it must be between 1 and %d", c.Shards, ids.MaxShards)
}

func (c *Config) checkCache() string {
	if c.Cache == 0 || c.Cache >= minCache {
		return ""
	}
	return fmt.Sprintf("%s is too small: it must be at least %s", c.Cache, Size(minCache))
}

// minTransferRate rejects a rate whose unit was forgotten, with which no transfer would ever end.
const minTransferRate Size = 64 << 10

func (c *Config) checkTransferRate() string {
	if c.TransferRate >= minTransferRate {
		return ""
	}
	return fmt.Sprintf("%s is too small: it must be at least %s, which is a size per second", c.TransferRate, minTransferRate)
}

func (c *Config) checkSpace() string {
	if c.FullSpace <= c.LowSpace {
		return ""
	}
	return fmt.Sprintf("%s must not be larger than low-space (%s), "+
		"because the node would reject new data before it warns about low disk space", c.FullSpace, c.LowSpace)
}

// checkCluster wants all that other nodes ask for.
func (c *Config) checkCluster() string {
	if c.Cluster == "" {
		return "" // join and advertise may stand in a file that several nodes share
	}
	host, says := checkAddress(c.Cluster)
	if says != "" {
		return says
	}
	addr, err := netip.ParseAddr(host)
	if err != nil {
		return fmt.Sprintf("%s: the cluster address must use an IP address of this machine, not a host name", c.Cluster)
	}
	given := 0
	for _, file := range []string{c.ClusterCert, c.ClusterKey, c.ClusterCA} {
		if file != "" {
			given++
		}
	}
	switch {
	case given != 0 && given != 3:
		return "cluster-cert, cluster-key and cluster-ca must be set together"
	case addr.IsUnspecified() && c.Advertise == "":
		return fmt.Sprintf("%s listens on all interfaces, "+
			"so the setting advertise must specify the address at which other nodes reach this node", c.Cluster)
	case !addr.IsLoopback() && (given == 0 || c.ClusterKeyFile == ""):
		return fmt.Sprintf("%s is reachable from other machines, so cluster-key-file, cluster-cert, cluster-key and cluster-ca must be set "+
			"(dormouse certs creates these files)", c.Cluster)
	}
	if _, port, _ := net.SplitHostPort(c.Cluster); port == "65534" || port == "65535" {
		return fmt.Sprintf("%s: the port must be at most 65533, because the node also uses the next two ports", c.Cluster)
	}
	if c.Advertise != "" {
		if _, err := netip.ParseAddrPort(c.Advertise); err != nil {
			return fmt.Sprintf("the advertise address %q is not valid: it must be an IP address and a port, such as 10.0.0.1:7946", c.Advertise)
		}
	}
	return ""
}

// checkReset keeps nodes from giving one password after the other, each as it comes to
// lead.
func (c *Config) checkReset() string {
	if c.ResetAdmin && c.Cluster != "" && c.AdminPassword == "" {
		return "to reset the password in a cluster, admin-password must be set to the same value on all nodes"
	}
	if c.ResetAdmin && login.IsCommonPassword(c.AdminPassword.Reveal()) {
		return "the password in admin-password is very common; choose another one"
	}
	return ""
}

func (c *Config) checkJoin() string {
	for _, s := range c.Join {
		if _, says := checkAddress(s); says != "" {
			return says
		}
	}
	return ""
}

// checkProfiles reads the object lists, which the node will answer with.
func (l *Loaded) checkProfiles() error {
	var faults []error
	for id, links := range l.Config.Profiles {
		list, err := link.ParseObjects([]byte(links))
		if err == nil && len(list.Objects) == 0 {
			err = errors.New("the profile must list at least one object")
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s (%s): %q: %w", profilesKey, "file", id, err))
		}
	}
	return errors.Join(faults...)
}
