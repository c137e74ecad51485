package app_test

import (
	"net/http"
	"os"
	"testing"

	"dormouse/node/backend"
)

// One cluster is upgraded through the chosen releases in turn, under load. Its replicas are equal at the end.
func TestUpgradeThroughReleases(t *testing.T) {
	releases := chosenReleases(t)
	for i := range releases {
		releases[i].build(t)
	}
	releases = append(releases, release{commit: "this source", program: os.Args[0], level: levelNow})
	all := []*mate{newMate(t, "one"), newMate(t, "two"), newMate(t, "three")}
	one := all[0]
	key := keyFile(t, 7)
	install := func(m *mate, r release) {
		m.binary = r.program
		m.flags = append([]string{"--seal-key-file", key, "--public-host", "127.0.0.1"}, r.flags()...)
	}
	one.bootstrap = standing(t)[0]
	for i, m := range all {
		install(m, releases[0])
		m.start(all[:i]...)
	}
	formed(t, 3, all...)
	one.settled()
	data := storeEveryKind(t, one, releases[0].level)
	for _, m := range all { // a download's progress is stored with a delay, and must not change after it is recorded
		m.become(m.binary, all...)
	}
	data.record(one)

	h := newHerd(t, 2, all...)
	h.graze()
	for _, r := range releases[1:] {
		for _, m := range all {
			install(m, r)
			m.become(m.binary, all...)
			h.progress(m.name + " runs " + r.commit)
		}
		awaitStatus(t, one.api, http.StatusOK, http.MethodPost, "/cluster/format/finalize", "")
		for _, m := range all {
			m.format(backend.Format{Level: r.level})
		}
	}
	one.tell("scrub")
	data.compare("all upgrades are finalized", all...)
	h.stop()
	h.verify(one)
	h.once()
}
