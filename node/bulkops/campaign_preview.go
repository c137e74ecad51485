package bulkops

import (
	"context"

	"dormouse/node/backend"
	"dormouse/node/internal/campaign"
)

type forecastCache struct{}

// Preview implements campaign.Service.
func (c Campaigns) Preview(ctx context.Context, p campaign.Plan) (campaign.Preview, error) {
	if _, err := c.prepare(ctx, nil, &p); err != nil {
		return campaign.Preview{}, err
	}
	return campaign.Preview{}, backend.Refuse(backend.ErrUnprocessable, "There is no preview.")
}

func (c Campaigns) forecast(context.Context, *job) *campaign.Forecast { return nil }
