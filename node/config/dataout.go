package config

import (
	"errors"
	"net/url"
	"strings"
	"time"
)

// ChangeLog configures the retention of the change log. All nodes should use the same values, because
// each node applies its own values to the shards that it leads.
type ChangeLog struct {
	// KeepRead is how long a change is kept if all readers have received it. KeepUnread is how long all
	// other changes are kept.
	KeepRead, KeepUnread time.Duration
	// Size is the maximum total size of the logs of all shards. Each additional replica needs the same
	// amount of disk space.
	Size Size
}

var defaultChanges = ChangeLog{KeepRead: time.Hour, KeepUnread: 365 * 24 * time.Hour, Size: 10 << 30}

func (c *ChangeLog) checkSize() string {
	if c.Size < 1<<20 {
		return c.Size.String() + " is too small: the size must be at least 1MiB"
	}
	return ""
}

func setPublicURL(c *Config, text string) error {
	u, err := url.Parse(text)
	if text != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || strings.ContainsAny(text, "?#")) {
		return errors.New("the value must be an http or https URL without credentials, a query or a fragment, " +
			"such as https://iot.example.com")
	}
	c.PublicURL = strings.TrimRight(u.String(), "/")
	return nil
}
