package app

import (
	"fmt"
	"strings"

	"dormouse/internal/domain/decoder"
	"dormouse/node/core/system"
	"dormouse/node/service/decoders"
)

// allowedTargets returns the networks to which a service may make outbound connections. It combines the
// node-wide setting --outbound-targets with the service's own setting, whose value is passed in the argument
// own. It returns nil if both are empty.
func (a *App) allowedTargets(own string) (decoder.Targets, error) {
	text := strings.Trim(a.config.OutboundTargets+","+own, ",")
	if text == "" {
		return nil, nil
	}
	return decoder.ParseTargets(text)
}

// newDecoders creates the decoder service, and connects it to the device types whose mappings refer to
// decoders.
func (a *App) newDecoders(group *system.Group) (err error) {
	targets, err := a.allowedTargets(a.config.DecoderTargets)
	if err != nil {
		return fmt.Errorf("the setting \"decoder-targets\" or \"outbound-targets\" is not valid: %w", err)
	}
	a.decoders = decoders.New(decoders.Options{
		Env: a.env, Door: a.door, Group: group, Logger: a.logger,
		Guard: decoders.Guard{Targets: targets}, Uses: a.protocols.Decoded, Tenants: a.allTenants, ResolveGroups: a.protocols.ResolveGroups,
	})
	a.protocols.Decode(a.decoders.Names)
	a.protocols.ListTenantsWith(a.allTenants)
	return nil
}

func (a *App) measureDecoders() {
	for kind, read := range map[string]func(decoders.Stats) uint64{
		"answered": func(s decoders.Stats) uint64 { return s.Answered },
		"refused":  func(s decoders.Stats) uint64 { return s.Refused },
		"failed":   func(s decoders.Stats) uint64 { return s.Failed },
	} {
		a.metrics.CounterOf("decoder_calls_total", "Values that were sent to decoders.", "kind", kind, func() float64 { return float64(read(a.decoders.Stats())) })
	}
	a.metrics.Gauge("decoder_calls_under_way", "Values that decoder services are currently processing.", func() float64 { return float64(a.decoders.Stats().UnderWay) })
}
