package backup

import (
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

func TestRestoreClosesAPlainBootstrapThatWasOpenInTheBackup(t *testing.T) {
	for level, want := range map[format.Level]int{format.Seventh: 0, format.Eighth: 1} {
		p := newPair(t)
		p.level = level
		configuration := endpoint.Provision{Serial: 1, Device: provision.Device{Endpoint: "meter", Mode: provision.PSKGenerated}}
		configuration.SealKeys(testRing, deviceKey, &configuration.Device)
		p.put(0, wire.ClassProvision, deviceKey, configuration.Append(nil))
		get, counts := p.restored(t, RestoreOptions{})
		gate := must(endpoint.ParseProvision(get(0, wire.ClassProvision, deviceKey))).Gate
		if counts.PlainBootstrapsClosed != want || gate.IsInDoubt != (want == 1) {
			t.Errorf("level %d: %d bootstraps were closed, and the gate is %+v", level, counts.PlainBootstrapsClosed, gate)
		}
	}
}
