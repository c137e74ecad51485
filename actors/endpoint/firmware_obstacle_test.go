package endpoint

import (
	"testing"

	"dormouse/actors/firmware"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// downloadServer offers downloads with every scheme.
type downloadServer struct{ FirmwareHost }

func (downloadServer) DownloadURL(scheme string, _ wire.ReturnPath, _ string, _ firmware.Token) string {
	return scheme + "://node/f"
}

func TestADeviceThatNeedsAPlainDownloadIsFound(t *testing.T) {
	const coaps, http, pull = 1, 2, 0
	m := newSessionModel(t, 1)
	m.env.Firmware = downloadServer{}
	store := func(p lwm2m.Path, value int64) {
		last := LastValue{Value: lwm2m.Integer(value)}
		m.store.Put(m.shard.ID, wire.ClassValue, wire.ValueKey(m.e.id, p), last.Append(nil))
	}
	store(lwm2m.NewPath(5, 0, 9), pull)
	for _, protocol := range []int64{coaps, http} {
		store(lwm2m.NewPath(5, 0, 8, 0), protocol)
		got, err := m.env.FindFirmwareObstacles(m.e.id, &m.e.at)
		want := FirmwareObstacles{Endpoint: testName, NeedsPlainDownload: protocol == http}
		if err != nil || got != want {
			t.Errorf("protocol %d gives %+v, %v", protocol, got, err)
		}
	}
}
