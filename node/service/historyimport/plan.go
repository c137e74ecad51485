package historyimport

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/historyimport/source"
)

// maxNamedDevices limits the devices whose names a plan looks up.
const maxNamedDevices = 20

// Import is a file that has been received, with the plan for its readings. Its user must call either Run or Discard.
type Import struct {
	// Plan has the devices whose stored values would be replaced.
	Plan api.Plan

	service  *Service
	to       Tenant
	file     *tempFile
	request  Request
	replaced map[ids.Object]int // see job.replaced
}

// Receive reads a file for a tenant, and finds out which stored values it would replace. The caller has checked the
// user's permissions.
func (s *Service) Receive(ctx context.Context, to Tenant, body io.Reader, r Request) (*Import, error) {
	if err := checkQuota(ctx, to, r); err != nil { // a tenant whose quota is used up need not send the file
		return nil, err
	}
	file, err := s.newTempFile()
	if err != nil {
		return nil, err
	}
	i := &Import{service: s, to: to, file: file, request: r, replaced: map[ids.Object]int{}}
	err = receive(file, body)
	if err == nil && r.Replace && !r.DryRun && !r.Sample {
		err = i.planReplacing(ctx)
	}
	if err != nil {
		i.Discard()
		return nil, err
	}
	return i, nil
}

func (i *Import) planReplacing(ctx context.Context) error {
	trial := i.request
	trial.DryRun = true
	report, err := i.run(ctx, trial, nil, Observer{Event: func(Event) error { return nil }})
	if err != nil || report.Replaced == 0 {
		return err
	}
	values := "values that differ"
	if report.Replaced == 1 {
		values = "value that differs"
	}
	effect := platform.Effect{
		Code:    EffectReplace,
		Message: fmt.Sprintf("The import would replace %d stored %s from the file, also in archives. This cannot be undone.", report.Replaced, values),
		Counts:  map[string]int64{"values": int64(report.Replaced), "devices": int64(len(i.replaced))},
	}
	i.Plan.Versions = map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(i.replaced)) {
		var m platform.ManagedObject
		if len(effect.Devices) < maxNamedDevices {
			m, err = i.to.Directory.Object(ctx, id)
			if err != nil {
				return err
			}
			effect.Devices = append(effect.Devices, m.Name)
		}
		i.Plan.Targets = append(i.Plan.Targets, api.DeviceTarget(id, m.Name))
		i.Plan.Versions[id.String()] = strconv.Itoa(i.replaced[id]) // the file limits this number, so it does not keep growing
	}
	i.Plan.Effects = []platform.Effect{effect}
	return nil
}

// Run stores the readings. It replaces only values of the plan's devices, unless the sender has accepted EffectReplace
// in advance. That consent also covers the values that only an archive still has, which no plan can show.
//
// After an error, the report counts what has been stored so far. Nothing is stored unless the whole file can be read.
func (i *Import) Run(ctx context.Context, inAdvance api.Consent, o Observer) (Report, error) {
	defer i.Discard()
	if i.request.Sample {
		sample, err := source.TakeSample(ctx, i.file.file, i.file.size)
		file := source.Description{Columns: []source.Column{}}
		return Report{DryRun: true, File: file, FirstProblems: []source.Problem{}, Causes: []Cause{}, Sample: sample}, err
	}
	return i.run(ctx, i.request, inAdvance, o)
}

// Discard deletes the file.
func (i *Import) Discard() { i.file.discard() }
