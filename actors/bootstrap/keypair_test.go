package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

func TestSecurityInstancesWithKeyPairs(t *testing.T) {
	ours := KeyPair{ServerCA: []byte("ca"), ServerName: "sni"}
	usage := func(n uint8) KeyPair { k := ours; k.Usage = &n; return k }
	for want, c := range map[string]struct {
		mode    Mode
		pair    KeyPair
		key     string
		version lwm2m.Version
	}{
		"2=2 4=ca 10=7 14=sni 15=2":   {X509, ours, "", lwm2m.V1_1},
		"2=4 4=ca 10=7 14=sni 15=0":   {EST, usage(0), "", lwm2m.V1_2},
		"2=2 4=ours 10=7 14=sni 15=3": {X509, usage(3), "", lwm2m.V1_1},
		"2=2 4=ours 10=7":             {X509, usage(2), "", lwm2m.V1_0},
		"2=4 4=ours 10=7":             {EST, ours, "", lwm2m.Version{}},
		"2=2 3=its 4=ours 5=key 10=7": {X509, KeyPair{Public: []byte("its")}, "key", lwm2m.V1_1},
		"2=1 4=ours 10=7 14=sni":      {RPK, ours, "", lwm2m.V1_1},
		"2=3 3= 4=ours 5= 10=7":       {NoSec, ours, "", lwm2m.V1_1},
	} {
		s := Security{Mode: c.mode, ServerKey: []byte("ours"), Key: NewSecret([]byte(c.key)), KeyPair: c.pair}
		var got []string
		for _, n := range securityInstance(lwm2m.NewPath(0, 1), "coaps://h", false, &s, 7, c.version)[2:] {
			value := n.Value.Text()
			if kind := n.Value.Kind(); kind != lwm2m.KindOpaque && kind != lwm2m.KindString {
				value = fmt.Sprint(max(n.Value.Uint(), uint64(n.Value.Int())))
			}
			got = append(got, fmt.Sprintf("%d=%s", n.Path.Resource(), value))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v, want %s", got, want)
		}
	}
}

func TestTheInstanceWithFactoryKeysIsNotDeleted(t *testing.T) {
	for key, want := range map[string][]string{"": {"/0/2"}, "key": {"/0/1", "/0/2"}} {
		c := &Config{Servers: []Server{{URI: "coaps://h", ShortID: 1, Security: Security{Mode: X509, Key: NewSecret([]byte(key))}}}}
		var deleted []string
		for _, s := range newPlan(c, &found{answered: true, accounts: []uint16{0}, security: []uint16{1, 2}}, nil).steps {
			if s.method == coap.DELETE {
				deleted = append(deleted, s.path.String())
			}
		}
		if !slices.Equal(deleted, want) {
			t.Errorf("with the private key %q, %v are deleted", key, deleted)
		}
	}
}
