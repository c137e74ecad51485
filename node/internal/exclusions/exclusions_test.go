package exclusions

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/words"
	"dormouse/internal/attributes"
	"dormouse/node/backend"
	"dormouse/node/internal/groupnames"
)

func find(_ context.Context, s words.Search, _ backend.Page) (found backend.Found, err error) {
	tree := groupnames.Tree{1: {Name: "North"}, 2: {Name: "Hospital", Parents: []ids.Object{1}}, 3: {Name: "Empty"}}
	groups, err := tree.Resolve(&s, format.Sixth)
	for _, d := range []words.Device{
		{Name: "ward", Hardware: "M200", Groups: []ids.Object{2}, Attributes: attributes.Read([]byte(`{"use":"care"}`))},
		{Name: "north-1", Serial: "cell:7", Groups: []ids.Object{1}},
	} {
		if s.Match(&d, groups, time.Time{}) {
			found.Count.Total++
		}
	}
	return found, err
}

// want requires one warning that contains a text, or none if the text is empty.
func want(t *testing.T, filter string, got Result, text string, isMistake bool) {
	t.Helper()
	if len(got.Warnings) != min(len(text), 1) || !strings.Contains(strings.Join(got.Warnings, ""), text) ||
		errors.Is(got.Mistake, backend.ErrUnprocessable) != isMistake {
		t.Errorf("%q: %q, %v; want %q", filter, got.Warnings, got.Mistake, text)
	}
}

func TestCheck(t *testing.T) {
	for filter, warning := range map[string]string{
		"": "", "*": "", "hw:M20O": "", "north -ward": "", "-attr.use:care -hw:m2*": "", `attr.use:""`: "",
		`-North -"cell:7"`: "", "-group:Nope": "", "-batery:<10 -x": "",

		"-hw:M20O": "-hw:M20O", "hw!=M20O": "-hw:M20O", "-ward,old": "“-old”", "-fw:2.0": "-fw:2.0",
		"-state:suspended": "suspended", "-attr.use:home": "home", "-attr.done:*": "done", `attr.done:""`: "done",
		"-attr.usage:care": `attribute "usage"`, "attr.usage!=care": `attribute "usage"`,
		"-group:Empty": "Empty", `-"region:north"`: "region", "-urn:imei:1": "urn", "-node-7": "node-7",
	} {
		want(t, filter, Check(t.Context(), find, filter, filter), warning, false)
	}
	for filter, reason := range map[string]string{
		"-North/Hospital": "exclude group:North/Hospital?", "-ward,hospital": "exclude group:hospital?",
		`-"group:Hospital"`: "exclude group:Hospital?", "-group：Hospital": "exclude group:Hospital?",
		`-"(hw:M200)"`: "exclude hw:M200?", "-ward,hw:M200": "exclude hw:M200?",
		"-ward\u200b": `"ward\u200b"`, "-hw:\ufeffM200": "invisible",
	} {
		want(t, filter, Check(t.Context(), find, filter), reason, true)
	}
}

func TestCheckSpared(t *testing.T) {
	for filter, warning := range map[string]string{
		"": "", "hw:M200": "", "ward -fw:2.0": "", "hw:M200,M30O": "“hw:M30O”", "ward north": "“ward north”",
	} {
		want(t, filter, CheckSpared(t.Context(), find, filter), warning, false)
	}
	want(t, "Hospital", CheckSpared(t.Context(), find, "Hospital"), "group:Hospital", true)
}

func TestIncompleteSearchRejectsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		gaps      backend.Gaps
		lasts     time.Duration
		warning   string
		isMistake bool
	}{
		"read in time":  {backend.Gaps{Counting: 1}, time.Second, "Did you mean", true},
		"read too late": {backend.Gaps{Counting: 1}, time.Hour, "could not check", false},
		"node down":     {backend.Gaps{Missing: []backend.MissingShards{{}}}, time.Second, "could not check", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			withGaps := func(ctx context.Context, s words.Search, p backend.Page) (backend.Found, error) {
				if time.Since(began) < c.lasts {
					return backend.Found{Gaps: c.gaps}, nil
				}
				return find(ctx, s, p)
			}
			want(t, name, Check(ctx, withGaps, "-Hospital"), c.warning, c.isMistake)
		})
	}
}
