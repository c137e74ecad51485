package fleetview

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// RejectionRow is a rejected connection attempt as pages show it.
type RejectionRow struct {
	When   words.Moment
	Who    string
	What   string // the listener (CoAP, DTLS, TCP, TLS or bootstrap) and the number of attempts
	From   string
	Why    string
	Add    string // link to the form that adds the device, or "" if that would not help
	Allow  string // link to the page that allows one plain bootstrap, or "" if that would not help
	Device string // link to the known device that the attempt matches
}

// Rejections holds the rows of recently rejected connection attempts.
type Rejections struct {
	Refusals []RejectionRow
	Missing  []api.Missing // nodes that did not report their rejected attempts
}

// LoadRejections reads up to limit rejected attempts, and names the nodes that did not report
// theirs.
func LoadRejections(v *web.Visit, limit int) (list Rejections, err error) {
	var all api.Refusals
	if err := v.Get(platform.RefusalsPath, nil, &all); err != nil {
		if web.IsNotFound(err) {
			return list, nil // this node does not record rejected attempts
		}
		return list, err
	}
	for _, r := range all.List[:min(limit, len(all.List))] {
		list.Refusals = append(list.Refusals, NewRejectionRow(v, &r))
	}
	list.Missing = all.Missing
	return list, nil
}

// NewRejectionRow describes a rejected attempt. It links to the device if that is known, and to the
// form that adds it otherwise.
func NewRejectionRow(v *web.Visit, r *api.Refusal) RejectionRow {
	row := RejectionRow{
		When: v.Clock.Moment(r.Time), Who: r.Endpoint, From: r.Address, Why: v.Clock.LocalTimes(explainRejection(r)), What: ListenerNames[r.Listener],
	}
	if row.Who == "" && r.Identity != "" {
		row.Who = "Key “" + r.Identity + "”"
	}
	row.Who = cmp.Or(row.Who, "Unknown")
	if r.Subject != "" {
		row.What += ", " + r.Subject
	}
	if r.Count > 1 {
		row.What += ", " + words.Count(int64(r.Count), "time")
	}
	if r.Cause == "bootstrap_closed" && v.Can(access.CredentialsWrite) {
		row.Allow = web.Root + "credentials/allow?" + url.Values{"endpoint": {r.Endpoint}}.Encode()
	}
	if r.Device != "" {
		row.Device = web.DeviceURL(r.Device, "messages")
	} else if v.Can(access.DeviceAdmin) {
		row.Add = registerAddress(r)
	}
	return row
}

// MaxRejectionRows limits the rows of the page "Rejected devices".
const MaxRejectionRows = 100

// ListenerNames holds the labels of the listeners that devices connect to.
var ListenerNames = map[string]string{
	"coap": "CoAP", "coaps": "DTLS", "bootstrap": "Bootstrap", "coap-tcp": "TCP", "coaps-tcp": "TLS",
}

// registerAddress returns the URL of the form for a new device, filled in from a rejected attempt.
// It returns "" if adding the device would not help.
func registerAddress(r *api.Refusal) string {
	if r.Cause == "other_name" && r.Endpoint != "" {
		return web.Root + "devices/new?" + url.Values{"endpoint": {r.Endpoint}, "securityMode": {"X509"}}.Encode()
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
	return web.Root + "devices/new?" + q.Encode()
}

var (
	leadingZeros           = regexp.MustCompile(`(^|\D)0+(\d)`)
	urnPrefixOrPunctuation = regexp.MustCompile(`^\s*urn:[a-z-]+:|[^\pL\pN]`)
)

// IsNearMiss reports whether two names differ only in case, punctuation, leading zeros or a URN prefix. Names
// that differ in a digit are not a near miss, because they usually belong to different devices that are
// numbered in sequence.
func IsNearMiss(a, b string) bool {
	normalize := func(name string) string {
		return urnPrefixOrPunctuation.ReplaceAllString(leadingZeros.ReplaceAllString(strings.ToLower(name), "$1$2"), "")
	}
	return a != b && normalize(a) != "" && normalize(a) == normalize(b)
}
