package app_test

import (
	"sync/atomic"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

func TestGatewayIsNotDeletedWithoutCascade(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin, h := caller{t, n.api}, newHall(t, n)
	gateway, sensor := platform.ObjectsPath+"/"+admin.awaitDevice("hall/1"), platform.ObjectsPath+"/"+admin.awaitDevice("hall/1/s0")
	for _, query := range []string{"?cascade=false", "?cascade=False&forceCascade=false"} {
		n.refused(t, 409, "end devices (2)", "DELETE", gateway+query, "")
	}
	h.send(`[{"n":"/d0/3303/0/5700","v":1}]`) // the gateway is not suspended
	admin.do("DELETE", sensor+"?cascade=false", "")
	admin.do("DELETE", gateway+"?cascade=false&forceCascade=true", "")
}

func TestHalfMovedGatewayIsNeitherDeletedNorReleased(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	var moves atomic.Int32
	moves.Store(1)
	s.LimitMoves(&moves)
	s.id = s.create(seller, registrations, `{"endpointId":"hall","securityMode":"NO_SEC"}`)
	h := newGateway(t, s.node, "hall", "s")
	as := func(tenant string) caller { return caller{t, s.api.As(tenant+"/"+boss, apptest.AdminPassword)} }
	as(seller).awaitDevice("hall/s0")
	as(seller).awaitDevice("hall/s1")
	s.ask(seller, 422, "POST", platform.DevicesPath+"/"+s.id+"/move", `{"tenant":"`+buyer+`"}`, platform.ConfirmHeader, "discard-payloads")

	s.ask(seller, 409, "DELETE", platform.ObjectsPath+"/"+s.id+"?forceCascade=true", "")
	s.ask(seller, 409, "POST", platform.DevicesPath+"/hall/release", "")
	h.send(`[{"n":"/d0/3303/0/5700","v":1}]`) // the gateway is not suspended
	for _, tenant := range []string{seller, buyer} {
		as(tenant).await(platform.ObjectsPath+"?fragmentType=dormouse_EndDevice&withTotalElements=true", `"totalElements":1`)
	}

	moves.Store(2)
	s.move(seller, buyer)
	as(buyer).await(platform.ObjectsPath+"/"+s.id+"/childDevices?withTotalElements=true", `"totalElements":2`)
	s.ask(buyer, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")
}
