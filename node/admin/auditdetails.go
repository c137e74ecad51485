package admin

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
)

var auditRecordSchema = &schema{name: "AuditRecord", parts: []*schema{
	schemaOf[platform.AuditDetails]("AuditDetails", notes{
		"":         "The values that the text of an audit record is made of.",
		"subject":  "What was changed: an API path, or a kind and a name such as user/ann.",
		"kind":     "The kind in the subject. Omitted for an API path.",
		"name":     "The name or ID in the subject.",
		"query":    "The query string of a request that selected by a filter.",
		"relation": "The relation that was changed, such as childAssets.",
		"childId":  "The child that was removed from the relation.",
		"address":  "The source address of the request.",
		"tokenId":  "The ID of the token that authenticated the request.",
	}),
}}

// auditDetailsOf returns the values from which shownEntry builds the text of an entry. The stored field What is
// either "KIND/NAME", or the path of a request with an optional query string.
func auditDetailsOf(e *access.Entry) platform.AuditDetails {
	d := platform.AuditDetails{Subject: e.What, Address: e.Source}
	if e.Token != 0 {
		d.TokenID = e.Token.String()
	}
	if kind, name, _ := strings.Cut(e.What, "/"); kind != "" {
		d.Kind = kind
		d.Name = cmp.Or(name, kind)
		return d
	}
	d.Subject, d.Query, _ = strings.Cut(e.What, "?")
	d.Name = nameInPath(d.Subject)
	rest, isBelowDevice := strings.CutPrefix(d.Subject, platform.DevicesPath+"/")
	if isBelowDevice && strings.HasPrefix(e.Activity, "device.") {
		d.Name = deviceOfAction(rest)
	}
	if at := strings.Index(d.Subject, "/child"); at >= 0 && strings.HasPrefix(e.Activity, "child.") {
		d.Relation, d.ChildID, _ = strings.Cut(d.Subject[at+1:], "/")
	}
	return d
}

// collectionSegments lists the path segments that are followed by the name of an item, and then perhaps by an action.
var collectionSegments = []string{"nodes", "shards", "decoders", "subscriptions"}

// nameInPath returns the name of the item that a path refers to, such as n1 for /cluster/nodes/n1/drain.
func nameInPath(path string) string {
	segments := strings.Split(path, "/")
	at := slices.IndexFunc(segments, func(s string) bool { return slices.Contains(collectionSegments, s) })
	if at >= 0 && at+1 < len(segments) {
		return segments[at+1]
	}
	return segments[len(segments)-1]
}

// deviceOfAction returns the endpoint name or ID in the end of a path, such as meter-7 for meter-7/release.
func deviceOfAction(path string) string {
	if at := strings.LastIndexByte(path, '/'); at >= 0 {
		path = path[:at]
	}
	if name, err := url.PathUnescape(path); err == nil {
		return name
	}
	return path
}
