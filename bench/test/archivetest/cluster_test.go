package archivetest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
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
	key := filepath.Join(filepath.Dir(first.node.Data()), "seal.key")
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

		backups := t.TempDir()
		s.run(0, "Saved", "backup", backups, "--seal-key-file", key)
		s.run(0, "", "devices", "remove", "one", "--from-archive")
		s.run(0, "added: 0,", "archive", dir)
		s.run(0, "", "devices", "recover", backups, "one", "--seal-key-file", key, "--confirm", "recover-devices")
		s.run(0, "erased", "devices", "erase", "one", "--until", s.at(day-1), "--confirm", "erase-data")
		s.run(0, "one", "erasures", "list")
		s.expect(dir, "added: 1,", sums(10))
	}
}

func TestErasedReadingsDoNotReturnIntoATenantThatWasCreatedAgain(t *testing.T) {
	s := newSite(t)
	s.run(0, "", "tenants", "add", "acme")
	meter := s.addDevice("meter")
	s.run(0, "", "devices", "move", "meter", "acme")
	s.measure("acme", meter, 5, 1)
	s.measure("acme", meter, 1, 10)
	key := filepath.Join(t.TempDir(), "seal.key")
	content, err := os.ReadFile(filepath.Join(s.node.Data(), "seal.key"))
	s.check(err)
	s.check(os.WriteFile(key, content, 0o600))
	backups := t.TempDir()
	s.run(0, "Saved", "backup", backups, "--seal-key-file", key)

	s.call("acme", http.MethodPost, "/service/lwm2m-agent/devices/"+meter+"/erasure", fmt.Sprintf(`{"until":%q}`, s.at(3)))
	s.call("acme", http.MethodDelete, "/inventory/managedObjects/"+meter, "")
	s.run(0, "", "tenants", "remove", "acme")
	s.run(0, "", "tenants", "add", "acme")
	s.run(0, "", "devices", "recover", backups, "--tenant", "acme", "--all", "--seal-key-file", key, "--confirm", "recover-devices,other-tenant")
	s.expect(filepath.Join(t.TempDir(), "readings"), "added: 1,", "acme,meter,10.0")
}
