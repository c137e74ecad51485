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

// sharedSettings returns the current values of the settings that should be the same on all nodes of a
// cluster. Settings that name files are represented by digests of the files' contents.
func (a *App) sharedSettings() map[string]string {
	a.again.mu.Lock()
	defer a.again.mu.Unlock()
	values := a.again.inForce.Shared(a.digest)
	values["cluster-key-file"] = a.again.clusterKeys
	values["cluster-ca"] = a.again.clusterCAs
	return values
}

// digest returns a short fingerprint with which secrets can be compared between nodes. It is a keyed
// hash, so that the fingerprint does not help to guess the secret.
func (a *App) digest(text string) string {
	key := a.store.Key()
	mac := hmac.New(sha256.New, key[:])
	mac.Write([]byte(text))
	return "#" + hex.EncodeToString(mac.Sum(nil)[:4])
}

// digestKeys returns the comma-separated digests of keys. The order is preserved, because the first key
// is the one that encrypts.
func (a *App) digestKeys(keys [][]byte) string {
	var digests []string
	for _, key := range keys {
		digests = append(digests, a.digest(string(key)))
	}
	return strings.Join(digests, ",")
}

// digestClusterCAs returns the sorted, comma-separated digests of the certificates in the --cluster-ca
// file, which the node's identity has just loaded.
func (a *App) digestClusterCAs() string {
	var digests []string
	text, _ := os.ReadFile(a.config.ClusterCA) // empty if there is no file
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		digests = append(digests, a.digest(string(block.Bytes)))
	}
	slices.Sort(digests)
	return strings.Join(slices.Compact(digests), ",")
}
