package fleet

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"dormouse/actors/endpoint"
	"dormouse/node/api"
)

// BenchmarkAttributeSearch times searches among FLEET devices that each have an address and a customer number, and
// reports the memory of the search tables. The searches by name are for comparison, and the loose searches are those
// of the search field.
func BenchmarkAttributeSearch(b *testing.B) {
	devices, err := strconv.Atoi(cmp.Or(os.Getenv("FLEET"), "20000"))
	if err != nil {
		b.Fatal(err)
	}
	n := newNode()
	streets := []string{"Lindenallee", "Große Hafenstraße", "Mühlenweg", "Am Alten Deich"}
	for i := range devices {
		n.device(fmt.Sprintf("urn:imei:35693803%07d", i), func(r *endpoint.Registration, _ *endpoint.Contact) {
			r.Settings.Fragments = fmt.Sprintf(`{"dormouse_Attributes":{"address":"%s %d, 24103 Kiel","customer":"%08d"}}`,
				streets[i%len(streets)], i%300, i)
		})
	}
	n.useTables()
	for _, typed := range []string{
		"nobody", "sort:name", "attr.customer:000047*", "attr:hafen attr:13", "attr:übersee", "sort:attr.address",
		"loose nobody", "loose 4711", "loose hafenstrasse 13", "loose urn", "loose 000",
	} {
		text, isLoose := strings.CutPrefix(typed, "loose ")
		search := mustParseSearch(b, text)
		search.Loose = isLoose
		find := func(b *testing.B) {
			for complete := false; !complete; {
				found, err := n.Find(b.Context(), search, api.Page{Size: 50})
				if complete = found.None(); err != nil {
					b.Fatal(err)
				}
			}
		}
		find(b) // the first search builds the tables
		runWithCPUTime(b, typed, find)
	}
	_, bytes := n.roster.Size()
	fmt.Printf("The search tables use %d bytes per device.\n", bytes/devices)
}
