package backup

import (
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

func TestRestoreClosesAPlainBootstrapThatWasOpenInTheBackup(t *testing.T) {
	for _, level := range backupLevels {
		p := newPair(t)
		p.level = level
		configuration := endpoint.Provision{Serial: 1, Device: provision.Device{Endpoint: "meter", Mode: provision.PSKGenerated}}
		configuration.SealKeys(testRing, deviceKey, &configuration.Device)
		stored := configuration.Append(nil)
		p.put(0, wire.ClassProvision, deviceKey, stored)
		get, counts := p.restored(t, RestoreOptions{})
		record := get(0, wire.ClassProvision, deviceKey)
		gate := must(endpoint.ParseProvision(record)).Gate
		if counts.PlainBootstrapsClosed != 1 || !gate.IsInDoubt {
			t.Errorf("level %d: %d bootstraps were closed, and the gate is %+v", level, counts.PlainBootstrapsClosed, gate)
		}
	}
}
