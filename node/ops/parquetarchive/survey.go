package parquetarchive

import (
	"context"
	"fmt"

	"dormouse/codec/series"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
)

// surveyOrSkip is survey, but leaves a partition to the next run if the node cannot describe its readings.
func (r *run) surveyOrSkip(ctx context.Context, p *partition) error {
	err := r.survey(ctx, p)
	if err == nil {
		return nil
	}
	p.isUnsurveyed = true
	return r.survive(ctx, fmt.Errorf("tenant %s was not archived: %w", p.Name, err))
}

// survey makes those days of a partition due whose readings have changed in the cluster.
func (r *run) survey(ctx context.Context, p *partition) error {
	current, err := r.Feed.Periods(ctx, p.Tenant)
	if err != nil {
		return err
	}
	p.dropPeriodsExcept(current.Periods)
	for i, period := range current.Periods {
		r.Progress(Comparing, p.Name, i, len(current.Periods))
		if known, isKnown := p.Periods[period.Period]; isKnown && known == period.Fingerprint {
			continue
		}
		days, err := r.Feed.Days(ctx, p.Tenant, period.Period)
		if err != nil {
			return err
		}
		p.adoptDigests(period.Period, &days)
	}
	p.forgetDaysWithoutPeriod()
	return nil
}

// dropPeriodsExcept forgets the periods that the cluster no longer has. Their first and last days may continue in other
// periods, and then have new digests.
func (p *partition) dropPeriodsExcept(current []api.ArchivePeriod) {
	exists := map[series.Bucket]bool{}
	for _, period := range current {
		exists[period.Period] = true
	}
	for b := range p.Periods {
		if !exists[b] {
			delete(p.Periods, b)
			first, last := retraction.DaysOf(b)
			p.doubtPeriodsOf(first)
			p.doubtPeriodsOf(last)
		}
	}
}

func (p *partition) adoptDigests(period series.Bucket, current *api.ArchiveDays) {
	put(&p.Periods, period, current.Fingerprint)
	digests := map[day]uint64{}
	for _, d := range current.Days {
		digests[d.Day] = d.Digest
	}
	first, last := retraction.DaysOf(period)
	for d := first; d <= last; d++ {
		known := p.Days[d]
		switch {
		case digests[d] == 0 && (known == nil || !known.IsDue): // the cluster has nothing to add
			delete(p.Days, d)
		case known == nil || known.Digest != digests[d]:
			p.makeDue(d).Digest = digests[d]
		}
	}
}
