package configfiles

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// reference matches ${NAME}, and the escape $${ for a literal ${.
var reference = regexp.MustCompile(`\$\$\{|\$\{([A-Za-z_]\w*)\}`)

func variablesIn(text string) (names []string) {
	for _, match := range reference.FindAllStringSubmatch(text, -1) {
		if match[1] != "" {
			names = append(names, match[1])
		}
	}
	return names
}

var unsafeInVariable = regexp.MustCompile(`[^A-Z0-9]`)

// variablePrefix returns the beginning of the names of an item's variables. No two items share a variable, because
// one target would then get the other's secret.
func variablePrefix(noun string, body object) string {
	name := textOf(body["name"])
	if strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
		name += "_" + shortHash(name)
	}
	return unsafeInVariable.ReplaceAllString(strings.ToUpper(noun+"_"+name+"_"), "_")
}

func referTo(prefix, field string) string { return "${" + prefix + strings.ToUpper(field) + "}" }

// numberedReferences returns a function that yields the references to NAME1, NAME2 and so on.
func numberedReferences(name string) func() string {
	n := 0
	return func() string {
		n++
		return referTo(name, strconv.Itoa(n))
	}
}

var (
	// anyURL matches a URL, which may be in single quotes, or have the escaped slashes of JSON.
	anyURL = regexp.MustCompile(`'[\w+]+://[^\s"']+|[\w+]+:\\?/\\?/[^\s"]+`)
	// urlPart matches the host with any password or token before it, a segment of the path, or a parameter.
	urlPart = regexp.MustCompile(`(://(?:[^/?#:@]*:)?)([^/?#]+)(@[^/?#]*)|://[^/?#]*|/([^/?#]*)|([?&#](?:[^=&#]*=)?)([^=&#][^&#]*)`)
	// plainWords matches a segment of a path that is not a token, such as meter-readings-v2.
	plainWords = regexp.MustCompile(`^(.{0,15}|([a-z]{1,15}[-_.])+[a-z]{1,15}\d?)$`)
)

// hideInURLs replaces the parts of URLs that may be credentials by references: passwords, the values of parameters,
// and long segments of the path. It also escapes each literal ${.
func hideInURLs(text string, next func() string) string {
	return anyURL.ReplaceAllStringFunc(strings.ReplaceAll(text, "${", "$${"), func(address string) string {
		return urlPart.ReplaceAllStringFunc(address, func(match string) string {
			switch parts := urlPart.FindStringSubmatch(match); {
			case parts[2] != "":
				return parts[1] + next() + parts[3]
			case parts[6] != "":
				return parts[5] + next()
			case !plainWords.MatchString(parts[4]):
				return "/" + next()
			}
			return match
		})
	})
}

// hideURL applies hideInURLs to the field "url" of an object.
func hideURL(o object, prefix string) {
	if address := textOf(o["url"]); address != "" {
		o["url"] = hideInURLs(address, numberedReferences(prefix+"URL"))
	}
}

// unsetMark stands for a variable without a value. No variable can contain it.
const unsetMark = "\x00"

// expand replaces the references in a text by the values of their variables, and lists the variables without a value.
func (s *session) expand(it *item, text string) (expanded string, unset []string) {
	expanded = reference.ReplaceAllStringFunc(text, func(match string) string {
		name := strings.Trim(match, "${}")
		if name == "" {
			return "${"
		}
		value := strings.TrimRight(s.Getenv(name), "\r\n")
		if value == "" {
			unset = append(unset, name)
			return unsetMark
		}
		it.variables[name] = value
		if strings.Contains(text, `"`+match+`"`) { // a string in a command
			return strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(value)
		}
		return value
	})
	return expanded, unset
}

// keepStored handles variables without a value. They are an error unless the server has a value that it can keep.
func (s *session) keepStored(it *item, field string, unset []string, isStored bool) error {
	if !isStored {
		return invalid(field, "the environment variable %s is not set", strings.Join(unset, " or "))
	}
	for _, name := range unset {
		s.notef("%s is not set, so the stored value of %s stays in the %s.", name, field, it)
	}
	return nil
}

// expandVisible expands a text that the server shows. If a variable has no value, the result is the first of the
// stored texts that equals the text in all other places.
func (s *session) expandVisible(it *item, field, text string, stored []string) (string, error) {
	expanded, unset := s.expand(it, text)
	if len(unset) == 0 {
		return expanded, nil
	}
	at := slices.IndexFunc(stored, matcherWithUnset(expanded))
	if err := s.keepStored(it, field, unset, at >= 0); err != nil {
		return "", err
	}
	return stored[at], nil
}

// matcherWithUnset returns a function that compares a stored text with an expanded one. Each unsetMark matches
// one parameter, path segment, string or word, depending on its place. If it matched more, deleting the text beside a
// variable would go unnoticed.
func matcherWithUnset(expanded string) func(stored string) bool {
	const parameter = `[^&#\s]+`
	pattern, err := regexp.Compile("^" + strings.NewReplacer(
		"="+unsetMark+"'", `=[^&#']+'`, // at the end of an argument of an execute command
		"="+unsetMark, "="+parameter, "&"+unsetMark, "&"+parameter, "?"+unsetMark, "?"+parameter,
		"/"+unsetMark, `/[^/?#\s]+`, `"`+unsetMark, `"(?:[^"\\]|\\.)+`, unsetMark, `\S+`,
	).Replace(regexp.QuoteMeta(expanded)) + "$")
	return func(stored string) bool { return err == nil && pattern.MatchString(stored) }
}

// expandSecrets expands the URL and the secret fields of the object o, which is at the given path of an item. It
// deletes a secret whose variable has no value, so that the server keeps the one that it has.
func (s *session) expandSecrets(it *item, o, stored object, path string, secrets []string) (err error) {
	if address := textOf(o["url"]); address != "" {
		o["url"], err = s.expandVisible(it, path+"url", address, []string{textOf(stored["url"])})
	}
	if err != nil {
		return err
	}
	for i := range secrets {
		field := secrets[i]
		if o[field] == nil {
			continue
		}
		var unset []string
		o[field], unset, err = s.expandSecret(it, path+field, o[field])
		if err == nil && len(unset) > 0 {
			delete(o, field)
			err = s.keepStored(it, path+field, unset, stored[field] != nil && stored["type"] == o["type"] && stored["url"] == o["url"])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// secretHeader matches the names of headers that usually carry credentials.
var secretHeader = regexp.MustCompile(`(?i)(authorization|api-?key|token|secret|password)$`)

// expandSecret expands a secret field, which is a text or an object of headers. The server can keep or replace the
// field only as a whole, so either all of its parts must be known, or none.
func (s *session) expandSecret(it *item, field string, value any) (expanded any, unset []string, err error) {
	parts := 0
	expand := func(field string, value any, isSecret bool) string {
		text := fmt.Sprint(cmp.Or(value, any("")))
		variables := len(variablesIn(text))
		if err == nil {
			err = checkScalar(field, value)
		}
		switch {
		case err != nil:
		case strings.ContainsRune(text, '\u00a0'): // nobody could see it in the stored secret
			err = invalid(field, "contains a non-breaking space; replace it with a normal space")
		case isSecret && variables == 0:
			err = invalid(field, "a secret must be a reference to an environment variable, such as ${MY_SECRET}")
		}
		text, missing := s.expand(it, text)
		parts += max(variables, 1)
		unset = append(unset, missing...)
		return text
	}
	if headers, isObject := value.(object); isObject {
		for _, name := range sortedKeys(headers) {
			headers[name] = expand(field+"."+name, headers[name], secretHeader.MatchString(name))
		}
	} else {
		value = expand(field, value, true)
	}
	if err == nil && len(unset) > 0 && len(unset) < parts {
		err = invalid(field, "the environment variable %s is not set, and the server cannot compare or change the rest "+
			"of this field without it", strings.Join(unset, " or "))
	}
	return value, unset, err
}

// minRedacted is the length from which a variable's value is hidden. Shorter values would match all over a text.
const minRedacted = 4

// redact replaces the values of the item's variables in a text by references.
func (it *item) redact(text string) string {
	names := sortedKeys(it.variables)
	slices.SortStableFunc(names, func(a, b string) int { return len(it.variables[b]) - len(it.variables[a]) })
	var pairs []string
	for _, name := range names {
		if value := it.variables[name]; len(value) >= minRedacted {
			pairs = append(pairs, value, "${"+name+"}")
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
