package doctor

import (
	"fmt"
	"time"
)

// DTLS holds the facts about the certificates used in DTLS connections with devices.
type DTLS struct {
	Endings []Ending
	InUse   bool // the servers have certificates
	Unread  bool // some certificates could not be checked
}

// Ending describes a certificate that expires soon or has expired, with the same texts as its expiry
// alarm.
type Ending struct {
	Tenant         string // "" for a server's certificate
	OfDevices      bool
	End            time.Time
	Sentence, Cure string
}

// UnnamedHost describes a mismatch in which a node's public host name appears in none of the certificates of
// a DTLS server.
type UnnamedHost struct {
	Server string `json:"server"`
	Host   string `json:"host"`
}

// checkDTLS adds findings about DTLS certificates and their keys to the certificates topic. An expired
// certificate of a single tenant is only a warning, because it is not a fault of the cluster.
func (e *exam) checkDTLS() {
	for _, c := range e.DTLS.Endings {
		switch sentence := "Tenant " + c.Tenant + ": " + c.Sentence; {
		case c.OfDevices:
			e.add(warning, "device_certificates_expiring", sentence, c.Cure)
		case c.Tenant != "":
			e.add(warning, "trusted_ca_expiring", sentence, c.Cure)
		case e.Now.After(c.End):
			e.add(fault, "server_certificate_expired", c.Sentence, c.Cure)
		default:
			e.add(warning, "server_certificate_expiring", c.Sentence, c.Cure)
		}
	}
	if e.DTLS.Unread {
		e.add(unchecked, "certificates_not_read", "The certificates of some tenants or devices were not checked.", "Run doctor again when all shards have a leader.")
	}
	for _, n := range e.reported {
		for _, name := range n.Report.LockedKeys {
			e.add(warning, "server_key_locked", fmt.Sprintf("{Nodes} cannot decrypt the private key of the server certificate %q, so handshakes with that certificate fail there.", name),
				"Provide {nodes} with the seal key that encrypted the private key, or replace the certificate.", n.Name)
		}
		if tenants := n.Report.LockedCAs; len(tenants) > 0 {
			e.add(warning, "ca_key_locked", "{Nodes} cannot decrypt the private key of the tenant CA of "+list(tenants)+", so EST enrolments fail there.",
				"Provide {nodes} with the seal key that encrypted the private key, or remove that CA.", n.Name)
		}
		if devices := n.Report.WeakKeys; len(devices) > 0 {
			e.add(warning, "device_keys_weak", "Devices have connected to {nodes} over TLS with RSA keys of fewer than 2048 bits: "+list(devices)+".",
				"Give these devices certificates with P-256 keys or longer RSA keys, and revoke their old certificates.", n.Name)
		}
		for _, u := range n.Report.UnnamedHosts {
			flag := ""
			if u.Server == "bootstrap" {
				flag = " --bootstrap"
			}
			e.add(warning, "public_host_not_named", fmt.Sprintf("No certificate of the %s server includes the name %s, which is the --public-host of {nodes}. "+
				"Devices that verify the host name will reject the server.", u.Server, u.Host),
				"Add a certificate for that name, and make it the default if devices do not send SNI. "+
					"To add it, run: dormouse server-certificates add NAME --hosts "+u.Host+flag, n.Name)
		}
	}
}
