package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"dormouse/bench/device/secure"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/lwm2m"
)

const (
	defaultInFlight = 256
	defaultImage    = 64 << 10
	defaultPatience = 10 * time.Minute // how much longer than planned a phase may take
)

var (
	period       = duration(time.Millisecond, maxDuration)
	timesPattern = regexp.MustCompile(`^([\d.]+)\s*[x×*]\s*(\S.*)$`) // 2x pace
	atPattern    = regexp.MustCompile(`^(.+?)\s+at\s+(\S+)$`)        // 45s at pace
	versions     = map[string]lwm2m.Version{"1.0": lwm2m.V1_0, "1.1": lwm2m.V1_1, "1.2": lwm2m.V1_2}
)

// Parse reads and checks a scenario. An error names the line and the key.
func Parse(text []byte) (*Scenario, error) { return ParseResized(text, 0) }

// ParseResized is Parse as if the first group had so many devices; 0 leaves it as it is.
func ParseResized(text []byte, devices int) (*Scenario, error) {
	if len(text) > MaxFileSize {
		return nil, fmt.Errorf("the file is larger than %s", Bytes.Format(MaxFileSize))
	}
	root, err := document(text)
	if err != nil {
		return nil, err
	}
	s := &Scenario{}
	_, err = mapping(root, []field{
		value("name", &s.Name, anyText),
		value("description", &s.Description, anyText),
		value("map-temperature", &s.MapTemperature, boolean),
		list("groups", func(n *yaml.Node) error { return s.readGroup(n, devices) }),
		list("phases", s.readPhase),
	})
	if err == nil && (len(s.Groups) == 0 || len(s.Phases) == 0) {
		err = errors.New("a scenario must have at least one group and one phase")
	}
	if err != nil {
		return nil, at(root, "scenario", err)
	}
	return s, nil
}

func (s *Scenario) readGroup(n *yaml.Node, firstSize int) error {
	g := &Group{Security: Plain, Suite: dtlsrec.CCM8, Version: lwm2m.V1_1, Lifetime: 24 * time.Hour}
	given, err := mapping(n, append([]field{
		value("name", &g.Name, identifier),
		value("devices", &g.Devices, s.groupSize),
		value("tenant", &g.Tenant, identifier),
		value("security", &g.Security, oneOf(Plain, DTLS, DTLSCID, X509, X509CID)),
		value("transport", &g.TCP, choice(map[string]bool{"udp": false, "tcp": true})),
		value("resume", &g.Resume, boolean),
		value("suite", &g.Suite, choice(secure.SuiteNames)),
		value("version", &g.Version, choice(versions)),
		value("lifetime", &g.Lifetime, duration(time.Second, 365*24*time.Hour)),
		value("awake", &g.Awake, period),
		value("nat-timeout", &g.NATTimeout, period),
		value("loss", &g.Loss, Share.between(0, 0.9)),
		value("notifications", &g.NonConfirm, choice(map[string]bool{"con": false, "non": true})),
	}, g.Traits.fields()...))
	if len(s.Groups) == 0 && firstSize > 0 {
		g.Devices = firstSize
	}
	switch _, unknown := s.group(g.Name); {
	case err != nil:
		return err
	case !given["name"] || !given["devices"]:
		return errors.New("a group must have the keys \"name\" and \"devices\"")
	case unknown == nil:
		return fmt.Errorf("two groups have the name %q", g.Name)
	case s.Devices()+g.Devices > MaxFleet:
		return fmt.Errorf("the groups must not have more than %d devices in total", MaxFleet)
	case given["suite"] && g.Security == Plain:
		return errors.New("the key \"suite\" requires the key \"security\" to be dtls, dtls-cid, x509 or x509-cid")
	case g.Suite == dtlsrec.CBCSHA256 && g.Security.UsesCID():
		return errors.New("\"suite: cbc\" does not work with a Connection ID, so the key \"security\" must be dtls or x509")
	case given["tenant"] && g.Security.UsesCertificates():
		return errors.New("the key \"tenant\" requires the key \"security\" to be none, dtls or dtls-cid")
	case g.Meter && (g.NonConfirm || s.MapTemperature):
		return errors.New("the key \"meter\" cannot be combined with \"notifications: non\" or with the key \"map-temperature\"")
	case g.Meter && slices.ContainsFunc(s.Groups, func(other *Group) bool { return other.Meter }):
		return errors.New("only one group may set the key \"meter\"")
	case g.EndDevices > 0 && g.Version == lwm2m.V1_0:
		return errors.New("the key \"end-devices\" requires LwM2M version 1.1 or 1.2")
	case g.Lifetime%time.Second != 0:
		return errors.New("lifetime must be a whole number of seconds")
	}
	s.Groups = append(s.Groups, g)
	g.NonConfirm = g.NonConfirm || g.TCP // TCP has no acknowledgements of CoAP
	if err := g.checkTransport(given); err != nil {
		return err
	}
	return g.Traits.checkKeys(given)
}

// groupSize reads a number of devices, or a share of the first group's.
func (s *Scenario) groupSize(text string) (int, error) {
	if share, err := Share.between(1e-9, 1)(text); err == nil && len(s.Groups) > 0 {
		return max(1, int(math.Round(share*float64(s.Groups[0].Devices)))), nil
	}
	return whole(Count, 1, MaxFleet)(text)
}

func (s *Scenario) group(name string) (*Group, error) {
	if i := slices.IndexFunc(s.Groups, func(g *Group) bool { return g.Name == name }); i >= 0 {
		return s.Groups[i], nil
	}
	return nil, fmt.Errorf("unknown group %q", name)
}

func (s *Scenario) hasPhase(name string) bool {
	return slices.ContainsFunc(s.Phases, func(p *Phase) bool { return p.Name == name })
}

func (s *Scenario) readPhase(n *yaml.Node) error {
	p := &Phase{}
	_, err := mapping(n, []field{
		value("name", &p.Name, identifier),
		value("duration", &p.Duration, period),
		value("timeout", &p.Timeout, period),
		value("kill-server", &p.KillServer, boolean),
		value("kill-after", &p.KillAfter, period),
		value("stay-down", &p.StayDown, boolean),
		value("until-pending", &p.UntilPending, whole(Count, 1, MaxFleet)),
		{"campaign", func(n *yaml.Node) error { return s.readCampaign(p, n) }},
		list("load", func(n *yaml.Node) error { return s.readLoad(p, n) }),
		list("expect", func(n *yaml.Node) error {
			t, err := s.parseThreshold(p, n.Value)
			p.Thresholds = append(p.Thresholds, t)
			return err
		}),
	})
	switch planned := p.plannedSeconds(); {
	case err != nil:
		return err
	case p.Name == "":
		return errors.New("a phase must have a name")
	case s.hasPhase(p.Name):
		return fmt.Errorf("two phases have the name %q", p.Name)
	case p.Duration == 0 && p.UntilPending == 0 && p.Campaign == nil && !slices.ContainsFunc(p.Loads, func(l *Load) bool { return l.Once || l.For > 0 }):
		return fmt.Errorf("phase %q would never end: specify a duration, or a load that runs once", p.Name)
	case planned > cmp.Or(p.Timeout, maxDuration).Seconds():
		return fmt.Errorf("phase %q would take %s, which exceeds its time limit of %v", p.Name, Seconds.Format(planned), cmp.Or(p.Timeout, maxDuration))
	case p.Timeout == 0:
		p.Timeout = time.Duration(planned)*time.Second + defaultPatience
	}
	if err := s.checkKill(p); err != nil {
		return err
	}
	s.Phases = append(s.Phases, p)
	return nil
}

// checkKill refuses a kill that could not happen as the phase describes it.
func (s *Scenario) checkKill(p *Phase) error {
	switch {
	case !p.KillServer && (p.KillAfter > 0 || p.StayDown):
		return errors.New("the keys kill-after and stay-down require \"kill-server: true\"")
	case p.KillAfter > 0 && p.KillAfter.Seconds() >= p.plannedSeconds():
		return fmt.Errorf("kill-after must be shorter than the planned duration of phase %q, which is %s", p.Name, Seconds.Format(p.plannedSeconds()))
	case p.KillServer && s.LeavesNodeDown():
		return errors.New("the key kill-server cannot be used after a phase with the key stay-down")
	}
	return nil
}

// LeavesNodeDown reports whether a phase kills the first node without starting it again.
func (s *Scenario) LeavesNodeDown() bool {
	return slices.ContainsFunc(s.Phases, func(p *Phase) bool { return p.StayDown })
}

// plannedSeconds is how long the phase takes if the server answers at once.
func (p *Phase) plannedSeconds() float64 {
	planned := p.Duration.Seconds()
	for _, l := range p.Loads {
		if l.For > 0 {
			planned = max(planned, (l.After + l.For).Seconds())
		}
		if l.Once && l.Rate > 0 && l.RateOf == "" && l.Count == 0 {
			planned = max(planned, l.After.Seconds()+float64(l.actors()-1)/l.Rate)
		}
	}
	return planned
}

func (s *Scenario) readLoad(p *Phase, n *yaml.Node) error {
	l := &Load{ImageSize: defaultImage}
	var round time.Duration // in which each device acts once
	given, err := mapping(n, []field{
		value("group", &l.Group, s.group),
		value("do", &l.Action, oneOf(actions...)),
		value("rate", &l.Rate, s.orRelative(PerSecond.between(0, maxRate), timesPattern, Count, &l.RateOf)),
		value("ramp-to", &l.EndRate, PerSecond.between(0, maxRate)),
		value("every", &round, period),
		value("within", &round, period),
		value("in-flight", &l.InFlight, whole(Count, 1, MaxFleet)),
		value("once", &l.Once, boolean),
		value("arrivals", &l.Random, choice(map[string]bool{"even": false, "random": true})),
		value("burst", &l.Burst, period),
		value("spread", &l.Spread, period),
		value("after", &l.After, period),
		value("for", &l.For, period),
		value("count", &l.Count, s.orRelative(Count.between(1, MaxFleet), atPattern, Seconds, &l.CountOf)),
		value("alarm", &l.Alarm, boolean),
		value("size", &l.ImageSize, whole(Bytes, 64, maxImage)),
	})
	if err != nil {
		return err
	}
	if !given["group"] || !given["do"] {
		return errors.New("each load must have the keys \"group\" and \"do\"")
	}
	l.setPace(given, round)
	p.Loads = append(p.Loads, l)
	if err := l.checkKeys(given); err != nil {
		return err
	}
	if err := l.checkRamp(p, given); err != nil {
		return err
	}
	if err := s.checkAction(l); err != nil {
		return err
	}
	return l.checkTransport()
}

// orRelative reads an absolute value, or a factor and the earlier phase whose rate it multiplies.
func (s *Scenario) orRelative(absolute func(string) (float64, error), pattern *regexp.Regexp, factor Unit, phase *string) func(string) (float64, error) {
	return func(text string) (float64, error) {
		parts := pattern.FindStringSubmatch(text)
		if parts == nil {
			return absolute(text)
		}
		*phase = parts[2]
		if !s.hasPhase(*phase) {
			return 0, fmt.Errorf("there is no earlier phase %q", *phase)
		}
		return factor.between(0.001, 1000)(parts[1])
	}
}

// setPace fills in what the file leaves to the defaults.
func (l *Load) setPace(given map[string]bool, round time.Duration) {
	switch {
	case round > 0:
		l.Rate = float64(l.actors()) / round.Seconds()
	case l.Action.ByServer():
		l.InFlight = l.Group.Devices
	case !given["rate"]:
		l.InFlight = min(cmp.Or(l.InFlight, defaultInFlight), l.Group.Devices)
	}
	if !given["ramp-to"] {
		l.EndRate = l.Rate
	}
	if !given["once"] && !given["every"] && !given["ramp-to"] {
		l.Once = given["within"] || given["count"] || l.Action == Register || l.Action == Deregister || l.Action.ByServer() ||
			l.Action == Connect || l.Action == Stall
	}
}

// checkKeys refuses keys that contradict each other or would have no effect.
func (l *Load) checkKeys(given map[string]bool) error {
	paces := slices.DeleteFunc([]string{"rate", "every", "within", "in-flight"}, func(key string) bool { return !given[key] })
	switch {
	case len(paces) > 1:
		return fmt.Errorf("%s and %s cannot be combined, because both control the rate of the load: remove one of them", paces[0], paces[1])
	case l.Action.ByServer() && (len(paces) > 0 || !l.Once):
		return fmt.Errorf("the server starts the action %s, so the load must run once and cannot have the keys \"rate\", \"every\", "+
			"\"within\" or \"in-flight\"", l.Action)
	case l.InFlight > 0 && (given["ramp-to"] || given["arrivals"] || given["burst"]):
		return errors.New("the keys \"ramp-to\", \"arrivals\" and \"burst\" require one of the keys \"rate\", \"every\" or \"within\"")
	case l.Spread > l.Burst:
		return errors.New("the key \"spread\" requires the key \"burst\", and its duration must not be longer than that of \"burst\"")
	case given["count"] && (!l.Once || given["within"] || l.Action.ByServer()):
		return errors.New("the key \"count\" is allowed only in a load that runs once, is started by the devices, " +
			"and does not have the key \"within\"")
	case given["for"] && l.Once:
		return errors.New(`the key "for" cannot be used in a load that runs once`)
	case given["size"] && l.Action != Firmware && l.Action != Stall:
		return errors.New("the key \"size\" can be used only with \"do: firmware\" or \"do: stall\"")
	}
	return nil
}

func (l *Load) checkRamp(p *Phase, given map[string]bool) error {
	switch {
	case given["ramp-to"] && (p.Duration == 0 || l.Once || given["within"]):
		return errors.New("the key \"ramp-to\" requires a phase with a duration, and cannot be combined with the keys \"once\" or \"within\"")
	case given["ramp-to"] && (l.RateOf != "" || l.After > 0):
		return errors.New("the key \"ramp-to\" cannot be combined with the key \"after\", or with a rate that refers to another phase")
	case l.InFlight == 0 && l.Rate == 0 && l.EndRate == 0:
		return errors.New("a rate of 0 is allowed only together with ramp-to")
	}
	return nil
}

// checkAction refuses what the group cannot do at this point of the scenario.
func (s *Scenario) checkAction(l *Load) error {
	registered := slices.ContainsFunc(s.Phases, func(p *Phase) bool {
		return slices.ContainsFunc(p.Loads, func(earlier *Load) bool { return earlier.Group == l.Group && earlier.Action == Register })
	})
	switch {
	case l.Action != Register && !registered:
		return fmt.Errorf("group %q must register in an earlier phase", l.Group.Name)
	case l.Group.Meter && (l.Action == Send || l.Action == Notify && (!l.Once || l.Count > 0)):
		return errors.New("a group of meters must upload its readings with \"do: notify\" and \"once: true\", and without the key \"count\"")
	case l.Alarm && (l.Action != Send || !s.MapTemperature):
		return errors.New("the key \"alarm\" can be used only with \"do: send\", and only if the scenario sets the key \"map-temperature\"")
	case l.Alarm && l.Group.EndDevices > 0:
		return errors.New("the key \"alarm\" cannot be used with a group that has the key \"end-devices\"")
	case l.Action == Send && l.Group.Version == lwm2m.V1_0:
		return fmt.Errorf("group %q uses LwM2M 1.0, which does not support the Send operation", l.Group.Name)
	}
	return nil
}
