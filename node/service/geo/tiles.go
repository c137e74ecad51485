package geo

import (
	"errors"
	"net/url"
	"regexp"
	"strings"
)

var (
	// tileOrigin matches the origins that can be listed in a content security policy. IPv6 addresses
	// cannot be listed there.
	tileOrigin       = regexp.MustCompile(`^https?://[a-zA-Z0-9-]+(\.[a-zA-Z0-9-]+)*(:[0-9]{1,5})?$`)
	tilePlaceholders = strings.NewReplacer("{z}", "0", "{x}", "0", "{y}", "0", "{-y}", "0", "{r}", "")
)

// TileOrigin validates the URL template of a map tile server and returns its origin, such as
// "https://tiles.example.com". The origin is safe to insert into a content security policy.
func TileOrigin(template string) (string, error) {
	has := func(part string) bool { return strings.Contains(template, part) }
	if has("{s}") {
		return "", errors.New("{s} is not supported, because pages may load tiles from one host only; replace it with a fixed subdomain such as \"a\"")
	}
	if !has("{z}") || !has("{x}") || !has("{y}") && !has("{-y}") {
		return "", errors.New("the URL must contain {z}, {x} and {y}, as in https://tiles.example.com/{z}/{x}/{y}.png")
	}
	filled := tilePlaceholders.Replace(template)
	if strings.ContainsAny(filled, "{}") {
		return "", errors.New("the URL must not contain placeholders other than {z}, {x}, {y}, {-y} and {r}")
	}
	scheme, rest, _ := strings.Cut(template, "://")
	host, _, _ := strings.Cut(rest, "/")
	origin := scheme + "://" + host
	if _, err := url.Parse(filled); err != nil || !tileOrigin.MatchString(origin) {
		return "", errors.New("the URL must begin with https:// or http://, followed by a host name or an IPv4 address, and must not contain credentials")
	}
	return origin, nil
}
