package backend

import (
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/internal/util/jsonobject"
)

// FieldErrors returns the rejected fields that a message of [Judge] names, or nil if it names none. It recognizes
// the form "FIELD: reason" of [jsonobject.Invalid], and the list that [RefuseFaults] writes.
//
// The fields must be recovered from the message, because a rejection travels between nodes only as its kind and
// its message (see [Describe]).
func FieldErrors(v Verdict, message string) (list []platform.FieldError) {
	if v.Status >= http.StatusInternalServerError {
		return nil
	}
	if field, reason, found := jsonobject.RejectedField(message); found {
		return []platform.FieldError{{Field: field, Reason: reason}}
	}
	if v.Kind != ErrUnprocessable {
		return nil
	}
	for fault := range strings.SplitSeq(strings.TrimSuffix(message, "."), "; ") {
		if field, reason, _ := strings.Cut(fault, " "); isConfigurationField(field) {
			list = append(list, platform.FieldError{Field: field, Reason: reason})
		}
	}
	return list
}

// isConfigurationField reports whether name is a JSON field of a device configuration, or a part of its server list.
func isConfigurationField(name string) bool {
	return name == "servers" || strings.HasPrefix(name, "servers[") ||
		slices.ContainsFunc(provision.Fields(), func(f provision.Field) bool { return f.Name == name })
}
