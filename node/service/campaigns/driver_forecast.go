package campaigns

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/singleflight"

	"dormouse/codec/ids"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

var sampleWaves = owner.New("sampleCampaignWaves", owner.Again, (*driver).sampleWaves)

const (
	// forecastSample is the approximate number of devices per wave that a forecast examines.
	forecastSample = 250
	// awaitForecastFor is how long Get waits for a forecast. A slower forecast continues for up to
	// forecastTimeout, and is cached for the next Get.
	awaitForecastFor = 150 * time.Millisecond
	forecastTimeout  = 10 * time.Second
	// forecastCost is the cost that a campaign's forecast declares to the listing.Counts cache, which keeps
	// expensive results longer. With this value, a forecast stays cached for at least 5 s.
	forecastCost = 25_000
)

type forecastCache struct {
	kept    listing.Counts[*rollout.Forecast]
	running singleflight.Group
}

// forecast returns the cached or newly computed forecast of a campaign in progress. It returns nil if
// the campaign has no forecast, or if the forecast is not ready within awaitForecastFor.
func (c Campaigns) forecast(ctx context.Context, j *Job) *rollout.Forecast {
	course := j.Campaign
	cache := &c.s.forecasts
	if !course.Selected || course.IsOver() {
		return nil
	}
	key := fmt.Sprintf("%s %d %d %d", c.s.Tenant, j.ID, course.Revision, len(course.Opened))
	if kept, found := cache.kept.Get(key); found {
		return kept
	}
	made := cache.running.DoChan(key, func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forecastTimeout)
		defer cancel()
		forecast, err := c.makeForecast(ctx, j)
		if err == nil {
			cache.kept.Put(key, forecast, forecastCost+course.Tally.All().Open())
		}
		return forecast, err
	})
	select {
	case result := <-made:
		return result.Val.(*rollout.Forecast)
	case <-time.After(awaitForecastFor):
		return nil
	}
}

type waveSampleArgs struct {
	Address
	Waves int `json:"waves"` // the number of waves, including the canary
	Limit int `json:"limit"` // the maximum number of devices per wave
}

// makeForecast samples the unfinished devices of each wave from all shards and computes the campaign's
// forecast from them.
func (c Campaigns) makeForecast(ctx context.Context, j *Job) (*rollout.Forecast, error) {
	samples := make([][]rollout.Facts, 1+len(j.Campaign.Plan.Waves))
	ofShards, err := CallEach(ctx, c.s, sampleWaves, j.Shards, func(shard ids.Shard) waveSampleArgs {
		return waveSampleArgs{j.In(shard), len(samples), 1 + forecastSample/len(j.Shards)}
	})
	if err != nil {
		return nil, err
	}
	for _, ofShard := range ofShards {
		for wave, facts := range ofShard {
			samples[wave] = append(samples[wave], facts...)
		}
	}
	return j.Campaign.Forecast(time.Now(), samples, c.imageSize(ctx, imageURL(j.Prototype))), nil
}

// sampleWaves samples a campaign's devices in one shard for a forecast. For each wave, it returns the
// properties of up to a.Limit devices that may still be told to install.
func (s *driver) sampleWaves(ctx context.Context, at owner.Here, a *waveSampleArgs) (samples [][]rollout.Facts, err error) {
	p := campaignShard{s, at, a.Job}
	if err := s.CatchUp(ctx, at); err != nil {
		return nil, err
	}
	samples = make([][]rollout.Facts, a.Waves)
	for wave := range samples {
		var devices []ids.Object
		for _, bin := range rollout.UntriedBins {
			more, err := p.firstInIndex(indexPrefix(bin, wave), 0, a.Limit-len(devices))
			if err != nil {
				return nil, err
			}
			devices = append(devices, more...)
		}
		if samples[wave], err = s.campaignFleet().CampaignFacts(ctx, at, devices, nil); err != nil {
			return nil, err
		}
	}
	return samples, nil
}
