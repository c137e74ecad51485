package admin_test

import (
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/login"
)

const adminWord = "the password of admin"

func newPeople(t *testing.T) *login.Service {
	t.Helper()
	door := owner.NewDoor(owner.Options{Env: &endpoint.Env{}})
	group := system.New(system.Options{Store: systemtest.New(), Door: door})
	s := login.New(login.Options{Group: group, Cost: access.Cost{Memory: 64, Time: 1, Threads: 1}})
	door.Open(nil, s, group)
	if _, err := s.First(t.Context(), adminWord); err != nil {
		t.Fatal(err)
	}
	return s
}
