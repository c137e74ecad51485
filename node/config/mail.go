package config

import (
	"cmp"
	"errors"
	"net"
	"net/mail"
	"slices"
	"strings"
	"time"

	alarmmail "dormouse/node/service/dataout/mail"
)

// Mail configures the SMTP server through which alarms and reports are sent by e-mail.
type Mail struct {
	Server string // host:port; mail is disabled unless Server, From and Domains are all set
	TLS    string // "starttls", "tls" or "off"
	// CAFile contains the CAs to trust instead of the system's CAs. User and PasswordFile are the login
	// credentials. All three are optional.
	CAFile, User, PasswordFile string
	From                       string
	// Domains lists the allowed recipient domains, such as example.com or *.example.com.
	Domains []string
	// Period is the minimum time between two mails of the same subscription.
	Period time.Duration
	// XOAUTH2 is true if PasswordFile contains an OAuth 2.0 access token rather than a password.
	XOAUTH2 bool
}

var defaultMail = Mail{TLS: alarmmail.StartTLS, Period: 5 * time.Minute}

const mailTopic = "Alarm email"

var mailSettings = under(mailTopic,
	setting{name: "mail-server", form: "ADDR", help: "host:port of the SMTP server through which alarms and reports are sent by " +
		"email; off disables email",
		set: setMailServer, show: func(c *Config) string { return orOff(c.Mail.Server) }},
	setting{name: "mail-tls", form: "starttls|tls|off", help: "how the connection to --mail-server is encrypted; " +
		"starttls is usually used on port 587, and tls on port 465",
		set: setMailTLS, show: func(c *Config) string { return c.Mail.TLS }},
	texts("mail-ca", "FILE", "PEM file with the CA certificate that is used to verify --mail-server; if not set, "+
		"the system's CAs are trusted", func(c *Config) *string { return &c.Mail.CAFile }),
	texts("mail-user", "NAME", "user name for logging in to --mail-server", func(c *Config) *string { return &c.Mail.User }),
	texts("mail-password-file", "FILE", "file that contains the password of --mail-user; the file is read again for each email", func(c *Config) *string { return &c.Mail.PasswordFile }),
	setting{name: "mail-auth", form: "password|xoauth2", help: "type of credential in --mail-password-file: a password, " +
		"or an OAuth access token (xoauth2) that another program keeps up to date",
		set: setMailAuth, show: showMailAuth},
	setting{name: "mail-from", form: "ADDRESS", help: "sender address of emails, such as dormouse@example.com",
		set: setMailFrom, show: func(c *Config) string { return c.Mail.From }},
	setting{name: "mail-domains", form: "DOMAINS", help: "domains to which tenants may send email; " +
		"repeat the flag or separate the domains with commas; " +
		"example.com allows only that domain, and *.example.com allows its subdomains",
		set: addMailDomains, reset: func(c *Config) { c.Mail.Domains = nil }, show: func(c *Config) string { return orOff(strings.Join(c.Mail.Domains, ",")) }},
	durations("mail-period", "minimum time between two emails from one subscription; "+
		"alarms that occur in between are combined into one summary email", func(c *Config) *time.Duration { return &c.Mail.Period }),
)

func setMailServer(c *Config, s string) error {
	c.Mail.Server = unlessOff(s)
	if c.Mail.Server == "" {
		return nil
	}
	host, port, err := net.SplitHostPort(s)
	if number, _ := net.LookupPort("tcp", port); err != nil || host == "" || number == 0 {
		return errors.New("the value must be a host and a port, such as smtp.example.com:587")
	}
	return nil
}

func setMailTLS(c *Config, s string) error {
	c.Mail.TLS = s
	if !slices.Contains([]string{alarmmail.StartTLS, alarmmail.ImplicitTLS, alarmmail.NoTLS}, s) {
		return errors.New("the value must be starttls, tls or off")
	}
	return nil
}

func setMailAuth(c *Config, s string) error {
	c.Mail.XOAUTH2 = s == "xoauth2"
	if s != showMailAuth(c) {
		return errors.New("the value must be password or xoauth2")
	}
	return nil
}

func showMailAuth(c *Config) string {
	if c.Mail.XOAUTH2 {
		return "xoauth2"
	}
	return "password"
}

func setMailFrom(c *Config, s string) error {
	c.Mail.From = s
	if _, err := mail.ParseAddress(s); err != nil && s != "" {
		return errors.New("the value must be an email address, such as dormouse@example.com or Dormouse <dormouse@example.com>")
	}
	return nil
}

func addMailDomains(c *Config, list string) error {
	if unlessOff(list) == "" {
		c.Mail.Domains = nil
		return nil
	}
	domains, err := alarmmail.ParseDomains(list)
	c.Mail.Domains = append(c.Mail.Domains, domains...)
	return err
}

// check returns a description of an inconsistency in the SMTP login and TLS settings. It returns "" if
// the settings are consistent or no server is configured.
func (m *Mail) check() string {
	switch {
	case m.Server == "":
		return ""
	case (m.User == "") != (m.PasswordFile == ""), m.XOAUTH2 && m.User == "":
		return "to log in to the mail server, both mail-user and mail-password-file must be set"
	case m.TLS == alarmmail.NoTLS && cmp.Or(m.User, m.CAFile) != "":
		return "mail-user and mail-ca require an encrypted connection: set mail-tls to starttls or tls"
	}
	return ""
}
