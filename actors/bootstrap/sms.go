package bootstrap

import (
	"cmp"
	"slices"

	"dormouse/codec/lwm2m"
)

// This file has the resources without which a device ignores the SMS that wakes it (OMA Core E.1 and E.2).

// smsNoSec is the SMS Security Mode (/0/x/6) for a trigger that is not secured.
const smsNoSec = 3

// accountNodes returns the server's instance of /0.
func (s *Server) accountNodes(at lwm2m.Path, version lwm2m.Version) []lwm2m.Node {
	nodes := securityInstance(at, s.URI, false, &s.Security, s.ShortID, version)
	if s.SMSNumber == "" {
		return nodes
	}
	nodes = append(nodes,
		lwm2m.Node{Path: at.Child(6), Value: lwm2m.Integer(smsNoSec)},
		lwm2m.Node{Path: at.Child(9), Value: lwm2m.String(s.SMSNumber)})
	slices.SortFunc(nodes, func(a, b lwm2m.Node) int { return cmp.Compare(a.Path.Resource(), b.Path.Resource()) })
	return nodes
}

// hasTrigger reports whether the server's instance of /1 is to allow a trigger by SMS.
func (s Server) hasTrigger() bool { return (s.SMSNumber != "" || s.KeepsSMSNumber) && !s.omitsTrigger }

// bindingNodes returns the resources of /1 that say how the server reaches the device. LwM2M 1.0 allows a trigger by SMS
// through the binding, and later versions through the resource Trigger. A device of an unknown version gets neither.
func (s *Server) bindingNodes(at lwm2m.Path, version lwm2m.Version) []lwm2m.Node {
	letters := binding(s.Binding, version)
	if s.hasTrigger() && version == lwm2m.V1_0 && (letters == "U" || letters == "UQ") {
		letters += "S"
	}
	nodes := []lwm2m.Node{{Path: at.Child(7), Value: lwm2m.String(letters)}}
	if s.hasTrigger() && !version.Less(lwm2m.V1_1) {
		nodes = append(nodes, lwm2m.Node{Path: at.Child(21), Value: lwm2m.Boolean(true)})
	}
	return nodes
}

// dropSMS repeats a rejected Write without the resources for SMS, and leaves them out of all later steps. A client that is
// built without SMS may reject the whole instance, and would then be left without a server.
func (s *Session) dropSMS(rejected Refusal, fx *Effects) {
	s.r.Refused = append(s.r.Refused, rejected)
	s.notice(Refused, rejected.String(), fx)
	plain := *s.config
	plain.Servers = slices.Clone(plain.Servers)
	for i := range plain.Servers {
		plain.Servers[i].SMSNumber = ""
		plain.Servers[i].omitsTrigger = true
	}
	s.config = &plain
	s.plan = nil
	s.tried = nil // the other remedies for a rejected Write may work now
	s.keyless = false
}

// smsRemark returns a suffix for the message about a successful bootstrap, or "".
func (c *Config) smsRemark() string {
	if !slices.ContainsFunc(c.Servers, func(s Server) bool { return s.omitsTrigger }) {
		return ""
	}
	return "; the device rejected the resources for SMS, so it may ignore an SMS that is meant to wake it"
}

// smsAsCause returns a suffix for the message about a configuration that the device has found inconsistent, or "".
func (c *Config) smsAsCause() string {
	if !slices.ContainsFunc(c.Servers, Server.hasTrigger) {
		return ""
	}
	return "; if the device does not support triggers by SMS, remove its number for waking"
}
