package admin

import (
	"errors"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// vendor is the prefix of the platform's own media types: vendor, a name, +json.
const vendor = "application/vnd.com.nsn.cumulocity."

// Names of media types, without the platform's prefix.
const (
	mediaOperation          = "operation"
	mediaOperations         = "operationcollection"
	mediaValues             = "lwm2mvaluecollection"
	mediaCredentials        = "lwm2mcredentials"
	mediaCredentialsList    = "lwm2mcredentialscollection"
	mediaRegistration       = "lwm2mdeviceregistration"
	mediaRegistrations      = "lwm2mdeviceregistrationcollection"
	mediaSuspension         = "lwm2msuspension"
	mediaMove               = "lwm2mmove"
	mediaRefusals           = "lwm2mrefusals"
	mediaDeviceObjects      = "lwm2mdeviceobjects"
	mediaRhythm             = "lwm2mrhythm"
	mediaFound              = "lwm2mdevicecollection"
	mediaCensus             = "lwm2mdevicecount"
	mediaMessages           = "lwm2mmessages"
	mediaRecording          = "lwm2mrecording"
	mediaRotated            = "lwm2mrotationcollection"
	mediaRegistrationSchema = "lwm2mdeviceregistrationschema"
	mediaStatus             = "status"
)

// mediaCapture is that of capture files.
const mediaCapture = "application/x-pcapng"

// acceptable reports that the client takes JSON, and whether it asked for the
// platform's own media types by name.
func acceptable(accept []string) (ok, named bool) {
	all := strings.Join(accept, ",")
	if all == "" {
		return true, false
	}
	for _, item := range strings.Split(all, ",") {
		kind, params, err := mime.ParseMediaType(item)
		if q, e := strconv.ParseFloat(params["q"], 64); err != nil || (e == nil && q == 0) {
			continue
		}
		switch {
		case kind == "*/*", kind == "application/*", kind == "application/json":
			return true, false
		case isVendor(kind):
			ok, named = true, true
		}
	}
	return ok, named
}

func isVendor(kind string) bool {
	return strings.HasPrefix(kind, vendor) && strings.HasSuffix(kind, "+json") || kind == "application/vnd.com.nsn.cumulocity+json"
}

// contentType is the media type of an answer called name.
func contentType(r *http.Request, name string) string {
	if _, named := acceptable(r.Header.Values("Accept")); named {
		return vendor + name + "+json;charset=UTF-8;ver=0.9"
	}
	return "application/json;charset=UTF-8"
}

// readBody reads a JSON body of at most platform.MaxBody bytes.
func readBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	return readBodyUpTo(w, r, platform.MaxBody)
}

// readBodyUpTo reads a JSON body of at most limit bytes.
func readBodyUpTo(w http.ResponseWriter, r *http.Request, limit int) ([]byte, error) {
	kind, params, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || (kind != "application/json" && !isVendor(kind)) {
		return nil, api.Refuse(api.ErrMediaType, "The Content-Type must be application/json, not %q.", r.Header.Get("Content-Type"))
	}
	if set := params["charset"]; set != "" && !strings.EqualFold(set, "utf-8") {
		return nil, api.Refuse(api.ErrMediaType, "The charset of the request body must be UTF-8, not %q.", set)
	}
	from, err := decompressBody(r, http.MaxBytesReader(w, r.Body, int64(limit)), limit)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(from)
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large), len(body) > limit:
		return nil, api.Refuse(api.ErrTooLarge, "The request body must not be larger than %d bytes.", limit)
	case err != nil:
		return nil, api.Refuse(api.ErrBadRequest, "The request body could not be read completely.")
	}
	return body, nil
}

// maxKey bounds an Idempotency-Key, in bytes.
const maxKey = 255

// repeatable lists the routes that read the header Idempotency-Key, for the OpenAPI document.
var repeatable = []string{
	"createManagedObject", "registerDevice", "createOperation", "createBulkOperation", "createCampaign", "retryCampaign", "runSchedule",
	"triggerBootstrap", "triggerUpdate", "createMeasurement", "updateAlarms",
	"deleteMeasurements", "deleteEvents", "deleteAlarms", "deleteOperations",
	"addChildDevices", "addChildAssets", "addChildAdditions", "removeChildDevices", "removeChildAssets", "removeChildAdditions",
}

// keyOf is the Idempotency-Key of a request to a collection.
func keyOf(r *http.Request, collection string, body []byte) (api.IdempotencyKey, error) {
	values := r.Header.Values("Idempotency-Key")
	if len(values) == 0 {
		return api.IdempotencyKey{}, nil
	}
	key := values[0]
	if len(values) > 1 || key == "" || len(key) > maxKey {
		return api.IdempotencyKey{}, api.Refuse(api.ErrBadRequest, "The header Idempotency-Key must occur only once, and must be 1 to %d bytes long.", maxKey)
	}
	return api.NewIdempotencyKey(access.Stored(callerOf(r).Tenant)+collection, key, body), nil
}
