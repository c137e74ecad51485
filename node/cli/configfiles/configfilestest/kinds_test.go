package configfilestest_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/node/service/definitions"
)

// TestEveryDeclaredKindHasItsFiles takes the example of each kind through the API, an export, a pruning and an import.
func TestEveryDeclaredKindHasItsFiles(t *testing.T) {
	t.Parallel()
	u := startNode(t)
	for _, kind := range definitions.Declared() {
		var example map[string]any
		u.check(json.Unmarshal([]byte(kind.API.Example), &example))
		var pause string
		if kind.IsEdited("paused") {
			example["paused"] = true
			pause = "paused: true\n"
		}
		body, _ := json.Marshal(example) // it has just been decoded
		_, err := u.request(http.MethodPost, kind.Path, string(body))
		if err != nil {
			t.Errorf("cannot create the example of the %s: %v. It must work on a new node, and listServices in node/app/services.go "+
				"needs an entry whose Routes are admin.DefinitionRoutes", kind.Name, err)
			continue
		}
		name := example["name"].(string)
		file := kind.Name + "/" + name + ".yaml"
		exported := u.export()[file]
		u.run(0, "diff DIR")

		u.check(os.Remove(filepath.Join(u.dir, file)))
		u.write("groups/Kept.yaml", "path: Kept\n") // an empty folder prunes nothing
		u.run(0, "apply DIR --prune", "removed "+kind.Noun+" "+name)
		u.write(file, exported+pause)
		u.run(0, "apply DIR", "created "+kind.Noun+" "+name)
		if again := u.export()[file]; again != exported || !strings.Contains(again, "name: "+name) {
			t.Errorf("the file of the %s was\n%s\nand has become\n%s\nRules.Check and Rules.Show must fill in the same defaults", kind.Noun, exported, again)
		}
	}
}
