package sealkeys

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"
)

// cluster is nodes, and for each the keys that the secrets of its shards lie under.
type cluster struct {
	nodes   []Keys
	secrets []map[string]bool
}

// give is a reload or a start, which is refused without a required key.
func (c *cluster) give(i int, file []string) {
	if !slices.ContainsFunc(c.nodes[i].Required, func(key string) bool { return !slices.Contains(file, key) }) {
		c.nodes[i] = Keys{Given: file, First: file[0], Required: c.nodes[i].Required}
	}
}

func (c *cluster) step(i int) {
	step := Next(c.nodes[i], slices.Delete(slices.Clone(c.nodes), i, i+1))
	if step >= Reseal {
		c.secrets[i] = map[string]bool{c.nodes[i].Sealing(): true}
	}
	c.nodes[i] = c.nodes[i].After(step)
}

// An operator gives any node any file at any time. Each node can always open all secrets, and
// once all have the same file the rotation ends.
func TestNoOrderOfStepsLocksASecret(t *testing.T) {
	files := [][]string{{"old"}, {"old", "new"}, {"new", "old"}, {"new", "old"}, {"new"}}
	for seed := range uint64(500) {
		random, c := rand.New(rand.NewPCG(seed, 0)), new(cluster)
		for range 3 {
			c.nodes = append(c.nodes, Keys{Given: files[0], First: "old", Required: files[0]})
			c.secrets = append(c.secrets, map[string]bool{"old": true})
		}
		for range 600 {
			switch i := random.IntN(3); random.IntN(8) {
			case 0:
				c.give(i, files[random.IntN(len(files))])
			case 1:
				c.secrets[i][c.nodes[i].Sealing()] = true
			default:
				c.step(i)
			}
			for _, keys := range c.secrets {
				for key := range keys {
					if slices.ContainsFunc(c.nodes, func(k Keys) bool { return !slices.Contains(k.Given, key) }) {
						t.Fatalf("seed %d: a secret lies under %s: %+v", seed, key, c.nodes)
					}
				}
			}
		}
		for i := range 3 {
			c.give(i, []string{"new", "old"})
		}
		for i := range 3 * int(Release) {
			c.step(i % 3)
		}
		if slices.ContainsFunc(c.nodes, func(k Keys) bool { return !k.IsSettled() }) {
			t.Fatalf("seed %d: the rotation does not end: %+v", seed, c.nodes)
		}
	}
}

// Nodes of different releases exchange keys.
func TestKeysBytes(t *testing.T) {
	got, err := json.Marshal(Keys{[]string{"a", "b"}, "b", []string{"b", "a"}, true, []string{"b"}})
	if err != nil || string(got) != `{"given":["a","b"],"first":"b","required":["b","a"],"resealed":true,"copied":["b"]}` {
		t.Errorf("got %s, %v", got, err)
	}
}
