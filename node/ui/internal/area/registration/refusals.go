package ui

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

func init() {
	pages["devices/refused"] = page{show: showRefused}
	searchItems.add(menuItem{order: 30, name: "Refused devices", address: "devices/refused", needs: access.InventoryRead, keywords: "knocked refused rejected unknown wrong key"})
}

// maxRefusalRows bounds the rows of the page "Refused devices".
const maxRefusalRows = 100

// listenerNames holds the labels of the listeners that devices connect to.
var listenerNames = map[string]string{"coap": "CoAP", "coaps": "DTLS", "bootstrap": "Bootstrap"}

func showRefused(v *visit) (view, error) {
	list, err := v.recentRefusals(maxRefusalRows)
	return view{template: "refusals", title: "Refused devices", section: "devices", data: list}, err
}

// registerAddress returns the URL of the form for a new device, filled in from a refused attempt.
// It returns "" if adding the device would not help.
func registerAddress(r *backend.Refusal) string {
	if r.Cause == "other_name" && r.Endpoint != "" {
		return Root + "devices/new?" + url.Values{"endpoint": {r.Endpoint}, "securityMode": {"X509"}}.Encode()
	}
	if r.Cause != "unknown_endpoint" && r.Cause != "unknown_identity" {
		return ""
	}
	q := url.Values{"endpoint": {cmp.Or(r.Endpoint, r.Identity)}}
	switch bootstrap := r.Listener == "bootstrap"; {
	case bootstrap && r.Identity != "":
		q.Set("securityMode", "PSK_GENERATED")
		q.Set("bootstrapSecurityMode", "PSK")
		q.Set("bootstrapPskId", r.Identity)
	case bootstrap:
		q.Set("securityMode", "PSK_GENERATED")
	case r.Identity != "":
		q.Set("lwm2mPskId", r.Identity)
	default:
		q.Set("securityMode", "NO_SEC")
	}
	return Root + "devices/new?" + q.Encode()
}

var (
	leadingZeros = regexp.MustCompile(`(^|\D)0+(\d)`)
	decoration   = regexp.MustCompile(`^\s*urn:[a-z-]+:|[^\pL\pN]`)
)

// nearMiss reports whether two names differ only in case, punctuation, leading zeros or a URN
// prefix. A different digit does not count: that is the next device of a series.
func nearMiss(a, b string) bool {
	bare := func(name string) string {
		return decoration.ReplaceAllString(leadingZeros.ReplaceAllString(strings.ToLower(name), "$1$2"), "")
	}
	return a != b && bare(a) != "" && bare(a) == bare(b)
}
