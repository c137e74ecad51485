package login

import (
	"strings"
	"testing"
	"time"
)

// The secret and the codes are those of RFC 6238, appendix B, with the last six of its eight digits.
func TestCodesOfRFC6238(t *testing.T) {
	const secret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"
	for seconds, code := range map[int64]string{1111111109: "081804", 1234567890: "005 924", 2000000000: " 279037\n", 20000000000: "353130"} {
		for offset, want := range map[int64]bool{-60: false, -30: true, 0: true, 30: true, 60: false} {
			var f Factor
			use := Identify(secret, code, time.Unix(seconds+offset, 0))
			first := f.Spend(use)
			second := f.Spend(use)
			if first != want || second {
				t.Errorf("%q at %d%+d s: accepted %v, and then %v", code, seconds, offset, first, second)
			}
		}
	}
}

func TestEachRecoveryCodeWorksOnce(t *testing.T) {
	var f Factor
	now := time.Unix(1_800_000_000, 0)
	for _, code := range f.Enrol(now).Codes {
		first := f.Spend(Identify("", strings.ToUpper(code), now))
		second := f.Spend(Identify("", code, now))
		if !first || second {
			t.Errorf("%s: accepted %v, and then %v", code, first, second)
		}
	}
}

func TestPasswordPolicy(t *testing.T) {
	for password, want := range map[string]bool{
		"password": true, "password123": true, "P@ssw0rd2027!": true, "1234567890": true, "aaaaaaaaaaaa": true, "passwordpassword": true,
		"qwertyuiop": true, "äöüßéèêñç": false, "seven green valves": false, "8302946175938": false,
	} {
		if IsCommonPassword(password) != want {
			t.Errorf("%q: want common to be %t", password, want)
		}
	}
	strict := Policy{MinPasswordLength: 10}
	if strict.CheckPassword("äöüßéèêñç") == nil || strict.CheckPassword("äöüßéèêñçå") != nil {
		t.Error("the minimum length does not count characters")
	}
}

func TestInstallationsHaveDifferentIssuers(t *testing.T) {
	founded := time.Unix(1_800_000_000, 0)
	production := Issuer("iot.example.com", founded)
	if production == Issuer("iot.example.com", founded.Add(time.Second)) || production == Issuer("test.example.com", founded) {
		t.Errorf("%q is not unique", production)
	}
	if strings.Contains(Issuer("2001:db8::1", founded), ":") {
		t.Error("an issuer contains a colon")
	}
}
