package device

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"dormouse/bench/device/objects"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// Product is what all devices of one kind share. It never changes, so that they
// may run on several goroutines.
type Product struct {
	options Options
	manner  *Manner
	models  map[lwm2m.Version]*generation
}

// generation is the product as it is in one enabler version.
type generation struct {
	profile *objects.Profile
	formats []lwm2m.Format // of answers, the best first
	takes   []lwm2m.Format // of requests
	prefers lwm2m.Format   // it asks a bootstrap server for this one
	lists   []lwm2m.Format // in its root link

	endDevice *objects.Profile // nil: it is no gateway
}

// NewProduct prepares devices. The error is a sentence about an option.
func NewProduct(o Options) (*Product, error) {
	m, found := FindManner(string(o.Like))
	if !found {
		return nil, fmt.Errorf("device: cannot imitate the client %q: it must be one of %v", o.Like, Likes)
	}
	o = o.withManner(m).withDefaults()
	if err := o.validate(); err != nil {
		return nil, err
	}
	p := &Product{options: o, manner: m, models: map[lwm2m.Version]*generation{}}
	for _, v := range []lwm2m.Version{lwm2m.V1_0, lwm2m.V1_1, lwm2m.V1_2} {
		if o.Version.Less(v) {
			break
		}
		profile, err := objects.NewProfileWithVersions(v, o.Objects, m.ObjectVersions)
		if err != nil {
			return nil, fmt.Errorf("device: cannot prepare a device with LwM2M version %s: %w", v, err)
		}
		p.models[v] = newGeneration(profile, o.Formats, m)
		if o.EndDevices > 0 {
			if err := p.models[v].addGateway(); err != nil {
				return nil, fmt.Errorf("device: cannot prepare a device with LwM2M version %s: %w", v, err)
			}
		}
	}
	return p, nil
}

// newGeneration finds the formats of a device: those that were given, else those of its manner,
// else those of its version.
func newGeneration(profile *objects.Profile, given []lwm2m.Format, m *Manner) *generation {
	v := profile.Version()
	if given != nil || m.Formats == nil {
		formats := supported(v, given)
		return &generation{profile: profile, formats: formats, takes: formats, prefers: formats[0], lists: given}
	}
	g := &generation{profile: profile, prefers: m.Preferred}
	for _, f := range m.FormatsIn(v) {
		if m.WriteOnly == 0 || f != m.WriteOnly || v == lwm2m.V1_0 {
			g.formats = append(g.formats, f)
		}
		if m.ReadOnly == 0 || f != m.ReadOnly {
			g.takes = append(g.takes, f)
		}
	}
	if v != lwm2m.V1_0 {
		g.lists = m.ListedFormats
	}
	return g
}

// supported are the formats of a device, the best first. Text and octet-stream
// belong to all of them (OMA Core 7.4).
func supported(v lwm2m.Version, given []lwm2m.Format) []lwm2m.Format {
	var out []lwm2m.Format
	switch {
	case given != nil:
		out = append(slices.Clone(given), lwm2m.FormatOpaque, lwm2m.FormatText)
	case v == lwm2m.V1_0:
		return []lwm2m.Format{lwm2m.FormatOpaque, lwm2m.FormatText, lwm2m.FormatTLV, lwm2m.FormatJSON}
	default:
		out = []lwm2m.Format{
			lwm2m.FormatSenMLCBOR, lwm2m.FormatSenMLJSON, lwm2m.FormatTLV,
			lwm2m.FormatCBOR, lwm2m.FormatOpaque, lwm2m.FormatText,
		}
	}
	if given == nil && !v.Less(lwm2m.V1_2) {
		out = append([]lwm2m.Format{lwm2m.FormatLwM2MCBOR}, out...)
	}
	return out
}

// Client is a device with that endpoint name, which registers at start. The seed
// makes all its random choices.
func (p *Product) Client(endpoint string, seed uint64, start time.Time) *Client {
	c := &Client{product: p, endpoint: endpoint, seed: seed, at: start}
	c.random = *rand.NewPCG(seed, 0)
	c.mids.Last = uint16(c.random.Uint64())
	c.up = exchange.NewClient(p.options.Params)
	c.become(start, p.options.Version)
	return c
}
