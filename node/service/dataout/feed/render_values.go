package feed

import (
	"encoding/base64"
	"math"
	"strconv"

	"dormouse/actors/changelog"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
	"dormouse/node/api/access"
)

// appendValues appends the JSON data of a message with a device's resource values to dst. The data has
// fields that identify the device, and the values as a SenML pack (RFC 8428). The pack sets a new base
// name and base time whenever the object instance or the time changes.
func appendValues(dst []byte, tenant string, c *changelog.Change) ([]byte, error) {
	set, err := changelog.ParseValues(c)
	if err != nil {
		return nil, err
	}
	o := object(dst).time("timestampDataReceived", c.Time).text("sourceOfData", set.Source.String())
	o = o.text("deviceId", c.Device.String()).text("tenantId", access.Named(tenant)).text("lwm2mEndpoint", c.Endpoint)
	dst = append(o.text("registrationId", set.Registration.String()).member("senMLMessage"), '[')
	for i, v := range set.Values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, '{')
		if instance := v.Path.Prefix(2); i == 0 || instance != set.Values[i-1].Path.Prefix(2) || !v.Time.Equal(set.Values[i-1].Time) {
			dst = append(instance.AppendTo(append(dst, `"bn":"`...)), `/","bt":`...)
			dst = append(nodes.AppendSeconds(dst, lwm2m.Stamp(v.Time.UnixNano())), ',')
		}
		dst = strconv.AppendUint(append(dst, `"n":"`...), uint64(v.Path.Resource()), 10)
		if v.Path.Len() == 4 {
			dst = strconv.AppendUint(append(dst, '/'), uint64(v.Path.ResourceInstance()), 10)
		}
		dst = appendValue(append(dst, '"'), v.Value).close()
	}
	return append(dst, "]}"...), nil
}

// appendValue adds the value field for v to a SenML record. NaN and infinite values are written as
// strings, because JSON numbers cannot represent them.
func appendValue(record object, v lwm2m.Value) object {
	switch v.Kind() {
	case lwm2m.KindFloat:
		switch f := v.Float64(); {
		case math.IsNaN(f):
			return record.text("vs", "NaN")
		case math.IsInf(f, 1):
			return record.text("vs", "Infinity")
		case math.IsInf(f, -1):
			return record.text("vs", "-Infinity")
		}
		record, _ = nodes.AppendFloat(record.member("v"), v.Float64()) // fails only for NaN and infinity, which are handled above
		return record
	case lwm2m.KindInteger, lwm2m.KindTime:
		return strconv.AppendInt(record.member("v"), v.Int(), 10)
	case lwm2m.KindUnsigned:
		return strconv.AppendUint(record.member("v"), v.Uint(), 10)
	case lwm2m.KindBoolean:
		return strconv.AppendBool(record.member("vb"), v.Bool())
	case lwm2m.KindOpaque:
		return record.text("vd", base64.RawURLEncoding.EncodeToString(v.Bytes()))
	case lwm2m.KindObjlnk:
		return record.text("vlo", v.Link().String())
	}
	return record.text("vs", v.Text())
}
