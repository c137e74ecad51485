package app_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/cli"
	"dormouse/node/config"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/sealkeys"
	"dormouse/node/service/credentials"
	"dormouse/persistence/seal"
)

// sealed is the configuration of a node whose keys are what the test says.
func sealed(t *testing.T, data string, file ...string) config.Config {
	t.Helper()
	c := settings(data)
	c.CoAP, c.HTTP, c.CoAPS = nil, "", []string{"127.0.0.1:0"}
	if len(file) > 0 {
		c.SealKeyFile = filepath.Join(t.TempDir(), "keys")
		check(t, os.WriteFile(c.SealKeyFile, []byte(strings.Join(file, "\n")), 0o600))
	}
	return c
}

func keyOf(b byte) string { return hex.EncodeToString(bytes.Repeat([]byte{b}, 32)) }

// once starts and stops a node; the log is returned.
func once(c config.Config) (log string, err error) { return runUntil(c, "") }

// runUntil runs a node until its log has a text.
func runUntil(c config.Config, text string) (log string, err error) {
	var words words
	a, err := app.New(c, app.Options{Store: small, Logger: slog.New(slog.NewTextHandler(&words, nil))})
	if err != nil {
		return words.String(), err
	}
	if err = a.Start(); err == nil {
		pollFor(func() bool { return strings.Contains(words.String(), text) })
	}
	err = errors.Join(err, a.Stop())
	return words.String(), err
}

// Without a key file one is made in the data directory, with a warning; the data
// never opens with another key, or without one.
func TestSealKeyIsMadeOnce(t *testing.T) {
	data := t.TempDir()
	file := filepath.Join(data, "seal.key")
	log, err := once(sealed(t, data))
	check(t, err)
	if !strings.Contains(log, "level=WARN") || !strings.Contains(log, "generated a seal key to encrypt stored secrets") {
		t.Errorf("no warning in %s", log)
	}
	info, err := os.Stat(file)
	check(t, err)
	key, err := os.ReadFile(file)
	check(t, err)
	if info.Mode().Perm() != 0o600 || len(bytes.TrimSpace(key)) != 64 {
		t.Errorf("mode %v, %d bytes", info.Mode(), len(key))
	}
	if strings.Contains(log, string(bytes.TrimSpace(key))) {
		t.Error("the key is in the log")
	}
	if log, err = once(sealed(t, data)); err != nil || strings.Contains(log, "generated a seal key") {
		t.Errorf("%v; %s", err, log)
	}
	before := must[[]string](t)(filepath.Glob(filepath.Join(data, "[0-9M]*"))) // tables, logs and manifests
	if _, err = once(sealed(t, data, keyOf(1))); !errors.Is(err, sealkeys.ErrWrongKey) {
		t.Errorf("with another key: %v", err)
	}
	check(t, os.Rename(file, file+".away"))
	if _, err = once(sealed(t, data)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without the key: %v", err)
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("a new key was made for data that it does not open")
	}
	after := must[[]string](t)(filepath.Glob(filepath.Join(data, "[0-9M]*")))
	if !slices.Equal(before, after) {
		t.Errorf("the failed starts have changed the files %v to %v", before, after)
	}
	check(t, os.Rename(file+".away", file))
	check(t, os.Chmod(file, 0o644))
	if _, err = once(sealed(t, data)); err == nil || !strings.Contains(err.Error(), "is accessible to other users") {
		t.Errorf("a key that others may read: %v", err)
	}
}

// A key is replaced by putting the new one in front of it; when all is sealed
// again, the log says that the old one may go.
func TestSealKeyRotation(t *testing.T) {
	suite.Integration(t)
	data := t.TempDir()
	for _, c := range []struct {
		keys []string
		ok   bool
		says string
	}{
		{[]string{keyOf(1)}, true, ""},
		{[]string{keyOf(2)}, false, ""},
		{[]string{keyOf(2), keyOf(1)}, true, "the old key may be removed"},
		{[]string{keyOf(1)}, false, ""},
		{[]string{keyOf(2)}, true, ""},
	} {
		log, err := runUntil(sealed(t, data, c.keys...), c.says)
		if (err == nil) != c.ok || err != nil && !errors.Is(err, sealkeys.ErrWrongKey) || !strings.Contains(log, c.says) {
			t.Errorf("with %.4s: %v; %s", c.keys, err, log)
		}
		for _, key := range c.keys {
			if strings.Contains(log, key) || err != nil && strings.Contains(err.Error(), key) {
				t.Error("a key is told")
			}
		}
	}
	c := sealed(t, data)
	c.SealKey = config.Secret(keyOf(2) + "," + keyOf(1))
	if _, err := once(c); err != nil {
		t.Errorf("with keys of the environment: %v", err)
	}
	c.SealKey = "nonsense"
	if _, err := once(c); err == nil || strings.Contains(err.Error(), "nonsense") {
		t.Errorf("with nonsense: %v", err)
	}
}

func TestDevicesGetKeysAgainAfterTheSealKeyWasLost(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const key = "00112233445566778899aabbccddeeff"
	list := filepath.Join(t.TempDir(), "list.csv")
	check(t, os.WriteFile(list, []byte("ID,securityMode,lwm2mPskId,lwm2mPskKey,lwm2mServerUri,bootstrapSecurityMode,bootstrapPskId,bootstrapPskKey\n"+
		"both,PSK,both,"+key+",coaps://h,PSK,both-b,"+key+"\n"+
		"certificate,X509,,,coaps://h,PSK,certificate-b,"+key+"\n"+
		"former,PSK,former,"+key+",coaps://h,NO_SEC,,\n"+
		"plain,NO_SEC,,,,,,\n"), 0o600))
	withoutSecurity := filepath.Join(t.TempDir(), "former.csv")
	check(t, os.WriteFile(withoutSecurity, []byte("ID,securityMode,lwm2mServerUri\nformer,NO_SEC,coap://h\n"), 0o600))
	old := settings(t.TempDir())
	n := start(t, old, app.Options{})
	typed(t, n)(cli.Done, "", "devices", "import", list)
	typed(t, n)(cli.Done, "", "devices", "import", "--update", withoutSecurity)
	typed(t, n)(cli.Done, key+"\n", "credentials", "add", "spare", "spare")
	typed(t, n)(cli.Done, "ffeeddccbbaa99887766554433221100\n", "credentials", "add", "both", "both", "--replace", "--confirm", "keep-bootstrap-key")
	typed(t, n)(cli.Done, "", "server-certificates", "list") // creates the cluster's CA
	check(t, n.Stop())

	c := settings(filepath.Join(t.TempDir(), "copy"))
	c.SealKey = config.Secret(keyOf(2))
	ring := must[*seal.Ring](t)(seal.Parse(keyOf(2)))
	done, err := backup.Salvage(t.Context(), old.Data, backup.RestoreOptions{Dir: c.Data, Ring: ring, Now: time.Now(), IgnoreMissingKeys: true})
	if err != nil || done.DevicesWithLostKeys != 3 {
		t.Fatalf("%+v, %v", done, err)
	}
	n = start(t, c, app.Options{})
	run := typed(t, n)
	_, said := run(cli.Done, "", "backup", filepath.Join(t.TempDir(), "backup"))
	if strings.Contains(said, done.MissingKey) {
		t.Errorf("a new backup needs the lost key: %s", said)
	}
	keysInExport := func() int {
		out, _ := run(cli.Done, "", "devices", "export", "--keys")
		return strings.Count(out, key)
	}
	before := keysInExport()
	run(cli.Done, "", "devices", "import", "--update", list)
	run(cli.Done, key+"\n", "credentials", "add", "spare", "spare", "--replace")
	if after := keysInExport(); before != 0 || after < 3 {
		t.Errorf("the export has the key %d times before the import, and %d times after it", before, after)
	}
	out, _ := run(cli.Done, "", "credentials", "status", "--json")
	var status credentials.RotationStatus
	check(t, json.Unmarshal([]byte(out), &status))
	if status.States["reinstated"] != 2 {
		t.Errorf("the status hides that the list has brought back a replaced key: %s", out)
	}

	run(cli.Done, "", "devices", "import", "--update", withoutSecurity)
	check(t, n.Stop())
	c.SealKey = config.Secret(keyOf(3) + "," + keyOf(2))
	log, err := runUntil(c, "the old key may be removed")
	if err != nil || !strings.Contains(log, "the old key may be removed") {
		t.Errorf("the next rotation of the seal key does not finish: %v; %s", err, log)
	}
}
