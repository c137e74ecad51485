package config

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/internal/util/localpath"
)

// The functions in this file parse and format the values of settings.

func parseSwitch(to *bool, s string) error {
	switch s {
	case on, "true":
		*to = true
	case off, "false":
		*to = false
	default:
		return fmt.Errorf("%q is not valid: it must be on or off", s)
	}
	return nil
}

func showSwitch(set bool) string {
	if set {
		return on
	}
	return off
}

// These are the values of the egress setting, which selects the node that sends responses to a device.
const (
	viaIngress = "via-ingress"
	direct     = "direct"
)

func setEgress(c *Config, s string) error {
	if s != viaIngress && s != direct {
		return fmt.Errorf("%q is not valid: it must be %s or %s", s, viaIngress, direct)
	}
	c.DirectEgress = s == direct
	return nil
}

func showEgress(c *Config) string {
	if c.DirectEgress {
		return direct
	}
	return viaIngress
}

func parseBool(to *bool, s string) error {
	switch s {
	case "true", "false":
		*to = s == "true"
		return nil
	}
	return fmt.Errorf("%q is not valid: it must be true or false", s)
}

// parseDuration parses a non-negative duration such as 3m or 1h30m into *to. The value 0 needs no unit.
func parseDuration(to *time.Duration, s string) error {
	d, err := human.ParseDuration(s)
	if err != nil {
		return err
	}
	*to = d
	return nil
}

func parseNumber(to *int, s string) error {
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 || n > math.MaxInt32 {
		return fmt.Errorf("%q is not valid: it must be a whole number from 0 to %d", s, math.MaxInt32)
	}
	*to = n
	return nil
}

func setAwakeTime(c *Config, s string) error {
	if s == auto {
		c.AwakeTime = AwakeByBinding
		return nil
	}
	return parseDuration(&c.AwakeTime, s)
}

func showAwakeTime(c *Config) string {
	if c.AwakeTime < 0 {
		return auto
	}
	return human.CompactDuration(c.AwakeTime)
}

func setRepairAfter(c *Config, s string) error {
	if s == off {
		c.RepairAfter = 0
		return nil
	}
	d, err := human.ParseDuration(s)
	if err != nil {
		return fmt.Errorf("%w; the setting also accepts off", err)
	}
	if d < 10*time.Second {
		return fmt.Errorf("%q is not valid: use a duration of at least 10s, such as 30m, or off", s)
	}
	c.RepairAfter = d
	return nil
}

func showRepairAfter(c *Config) string {
	if c.RepairAfter == 0 {
		return off
	}
	return human.CompactDuration(c.RepairAfter)
}

func setFinalizeAfter(c *Config, s string) error {
	if s == never {
		c.FinalizeAfter = 0
		return nil
	}
	return parseDuration(&c.FinalizeAfter, s)
}

func showFinalizeAfter(c *Config) string {
	if c.FinalizeAfter == 0 {
		return never
	}
	return human.CompactDuration(c.FinalizeAfter)
}

func setCache(c *Config, s string) (err error) {
	if s == auto {
		c.Cache = 0
		return nil
	}
	c.Cache, err = ParseSize(s)
	if err == nil && c.Cache == 0 {
		return errors.New("the cache size must be auto or a size greater than 0")
	}
	return err
}

func showCache(c *Config) string {
	if c.Cache == 0 {
		return auto
	}
	return c.Cache.String()
}

func setLevel(c *Config, s string) error {
	switch strings.ToLower(s) {
	case "debug":
		c.LogLevel = slog.LevelDebug
	case "info":
		c.LogLevel = slog.LevelInfo
	case "warn", "warning":
		c.LogLevel = slog.LevelWarn
	case "error":
		c.LogLevel = slog.LevelError
	default:
		return fmt.Errorf("%q is not a valid log level: it must be debug, info, warn or error", s)
	}
	return nil
}

// apply stores a value of the setting in c, following the rules that all settings share. A path must be local. The
// values false and true stand for off and on, because tools such as Helm convert these words to Booleans.
func (s *setting) apply(c *Config, text string) error {
	switch {
	case s.form == "FILE" || s.form == "DIR":
		if err := localpath.Check(text); err != nil {
			return err
		}
	case text == "false" && s.acceptsOff():
		text = off
	case text == "true" && s.hasChoice(on):
		text = on
	}
	return s.set(c, text)
}

// hasChoice reports whether the setting takes one of several fixed words, of which word is one.
func (s *setting) hasChoice(word string) bool {
	return slices.Contains(strings.Split(s.form, "|"), word)
}

// acceptsOff reports whether the word off turns the setting off, rather than being an ordinary text.
func (s *setting) acceptsOff() bool {
	return s.form == "ADDR" || s.hasChoice(off) || s.show(new(Default())) == off
}
