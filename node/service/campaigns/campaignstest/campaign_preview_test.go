package campaignstest_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
)

func (w *world) previewOf(targets, more string) (rollout.Preview, error) {
	p, err := rollout.ParsePlan(fmt.Appendf(nil, `{%s,"targets":%s%s}`, read, targets, more))
	w.ok(err)
	return w.jobs.Campaigns().Preview(w.Context(), p, 0)
}

func TestPreviewExaminesEachKindOfTargets(t *testing.T) {
	scenario(t, func(w *world) {
		north, south, relays := w.meters("north", 8), w.meters("south", 2), w.relays(1)
		group := w.group(slices.Concat(north[:4], south, relays)...)
		nested := w.group(group, north[0], north[7])
		for targets, want := range map[string]string{
			fmt.Sprintf(`{"groupId":%s}`, nested):             "8 = 5 + [{The device does not meet the requirement “north”. 2} {The device is not an LwM2M device. 1}]",
			`{"filter":"*"}`:                                  "10 = 8 + [{The device does not meet the requirement “north”. 2}]",
			`{"filter":"west"}`:                               "0 = 0 + []",
			fmt.Sprintf(`{"groupId":%s}`, group):              "7 = 4 + [{The device does not meet the requirement “north”. 2} {The device is not an LwM2M device. 1}]",
			fmt.Sprintf(`{"deviceIds":[%s,%[1]s]}`, north[0]): "1 = 1 + []",
		} {
			v, err := w.previewOf(targets, `,"requires":"north"`)
			if got := fmt.Sprintf("%d = %d + %v", v.Total, v.Fit, v.Unfit); err != nil || got != want || v.Estimated || v.Absent != v.Fit {
				t.Errorf("%s: %s, want %s; %+v, %v", targets, got, want, v, err)
			}
		}
		for _, targets := range []string{`{"groupId":5}`, `{"deviceIds":[5]}`, `{"failedParentId":5}`} {
			if _, err := w.previewOf(targets, ""); !errors.Is(err, api.ErrUnprocessable) {
				t.Errorf("%s: %v", targets, err)
			}
		}
	})
}

func TestPreviewOfManyDevicesIsAnEstimate(t *testing.T) {
	scenario(t, func(w *world) {
		w.meters("north", 1500)
		w.meters("south", 600)
		v, err := w.previewOf(`{"filter":"*"}`, `,"requires":"north"`)
		if err != nil || !v.Estimated || v.Total != 2100 || v.Fit < 1400 || v.Fit > 1600 || v.Fit+v.Unfit[0].Count != v.Total {
			t.Errorf("%+v, %v", v, err)
		}
	})
}

func TestForecastOfACampaignUnderWayAgreesWithItsPreview(t *testing.T) {
	scenario(t, func(w *world) {
		for _, id := range w.meters("north", 20) {
			w.ok(w.Do(w.Env.Shards.OfObject(id), func(now time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
				asleep := endpoint.Contact{LastContact: now, LastUpdate: now, Registered: true, Asleep: true, Lifetime: 3600}
				fx.Batch.Put(wire.ClassContact, wire.EndpointKey(id.Endpoint()), asleep.Append(nil))
			}, nil))
		}
		preview, err := w.previewOf(`{"filter":"*"}`, `,"waves":[]`)
		w.ok(err)
		campaigns, by := w.jobs.Campaigns(), &access.Principal{}
		c, err := campaigns.Create(w.Context(), by, preview.Plan, noKey)
		w.ok(err)
		_, err = campaigns.Start(w.Context(), by, c.ID)
		w.ok(err)
		pass(10 * time.Second)
		c, err = campaigns.Get(w.Context(), c.ID)
		w.ok(err)
		if c.Forecast == nil || c.Forecast.Most.Sub(preview.Forecast.Most).Abs() > time.Minute || !strings.Contains(c.Forecast.Text, "the soak time of 24h") {
			t.Errorf("%+v, but the preview had %+v", c.Forecast, preview.Forecast)
		}
	})
}

func TestPreviewWarnsOfAForeignURL(t *testing.T) {
	scenario(t, func(w *world) {
		w.meters("north", 1)
		p, err := rollout.ParsePlan([]byte(`{"firmware":{"version":"2","url":"coap://images.example/2.bin"},"targets":{"filter":"*"}}`))
		w.ok(err)
		v, err := w.jobs.Campaigns().Preview(w.Context(), p, 0)
		if err != nil || !strings.Contains(strings.Join(v.Warnings, " "), "external URL") {
			t.Errorf("%q, %v", v.Warnings, err)
		}
	})
}

// The records that it must not parse are broken here.
func TestListOfCampaignsUnderWayParsesNoOtherJob(t *testing.T) {
	scenario(t, func(w *world) {
		w.meters("north", 1)
		preview, err := w.previewOf(`{"filter":"*"}`, "")
		w.ok(err)
		campaigns := w.jobs.Campaigns()
		_, err = campaigns.Create(w.Context(), &access.Principal{}, preview.Plan, noKey)
		w.ok(err)
		for shard := range w.Env.Shards {
			w.ok(w.Do(ids.Shard(shard), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
				fx.Batch.Put(wire.ClassBulk, wire.BulkKey(wire.BulkJob, "", 2), []byte("\x01\x01plain"))
				fx.Batch.Put(wire.ClassBulk, wire.BulkKey(wire.BulkJob, "", 3), []byte("\x02\x01finished"))
			}, nil))
		}
		list, err := campaigns.List(w.Context(), []rollout.State{rollout.Draft, rollout.Running}, api.Page{Size: 10})
		if err != nil || len(list.Items) != 1 {
			t.Errorf("%+v, %v", list.Items, err)
		}
		if _, err := campaigns.List(w.Context(), []rollout.State{rollout.Ended}, api.Page{Size: 10}); !errors.Is(err, wire.ErrFields) {
			t.Errorf("the list of ended ones has not met the broken record: %v", err)
		}
	})
}

func TestPreviewNamesVersionsThatTheTargetsCannotOrder(t *testing.T) {
	scenario(t, func(w *world) {
		w.meters("south", 1)
		north := w.meters("north", 5)
		for i, version := range []string{"1.9", "1.11", "meter_v1.9", "1.10.M1"} {
			c, err := platform.ParseObjectChange(fmt.Appendf(nil, `{"c8y_Firmware":{"version":%q}}`, version))
			w.ok(err)
			_, err = w.Fleet.UpdateObject(w.Context(), north[i], c)
			w.ok(err)
		}
		v, err := w.previewOf(`{"filter":"north fw:<1.10"}`, "")
		const want = `The condition fw:<1.10 leaves out 3 devices that are running a firmware version that cannot be compared reliably: "1.10.M1", "meter_v1.9", unknown. ` +
			"To list these devices, search for north -fw:<1.10 fw:?1.10"
		if err != nil || v.Total != 1 || !slices.Contains(v.Warnings, want) {
			t.Errorf("%d devices, %q, %v", v.Total, v.Warnings, err)
		}
	})
}

func TestWordsForValuesAreCheckedBeforeTheyAreStored(t *testing.T) {
	scenario(t, func(w *world) {
		w.meters("north", 2)
		w.draft(`"targets":{"filter":"*"}`, "")
		refused := func(filter, want string) {
			_, ofPlan := w.previewOf(`{"filter":"west"}`, `,"waves":[{"filter":"`+filter+`"},{"percent":100}]`)
			_, ofExclusion := w.jobs.Campaigns().Exclude(w.Context(), somebody, 1, rollout.Exclusion{Filter: filter})
			_, ofBulk := w.jobs.Create(w.Context(), platform.BulkRequest{Selection: platform.BulkSelection{Filter: filter}, Prototype: []byte(`{"c8y_Restart":{}}`)}, "me", api.IdempotencyKey{})
			for _, err := range []error{ofPlan, ofExclusion, ofBulk} {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("%s: %v, want %q", filter, err, want)
				}
			}
		}
		refused("/0/0/5:*", "secret")
		if v, err := w.previewOf(`{"filter":"-/3/0/9:*"}`, `,"requires":"/3/0/9>20"`); err != nil || fmt.Sprint(v.Unfit) != "[{The device does not meet the requirement “/3/0/9:>20”. 2}]" {
			t.Errorf("%+v, %v", v, err)
		}
	})
}
