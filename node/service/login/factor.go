package login

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/hotp"
	"github.com/pquerna/otp/totp"
)

const (
	// period is the length of a time step of RFC 6238, in seconds. Authenticator apps support no other.
	period = 30
	// maxStepsAhead is far more than the clocks of two nodes differ. A later step was stored under a wrong clock.
	maxStepsAhead = 120

	recoveryCodeCount = 10
)

// Factor is the stored second factor of a user (docs/formats/access.md).
type Factor struct {
	Secret   []byte    `json:"secret"`             // sealed
	Enrolled time.Time `json:"enrolled,omitzero"`  // zero until the user has confirmed a code
	LastStep int64     `json:"lastStep,omitempty"` // the time step of the last code that was used
	Recovery []string  `json:"recovery,omitempty"` // the hashes of the unused recovery codes
}

// IsEnrolled reports whether logins need a code.
func (f *Factor) IsEnrolled() bool { return !f.Enrolled.IsZero() }

// Issuer returns the name under which an authenticator app lists an installation. An app replaces an entry that has the
// same issuer and account, and host names need not differ, so the name ends with a tag for the installation's first start.
func Issuer(host string, founded time.Time) string {
	tag := hashOf(strconv.FormatInt(founded.UnixMilli(), 10))[:6]
	host = strings.ReplaceAll(host, ":", "-") // a colon ends the issuer in a label
	return strings.Join(strings.Fields("dormouse "+host+" "+tag), " ")
}

// NewEnrolment generates a secret for the named account.
func NewEnrolment(issuer, account string) (Enrolment, error) {
	key, err := totp.Generate(totp.GenerateOpts{Issuer: issuer, AccountName: account, Period: period})
	if err != nil {
		return Enrolment{}, err
	}
	return Enrolment{Secret: key.Secret(), URI: key.URL()}, nil
}

// Enrol makes the factor necessary, and returns new recovery codes. Each has 80 random bits, so a fast hash protects it.
func (f *Factor) Enrol(now time.Time) (r RecoveryCodes) {
	f.Enrolled = now
	f.Recovery = nil
	for range recoveryCodeCount {
		code := strings.ToLower(rand.Text()[:16])
		r.Codes = append(r.Codes, code[:4]+"-"+code[4:8]+"-"+code[8:12]+"-"+code[12:])
		f.Recovery = append(f.Recovery, hashOf(code))
	}
	return r
}

func hashOf(code string) string {
	sum := sha256.Sum256([]byte(code))
	return hex.EncodeToString(sum[:])
}

// FactorUse names one code of a factor, with one of its fields.
type FactorUse struct {
	Step     int64  `json:"step,omitempty"`
	Recovery string `json:"recovery,omitempty"`
}

// Identify finds out which code the user has typed. Anything but a code of the current time step or of its neighbours is
// taken for a recovery code. Only Factor.Spend tells whether the code is valid.
func Identify(secret, typed string, now time.Time) FactorUse {
	code := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == '-' {
			return -1
		}
		return unicode.ToLower(r)
	}, typed)
	current := now.Unix() / period
	for step := current + 1; step >= current-1; step-- {
		matches, _ := hotp.ValidateCustom(code, uint64(step), secret, hotp.ValidateOpts{Digits: otp.DigitsSix}) // it fails for another length
		if matches {
			return FactorUse{Step: step}
		}
	}
	return FactorUse{Recovery: hashOf(code)}
}

// Spend uses up a code, and reports whether it was valid.
func (f *Factor) Spend(u FactorUse) bool {
	if u.Recovery != "" {
		before := len(f.Recovery)
		f.Recovery = slices.DeleteFunc(slices.Clone(f.Recovery), func(hash string) bool { return hash == u.Recovery })
		return len(f.Recovery) < before
	}
	if u.Step <= f.LastStep && f.LastStep-u.Step <= maxStepsAhead {
		return false
	}
	f.LastStep = u.Step
	return true
}
