package api

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/msgcode"
)

// RefuseField is like [Refuse] for a request with one invalid field. The formatted text is the reason.
func RefuseField(kind error, field, format string, args ...any) error {
	return Refuse(kind, "%v", msgcode.RejectField(field, fmt.Sprintf(format, args...)))
}

// RejectedFields returns the invalid fields that an error names, or nil if it names none.
func RejectedFields(err error) []platform.FieldError {
	v, message := Judge(err)
	if fields := DetailsOf(err).Fields; len(fields) > 0 && v.Status < http.StatusInternalServerError {
		return fields
	}
	return recoverFields(v, message)
}

// DetailsOf returns the fields that an error of [Refuse] carries. The result is empty for other errors.
func DetailsOf(err error) msgcode.Details {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r.details
	}
	return msgcode.Details{}
}

// WithDetails adds the details that another node has sent to an error of [Described]. It returns other errors unchanged.
func WithDetails(err error, details msgcode.Details) error {
	if r, ok := err.(*refusal); ok {
		return &refusal{kind: r.kind, sentence: r.sentence, details: details}
	}
	return err
}

// recoverFields returns the rejected fields that a message of [Judge] names, or nil if it names none. It is for
// rejections that carry only a message.
func recoverFields(v Verdict, message string) (list []platform.FieldError) {
	if v.Status >= http.StatusInternalServerError {
		return nil
	}
	list = msgcode.RecoverField(message)
	if list != nil || v.Kind != ErrUnprocessable {
		return list
	}
	return msgcode.RecoverSettings(message, isConfigurationField)
}

// isConfigurationField reports whether name is a JSON field of a device configuration, or a part of its server list.
func isConfigurationField(name string) bool {
	return name == "servers" || strings.HasPrefix(name, "servers[") ||
		slices.ContainsFunc(provision.Fields(), func(f provision.Field) bool { return f.Name == name })
}
