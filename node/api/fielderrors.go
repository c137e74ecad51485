package api

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/msgcode"
)

// RefuseField is like [Refuse] for a request with one invalid field. The formatted text is the reason.
func RefuseField(kind error, field, format string, args ...any) error {
	return Refuse(kind, "%v", msgcode.RejectField(field, platform.Messagef(format, args...)))
}

// FaultOf returns the message that [Judge] gives an error, with its code, its mentions and the invalid fields.
func FaultOf(err error) platform.Fault {
	v, message := Judge(err)
	d := DetailsOf(err)
	f := platform.Fault{Message: message, Code: d.Code, Mentions: d.Mentions}
	if v.Status >= http.StatusInternalServerError {
		return f
	}
	f.FieldErrors = d.Fields
	if len(d.Fields) > 0 || len(d.Mentions) == 0 {
		return f
	}
	// A message that begins with a mention rejects that field, if a colon follows or if the field is a device's setting.
	field := d.Mentions[0].Field
	reason, isRejected := strings.CutPrefix(message, field+": ")
	if isRejected {
		f.Code = string(msgcode.InvalidField)
	} else if v.Kind == ErrUnprocessable && isConfigurationField(field) {
		reason, isRejected = strings.CutPrefix(message, field+" ")
	}
	if isRejected {
		f.FieldErrors = []platform.FieldError{{Field: field, Reason: strings.TrimSuffix(reason, ".")}}
	}
	return f
}

// MessageOf returns the message that [Judge] gives an error, for use as an argument of another message.
func MessageOf(err error) *platform.Message {
	f := FaultOf(err)
	return &platform.Message{Text: f.Message, Code: f.Code, Mentions: f.Mentions}
}

// DetailsOf returns the details of the message that [Judge] gives an error.
func DetailsOf(err error) msgcode.Details {
	if err == nil {
		return msgcode.Details{}
	}
	_, message := Judge(err)
	r, isRefusal := errors.AsType[*refusal](err)
	if isRefusal && r.sentence == message {
		return r.details
	}
	m := SentenceOf(err).Part(message)
	return msgcode.Details{Code: m.Code, Mentions: m.Mentions}
}

// WithDetails adds the details that another node has sent to an error of [Described]. It returns other errors unchanged.
func WithDetails(err error, details msgcode.Details) error {
	if r, ok := err.(*refusal); ok {
		return &refusal{kind: r.kind, sentence: r.sentence, details: details}
	}
	return err
}

// isConfigurationField reports whether name is a JSON field of a device configuration, or a part of its server list.
func isConfigurationField(name string) bool {
	return name == "servers" || strings.HasPrefix(name, "servers[") ||
		slices.ContainsFunc(provision.Fields(), func(f provision.Field) bool { return f.Name == name })
}
