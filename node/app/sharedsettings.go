package app

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"os"
	"slices"
	"strings"
)

// sharedSettings are those in force that all nodes should have alike. Files stand there by the
// digests of what they hold.
func (a *App) sharedSettings() map[string]string {
	a.again.mu.Lock()
	defer a.again.mu.Unlock()
	values := a.again.inForce.Shared(a.digest)
	values["cluster-key-file"], values["cluster-ca"] = a.again.clusterKeys, a.again.clusterCAs
	return values
}

// digest tells secrets apart. It is keyed, so that it does not help to guess one.
func (a *App) digest(text string) string {
	key := a.store.Key()
	mac := hmac.New(sha256.New, key[:])
	mac.Write([]byte(text))
	return "#" + hex.EncodeToString(mac.Sum(nil)[:4])
}

// digestKeys keeps their order, because the first one encrypts.
func (a *App) digestKeys(keys [][]byte) string {
	var digests []string
	for _, key := range keys {
		digests = append(digests, a.digest(string(key)))
	}
	return strings.Join(digests, ",")
}

// digestClusterCAs reads the file that the node's identity has just taken.
func (a *App) digestClusterCAs() string {
	var digests []string
	text, _ := os.ReadFile(a.config.ClusterCA) // none without a file
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		digests = append(digests, a.digest(string(block.Bytes)))
	}
	slices.Sort(digests)
	return strings.Join(slices.Compact(digests), ",")
}
