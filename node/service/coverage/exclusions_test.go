package coverage

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups"
)

func find(_ context.Context, s search.Search, _ api.Page) (found api.Found, err error) {
	tree := groups.Tree{1: {Name: "North"}, 2: {Name: "Hospital", Parents: []ids.Object{1}}, 3: {Name: "Empty"}}
	groups, err := tree.Resolve(&s)
	for _, d := range []search.Device{
		{Endpoint: "ward", Hardware: "M200", Groups: []ids.Object{2}, Attributes: attributes.Read([]byte(`{"use":"care"}`))},
		{Endpoint: "north-1", Serial: "cell:7", Groups: []ids.Object{1}},
		{Endpoint: "north-10", Hardware: "M100"},
	} {
		if s.Match(&d, groups, time.Time{}) {
			found.Count.Total++
			found.Devices = append(found.Devices, api.FoundDevice{Endpoint: d.Endpoint})
		}
	}
	return found, err
}

// want requires one warning that contains a text, or none if the text is empty. An action must need the given code.
func want(t *testing.T, filter string, got FilterResult, text, code string) {
	t.Helper()
	if len(got.Warnings) != min(len(text), 1) || !strings.Contains(strings.Join(got.Warnings, ""), text) {
		t.Errorf("%q: %q; want %q", filter, got.Warnings, text)
	}
	isRejected := len(got.Effects()) > 0
	err := api.Consent{code}.Require(got.Effects()...)
	if isRejected != (text != "" && code != "") || err != nil {
		t.Errorf("%q: rejected %t; after the confirmation of %q: %v", filter, isRejected, code, err)
	}
}

func TestCheck(t *testing.T) {
	for filter, warning := range map[string]string{
		"": "", "*": "", "hw:M20O": "", "north -ward": "", "-attr.use:care -hw:m2*": "", `attr.use:""`: "",
		`-North -"cell:7"`: "", "-group:Nope": "", "-batery:<10 -x": "", "-endpoint:ward": "", "north-1": "",
		"-state:suspended -alarm:major -battery:<0 -key:old -refused:* -desired:drifted -seen:>2d -waiting:>0": "",

		"-hw:M20O": "-hw:M20O", "hw!=M20O": "-hw:M20O", "-ward,old": "“-old”", "-fw:2.0": "-fw:2.0",
		"-attr.use:home": "home", "-attr.done:*": "done", `attr.done:""`: "done", "attr.usage!=care": "usage",
		"-group:Empty": "Empty", `-"region:north"`: "region", "-urn:imei:1": "urn", "-node-7": "node-7",
		"-North/Hospital": "North/Hospital", `-"group:Hospital"`: "group:Hospital", "-ward\u200b": "ward<U+200B>",
		"-endpoint:north": "-endpoint:north", "-/3/0/1:M20O": "M20O", "-/3303/0/5070:>8": "5070",
	} {
		want(t, filter, CheckFilter(t.Context(), find, filter, filter), warning, UnmatchedExclusion)
	}
}

func TestCheckAction(t *testing.T) {
	for filter, warning := range map[string]string{
		"north": "", "north-1*": "", "north-10": "", "north-1,north-10": "", "north-1 group:North": "", "endpoint:north-1": "",
		"north-1": "1 more, such as “north-10”", "ward,north-1": "“north-1” selects",
	} {
		want(t, filter, CheckAction(t.Context(), find, filter), warning, AmbiguousName)
	}
	want(t, "a missing name", CheckAction(t.Context(), find, "endpoint:ward,north-2"), "“north-2”", "")
}

func TestRedactedResultNamesNoDevice(t *testing.T) {
	redacted := CheckAction(t.Context(), find, "north-1 endpoint:north-2,north-1,north-10").Redacted()
	want(t, "an ambiguous name", redacted, "may select more devices", AmbiguousName)
	err := api.Consent{}.Require(redacted.Effects()...)
	if err == nil || strings.Contains(err.Error(), "north") {
		t.Errorf("the rejection must name no device: %v", err)
	}
	want(t, "an exact name", CheckAction(t.Context(), find, "endpoint:north-2").Redacted(), "", "")
}

func TestSelectingOnce(t *testing.T) {
	review := func(filter string) FilterResult {
		result, err := CheckAction(t.Context(), find, filter).SelectingOnce(t.Context(), find, filter)
		if err != nil {
			t.Fatal(err)
		}
		return result
	}
	effects := review("north-1 -hw:M20O").Effects()
	if len(effects) != 2 || effects[1].Code != UnmatchedExclusion || effects[1].Counts["devices"] != 2 {
		t.Errorf("two doubts: %+v", effects)
	}
	want(t, "a filter that selects no device", review("south -hw:M20O"), "excludes no device", "")
}

func TestExcludingTheInstalledVersionIsNoDoubt(t *testing.T) {
	for filter, warning := range map[string]string{"-fw:9.0": "", "-fw:>=9.0": "", "-fw:9.O": "9.O", "-fw:9.0,8.0": "8.0", "-hw:9.0": "hw:9.0"} {
		want(t, filter, CheckAction(t.Context(), find, filter).Installing("9.0"), warning, UnmatchedExclusion)
	}
	want(t, "no installation", CheckAction(t.Context(), find, "-fw:9.0").Installing(""), "9.0", UnmatchedExclusion)
}

func TestCheckSpared(t *testing.T) {
	for filter, warning := range map[string]string{
		"": "", "hw:M200": "", "ward -fw:2.0": "", "ward state:suspended": "",
		"hw:M200,M30O": "“hw:M30O”", "ward north": "“ward north”", "Hospital": "“Hospital”",
	} {
		want(t, filter, CheckSpared(t.Context(), find, filter), warning, UnmatchedExclusion)
	}
}

func TestIncompleteSearchIsDoubtful(t *testing.T) {
	for name, c := range map[string]struct {
		gaps    api.Gaps
		lasts   time.Duration
		warning string
	}{
		"read in time":  {api.Gaps{Counting: 1}, time.Second, ""},
		"read too late": {api.Gaps{Counting: 1}, time.Hour, "could not check"},
		"node down":     {api.Gaps{Missing: []api.MissingShards{{}}}, time.Second, "could not check"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			withGaps := func(ctx context.Context, s search.Search, p api.Page) (api.Found, error) {
				if time.Since(began) < c.lasts {
					return api.Found{Gaps: c.gaps}, nil
				}
				return find(ctx, s, p)
			}
			want(t, name, CheckFilter(ctx, withGaps, "-ward"), c.warning, UnmatchedExclusion)
		})
	}
}

func TestCheckActionCountsUnreadDevices(t *testing.T) {
	findWithUnread := func(ctx context.Context, s search.Search, p api.Page) (api.Found, error) {
		found, err := find(ctx, s, p)
		found.Unread = 700
		return found, err
	}
	for filter, warning := range map[string]string{"fw:<2.0": "700 devices", "-hw:M200": "700 devices", "group:North": ""} {
		want(t, filter, CheckAction(t.Context(), findWithUnread, filter, filter), warning, "")
	}
}
