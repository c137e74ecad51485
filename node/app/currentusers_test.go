package app_test

import (
	"net/http"
	"testing"

	"dormouse/internal/testkit/suite"
)

func TestANodeWithoutAMajorityServesOnlyDiagnoses(t *testing.T) {
	suite.Integration(t)
	t.Parallel() // it waits more than it works
	a, b, c := threeWithDevice(t)
	a.answers("/user/currentUser", http.StatusOK, "admin")
	b.kill()
	c.kill()
	a.answers("/user/currentUser", http.StatusServiceUnavailable, "majority")
	a.answers("/metrics", http.StatusOK, "dormouse_ready 0")
	b.start(a)
	a.answers("/user/currentUser", http.StatusOK, "admin")
}
