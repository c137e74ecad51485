package config

import (
	"errors"
	"net/url"
	"strings"
	"time"
)

// ChangeLog says how much the log of changes keeps. All nodes should have the same values: each
// applies its own to the shards that it leads.
type ChangeLog struct {
	// KeepRead is how long a change stays that all readers have had, KeepUnread how long any other.
	KeepRead, KeepUnread time.Duration
	// Size bounds the logs of all shards together. Each replica takes as much again.
	Size Size
}

var defaultChanges = ChangeLog{KeepRead: time.Hour, KeepUnread: 72 * time.Hour, Size: 10 << 30}

func (c *ChangeLog) checkSize() string {
	if c.Size < 1<<20 {
		return c.Size.String() + " is less than 1MiB"
	}
	return ""
}

func setPublicURL(c *Config, text string) error {
	u, err := url.Parse(text)
	if text != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || strings.ContainsAny(text, "?#")) {
		return errors.New("it must be like https://iot.example.com, without a login, a query or a fragment")
	}
	c.PublicURL = strings.TrimRight(u.String(), "/")
	return nil
}
