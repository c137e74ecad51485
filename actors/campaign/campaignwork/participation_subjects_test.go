package campaignwork

import (
	"encoding/hex"
	"reflect"
	"slices"
	"strconv"
	"testing"
)

func TestOverlap(t *testing.T) {
	for _, c := range []struct {
		a, b Subjects
		want bool
	}{
		{nil, nil, true},
		{nil, Subjects{"modem"}, false},
		{nil, Subjects{allPackages}, false},
		{nil, Subjects{firmwareSubject, "modem"}, true},
		{Subjects{"app"}, Subjects{firmwareSubject, "modem"}, false},
		{Subjects{"app", "modem"}, Subjects{"modem"}, true},
		{Subjects{"agent"}, Subjects{allPackages}, true},
	} {
		if c.a.Overlap(c.b) != c.want || c.b.Overlap(c.a) != c.want {
			t.Errorf("%q and %q: want %t", c.a, c.b, c.want)
		}
	}
}

func TestRecordsWithSubjects(t *testing.T) {
	claims := Claims{}.With(Subjects{"a", "b"}, Claim{1, 2}).With(Subjects{firmwareSubject, "a"}, Claim{3, 4})
	record := claims.Append(nil)
	if again, err := ParseClaims(record); hex.EncodeToString(record) != "01"+"01620204"+"01610608" || err != nil || !slices.Equal(again, claims) {
		t.Errorf("%x is read as %v, %v", record, again, err)
	}
	for n := range 2 * maxClaims {
		claims = claims.With(Subjects{strconv.Itoa(n)}, Claim{})
	}
	if len(claims) != maxClaims {
		t.Errorf("%d claims are kept", len(claims))
	}
	record = AppendParts(nil, []*Part{{}, {Subjects: Subjects{firmwareSubject, "a"}}})
	parts, err := ParseParts(record)
	if tail := hex.EncodeToString(record[len(record)-5:]); err != nil || record[0] != 3 || tail != "00"+"02"+"00"+"0161" ||
		parts[0].Subjects != nil || !reflect.DeepEqual(parts[1].Subjects, Subjects{firmwareSubject, "a"}) {
		t.Errorf("%x: %v", record, err)
	}
}
