package search

import "testing"

// The short way for ASCII gives the answers of the general one.
func FuzzBegins(f *testing.F) {
	for _, text := range []string{"", "urn:dev:Load-77", "-a", "a-b", "Ärzte haus", "éa", "`@"} {
		for _, typed := range []string{"", "load-7", "oad", "-", "-b", "H", "ä", "a", "@", "77"} {
			f.Add(text, typed)
		}
	}
	f.Fuzz(func(t *testing.T, text, typed string) {
		if got, want := Begins(text, typed), beginsRunes(text, typed); got != want {
			t.Errorf("%q in %q: %v, want %v", typed, text, got, want)
		}
	})
}
