package app_test

import (
	"fmt"
	"os"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/internal/testkit/suite"
)

// TestSealKeyRotationInACluster: a node that starts does not lead all shards, and still
// learns when the old key may go.
func TestSealKeyRotationInACluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	file := keyFile(t, 1)
	flags := []string{"--seal-key-file", file, "--read-after-register", "off"} // a mouse takes no request during a handshake
	one, two := newMate(t, "one", flags...), newMate(t, "two", flags...)
	startWith := func(keys string) {
		one.kill()
		two.kill()
		check(t, os.WriteFile(file, []byte(keys), 0o600))
		one.start()
		two.start(one)
		formed(t, 1, one, two)
		one.settled()
	}
	startWith(keyOf(1))
	var mice []*mouse
	for i := range 8 {
		mice = append(mice, newMouse(t, one.api, one.dtls(), fmt.Sprint("mouse-", i), secure.Options{}))
	}
	startWith(keyOf(2) + "\n" + keyOf(1))
	one.says("the old key may be removed")
	two.says("the old key may be removed")
	startWith(keyOf(2))
	for _, m := range mice {
		check(t, m.update())
		check(t, m.handshake(secure.Options{}))
	}
}
