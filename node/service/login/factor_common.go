package login

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/ccojocar/zxcvbn-go/data"

	"dormouse/node/api"
)

// commonPasswords returns zxcvbn's list of about 7000 passwords, and those that suggest themselves for this server.
var commonPasswords = sync.OnceValue(func() []string {
	var file struct{ List []string }
	err := json.Unmarshal(data.MustAsset("data/Passwords.json"), &file)
	if err != nil {
		panic(err) // the list is compiled in
	}
	return append(file.List, "dormouse", "admin", "administrator", "changeme", "lwm2m")
})

// sequences holds the runs of keys that the list omits, because zxcvbn finds them by a rule.
const sequences = "01234567890123456789 09876543210 abcdefghijklmnopqrstuvwxyz qwertyuiop qwertzuiop asdfghjkl 1q2w3e4r5t6y7u8i 1qaz2wsx3edc"

var lookAlikes = strings.NewReplacer("@", "a", "0", "o", "$", "s", "3", "e", "1", "i")

// ErrCommonPassword rejects a new password for which IsCommonPassword is true.
var ErrCommonPassword = api.Refuse(api.ErrUnprocessable,
	"The password is very common, and therefore easy to guess. Choose another one, such as several unrelated words.")

// IsCommonPassword reports whether a password is among the first that an attacker would try. It also recognizes the usual
// disguises: capitals, look-alike characters, repetition, and a few digits or signs at the end.
func IsCommonPassword(password string) bool {
	const maxSuffix, maxTrivial = 6, 3
	whole := strings.ToLower(password)
	if whole == "" {
		return false
	}
	repeated := whole[:strings.Index((whole + whole)[1:], whole)+1]
	forms := []string{whole, repeated}
	stem := strings.TrimRightFunc(whole, func(r rune) bool { return !unicode.IsLetter(r) })
	if len(whole)-len(stem) <= maxSuffix {
		forms = append(forms, stem, lookAlikes.Replace(stem))
	}
	return len(repeated) <= maxTrivial || slices.ContainsFunc(forms, func(form string) bool {
		return strings.Contains(sequences, form) || slices.Contains(commonPasswords(), form)
	})
}
