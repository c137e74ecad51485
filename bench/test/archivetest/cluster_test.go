package archivetest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"dormouse/bench/server"
)

// Whichever node leads the system group and the device's shard, two of the nodes must ask another one.
func TestEachNodeOfAClusterMovesHistory(t *testing.T) {
	s := newSiteWithoutNode(t)
	nodes, err := server.StartNodes(t.Context(), server.NodesOptions{Program: s.program, Count: 3, Dir: t.TempDir(), Flags: []string{"--shards", "4"}})
	t.Cleanup(func() { _ = nodes.Close() }) // the result of the test does not depend on it
	s.check(err)
	first := s.through(nodes.List()[0])
	first.run(0, "", "tenants", "add", "acme")
	first.addDevice("one")
	two := first.addDevice("two")
	first.run(0, "", "devices", "move", "two", "acme")
	dir := filepath.Join(t.TempDir(), "readings")
	table := filepath.Join(t.TempDir(), "readings.csv")
	for i, node := range nodes.List() {
		s := s.through(node)
		s.measure("acme", two, i, 1)
		sums := func(ofOne int) string { return fmt.Sprintf("acme,two,%d.0 management,one,%d.0", i+1, ofOne) }
		day := 10 - 2*i // the erasure also removes what the previous round has left
		content := fmt.Sprintf("endpoint,time,series,value\none,%s,m.a,1\none,%s,m.a,10\n", s.at(day), s.at(day-1))
		s.check(os.WriteFile(table, []byte(content), 0o600))
		s.run(0, "2 readings", "measurements", "import", table)
		s.expect(dir, "added: 3,", sums(11+10*min(i, 1)))

		backup := s.backUp(filepath.Dir(first.node.Data()))
		s.run(0, "", "devices", "remove", "one", "--from-archive")
		s.run(0, "added: 0,", "archive", dir)
		s.run(0, "", slices.Concat([]string{"devices", "recover"}, backup, []string{"one", "--confirm", "recover-devices"})...)
		s.run(0, "erased", "devices", "erase", "one", "--until", s.at(day-1), "--confirm", "erase-data")
		s.run(0, "one", "erasures", "list")
		s.expect(dir, "added: 1,", sums(10))
	}
}

// backUp makes a backup with the seal key in keyDir, and returns the arguments with which a recovery reads it.
func (s *site) backUp(keyDir string) []string {
	key := filepath.Join(s.TempDir(), "seal.key")
	content, err := os.ReadFile(filepath.Join(keyDir, "seal.key"))
	s.check(err)
	s.check(os.WriteFile(key, content, 0o600))
	args := []string{s.TempDir(), "--seal-key-file", key}
	s.run(0, "Saved", append([]string{"backup"}, args...)...)
	return args
}

func TestARecoveryIntoATenantThatWasCreatedAgain(t *testing.T) {
	for name, isAddedAgain := range map[string]bool{"the device returns": false, "the device gets its history": true} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			dir := filepath.Join(t.TempDir(), "readings")
			s.run(0, "", "tenants", "add", "acme")
			meter := s.addDevice("meter")
			erase := func(daysAgo int) {
				s.call("acme", http.MethodPost, "/service/lwm2m-agent/devices/"+meter+"/erasure", fmt.Sprintf(`{"until":%q}`, s.at(daysAgo)))
			}
			s.measure("", meter, 9, 1)
			s.measure("", meter, 7, 10)
			s.expect(dir, "added: 2,", "management,meter,11.0")
			s.run(0, "", "devices", "move", "meter", "acme")
			s.measure("acme", meter, 5, 100)
			s.expect(dir, "added: 1,", "acme,meter,100.0 management,meter,11.0")
			s.measure("acme", meter, 1, 1000)
			recovery := append([]string{"devices", "recover", "--tenant", "acme", "--all", "--confirm", "recover-devices,other-tenant"}, s.backUp(s.node.Data())...)

			erase(8)
			s.call("acme", http.MethodDelete, "/inventory/managedObjects/"+meter, "")
			s.run(0, "", "tenants", "remove", "acme")
			s.run(0, "", "tenants", "add", "acme")
			if isAddedAgain {
				s.call("acme", http.MethodPost, "/service/lwm2m-agent/deviceRegistration", `{"endpointId":"meter","securityMode":"NO_SEC"}`)
				recovery = append(recovery, "--fill-history")
			}
			s.run(0, "", recovery...)
			s.expect(filepath.Join(t.TempDir(), "new"), "added: 3,", "acme,meter,1110.0")
			s.expect(dir, "added: 1,", "acme,meter,100.0 acme.2,meter,1000.0 management,meter,10.0")
			erase(3)
			s.expect(dir, "added: 0,", "acme.2,meter,1000.0")
		})
	}
}

// A reading of the backup is first archived after it has left the backup's tenant, and is then recovered into a successor.
func TestARecoveryOfAReadingThatALaterTenantHasArchived(t *testing.T) {
	for heir, afterErasure := range map[string]string{"acme.2": "acme.3,meter,100.0", "water": "acme.2,meter,100.0 water,meter,10.0"} {
		t.Run(heir, func(t *testing.T) {
			s := newSite(t)
			dir := filepath.Join(t.TempDir(), "readings")
			s.run(0, "", "tenants", "add", "acme")
			s.run(0, "", "tenants", "add", "water")
			meter := s.addDevice("meter")
			s.run(0, "", "devices", "remove", "meter")
			s.call("acme", http.MethodPost, "/service/lwm2m-agent/deviceRegistration", `{"endpointId":"meter","securityMode":"NO_SEC"}`)
			s.measure("acme", meter, 9, 1)
			s.expect(dir, "added: 1,", "acme,meter,1.0")
			s.measure("acme", meter, 7, 10)
			recovery := append([]string{"devices", "recover", "--tenant", "acme", "--all", "--confirm", "recover-devices,other-tenant"}, s.backUp(s.node.Data())...)
			recoverIntoSuccessor := func(owner string) {
				s.call(owner, http.MethodDelete, "/inventory/managedObjects/"+meter, "")
				s.run(0, "", "tenants", "remove", "acme")
				s.run(0, "", "tenants", "add", "acme")
				s.run(0, "", recovery...)
			}
			owner := "acme"
			if heir == "water" {
				owner = heir
				s.call("acme", http.MethodPost, "/service/lwm2m-agent/devices/"+meter+"/move", `{"tenant":"water"}`)
			} else {
				recoverIntoSuccessor(owner)
			}
			sums := "acme,meter,1.0 " + heir + ",meter,10.0"
			s.expect(dir, "added: 1,", sums)

			recoverIntoSuccessor(owner)
			s.expect(dir, "", sums)
			s.measure("acme", meter, 1, 100)
			s.call("acme", http.MethodPost, "/service/lwm2m-agent/devices/"+meter+"/erasure", fmt.Sprintf(`{"until":%q}`, s.at(3)))
			s.expect(dir, "added: 1,", afterErasure)
		})
	}
}
