package scenario

import (
	"fmt"
	"strings"

	"dormouse/bench/device/secure"
)

// String says what the scenario will do, with the defaults filled in.
func (s *Scenario) String() string {
	var b strings.Builder
	if s.MapTemperature {
		b.WriteString("temperatures are stored as measurements\n")
	}
	for _, g := range s.Groups {
		fmt.Fprintf(&b, "group %s: %v\n", g.Name, g)
	}
	for _, p := range s.Phases {
		fmt.Fprintf(&b, "phase %s: at least %v, at most %v\n", p.Name, p.Duration, p.Timeout)
		if p.KillServer {
			fmt.Fprintf(&b, "  %s\n", p.describeKill())
		}
		if p.UntilPending > 0 {
			fmt.Fprintf(&b, "  until at most %d actions are pending\n", p.UntilPending)
		}
		if p.Campaign != nil {
			fmt.Fprintf(&b, "  campaign: %v\n", p.Campaign)
		}
		for _, l := range p.Loads {
			fmt.Fprintf(&b, "  %s.%s: %v\n", l.Group.Name, l.Action, l)
		}
		for _, t := range p.Thresholds {
			fmt.Fprintf(&b, "  expect %s\n", t.Text)
		}
	}
	return b.String()
}

func (p *Phase) describeKill() string {
	text := "kill the server and start it again"
	if p.StayDown {
		text = "kill the first node and leave it down"
	}
	if p.KillAfter > 0 {
		return fmt.Sprintf("after %v, %s", p.KillAfter, text)
	}
	return text
}

// clauses are the parts of a description.
type clauses []string

func (c *clauses) add(applies bool, format string, args ...any) {
	if applies {
		*c = append(*c, fmt.Sprintf(format, args...))
	}
}

func (c clauses) String() string { return strings.Join(c, ", ") }

// String describes the devices.
func (g *Group) String() string {
	c := clauses{fmt.Sprintf("%s devices, LwM2M %v, lifetime %v", digits(float64(g.Devices)), g.Version, g.Lifetime)}
	c.add(g.Tenant != "", "tenant %s", g.Tenant)
	c.add(g.Security.UsesPSK(), "%v", g.Suite)
	c.add(g.TCP && g.Security == Plain, "TCP")
	c.add(g.TCP && g.Security != Plain, "TLS")
	c.add(g.Security.UsesCertificates() && !g.TCP, "%v", secure.ECDSASuite(g.Suite))
	c.add(g.Security.UsesCID(), "Connection ID")
	c.add(g.Resume, "session resumption")
	c.add(g.Awake > 0, "awake for %v", g.Awake)
	c.add(g.NATTimeout > 0, "NAT timeout %v", g.NATTimeout)
	c.add(g.Loss > 0, "%s loss", Share.Format(g.Loss))
	c.add(g.NonConfirm && !g.TCP, "Non-confirmable notifications")
	g.Traits.describe(&c)
	return c.String()
}

// String describes the pace.
func (l *Load) String() string {
	var c clauses
	c.add(l.Once, "each device once")
	c.add(l.InFlight > 0 && !l.Action.ByServer(), "%d in flight", l.InFlight)
	c.add(l.Count > 0 && l.CountOf == "", "at most %s devices", Count.Format(l.Count))
	c.add(l.CountOf != "", "at most as many devices as are served in %s at the rate of phase %s", Seconds.Format(l.Count), l.CountOf)
	c.add(l.InFlight == 0 && l.RateOf == "", "%s", PerSecond.Format(l.Rate))
	c.add(l.RateOf != "", "%g times the rate of phase %s", l.Rate, l.RateOf)
	c.add(l.EndRate != l.Rate, "ramp to %s", PerSecond.Format(l.EndRate))
	c.add(l.Random, "random arrivals")
	c.add(l.Burst > 0, "a burst every %v", l.Burst)
	c.add(l.Spread > 0, "spread over %v", l.Spread)
	c.add(l.After > 0, "after %v", l.After)
	c.add(l.For > 0, "for %v", l.For)
	c.add(l.Alarm, "with an alarm")
	c.add(l.Action == Stall, "%s unread", Bytes.Format(float64(l.ImageSize)))
	c.add(l.Action == Firmware, "image of %s", Bytes.Format(float64(l.ImageSize)))
	return c.String()
}
