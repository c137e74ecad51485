package registration

import (
	"maps"
	"net/url"
	"strings"
	"testing"
)

// parseEdit splits a query into a posted form and the stored settings, whose names begin with "was.".
func parseEdit(query string) (form url.Values, own map[string]string) {
	form, _ = url.ParseQuery(query)
	own = map[string]string{}
	for field := range form {
		name, isStored := strings.CutPrefix(field, "was.")
		if isStored {
			own[name] = form.Get(field)
		}
	}
	return form, own
}

func TestChangedSettings(t *testing.T) {
	const keyed = "was.securityMode=PSK&was.lwm2mPskId=a&lwm2mPskId=a&"
	for form, want := range map[string]map[string]string{
		"name=a&was.name=a&type=+b+":                   {"type": "b"},
		"was.logLevel=NONE&logLevel=":                  {"logLevel": ""},
		"was.securityMode=PSK&was.lwm2mPskId=a&name=b": {"name": "b"},
		"was.logLevel=NONE&unknown=1":                  {},
		keyed + "securityMode=PSK&lwm2mPskKey=":        {},
		keyed + "securityMode=PSK&lwm2mPskKey=0a+0b0c": {"lwm2mPskKey": "0a0b0c"},
		keyed + "securityMode=NO_SEC":                  {"securityMode": "NO_SEC", "lwm2mPskId": "", "lwm2mPskKey": ""},
		"was.bootstrapPskId=b&bootstrapPskId=":         {"bootstrapPskId": "", "bootstrapPskKey": ""},
	} {
		values, own := parseEdit(form)
		if got := changedSettings(values, own, settingFields(true)); !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", form, got, want)
		}
	}
}

func TestPairSilenceSettings(t *testing.T) {
	names := strings.NewReplacer("limit", silenceLimitField, "switch", silenceSwitchField)
	const own = "was.limit=30&was.switch=false&"
	for form, want := range map[string]string{
		"limit=&switch=":              "",
		"limit=30&switch=":            "switch=false&limit=30",
		"limit=30&switch=false":       "switch=false&limit=30",
		"limit=&switch=false":         "refused",
		"limit=0&switch=false":        "refused",
		"limit=30&switch=true":        "refused",
		own + "limit=40&switch=false": "switch=false&limit=40",
		own + "limit=&switch=false":   "switch=&limit=",
		own + "limit=30&switch=true":  "switch=true&limit=",
		own + "limit=30&switch=":      "switch=&limit=",
	} {
		posted, stored := parseEdit(names.Replace(form))
		changed, got := changedSettings(posted, stored, settingFields(false)), url.Values{}
		err := pairSilenceSettings(stored, changed)
		for name, value := range changed {
			got.Set(name, value)
		}
		if (err != nil) != (want == "refused") || err == nil && got.Encode() != names.Replace(want) {
			t.Errorf("%s: got %v, %v; want %s", form, changed, err, want)
		}
	}
}

func TestSettingsTakeDurations(t *testing.T) {
	form := url.Values{"registrationLifetime": {"2 hours"}, "lwm2mRequestTimeout": {"30 s"}, "disableTimeout": {"30"}, "name": {"5m"}}
	want := map[string]string{"registrationLifetime": "7200", "lwm2mRequestTimeout": "30000", "disableTimeout": "30", "name": "5m"}
	if got := changedSettings(form, nil, settingFields(true)); !maps.Equal(got, want) {
		t.Errorf("the changes are %v, want %v", got, want)
	}
}
