package admin_test

import (
	"testing"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	service "dormouse/node/access"
	"dormouse/node/owner"
	"dormouse/node/system"
	"dormouse/node/system/systemtest"
)

const adminWord = "the password of admin"

func newPeople(t *testing.T) *service.Service {
	t.Helper()
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{Level: func() format.Level { return format.Eighth }}})
	group := system.New(system.Options{Store: systemtest.New(), Door: door})
	s := service.New(service.Options{Group: group, Cost: access.Cost{Memory: 64, Time: 1, Threads: 1}})
	door.Open(nil, s, group)
	if _, err := s.First(t.Context(), adminWord); err != nil {
		t.Fatal(err)
	}
	return s
}
