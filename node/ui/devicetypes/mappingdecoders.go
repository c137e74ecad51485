package devicetypes

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// decoderFilterField is the name of the form field that holds the device filter of a decoder.
func decoderFilterField(decoder string) string { return "filter." + decoder }

// decodersToForm puts the decoders of a mapping into its form.
func decodersToForm(decoders []api.MappedDecoderAction, f url.Values) {
	for _, d := range decoders {
		f.Add("decoder", d.Decoder)
		f.Set(decoderFilterField(d.Decoder), d.Filter)
		if d.DecodeEmpty {
			f.Add("decodeEmpty", d.Decoder)
		}
	}
}

// formToDecoders returns a custom action for each decoder that is selected in the mapping form.
func formToDecoders(f url.Values) (actions []json.RawMessage) {
	for _, name := range f["decoder"] {
		name = strings.TrimSpace(name)
		if name != "" {
			d := api.MappedDecoderAction{
				Decoder:     name,
				Filter:      strings.TrimSpace(f.Get(decoderFilterField(name))),
				DecodeEmpty: slices.Contains(f["decodeEmpty"], name),
			}
			actions = append(actions, json.RawMessage(words.EncodeJSON(d)))
		}
	}
	return actions
}

// decoderOption is a decoder that the user can select in the mapping form.
type decoderOption struct {
	api.MappedDecoderAction
	FilterField string
	Chosen      bool
}

// decoderOptions returns an option for each decoder of the tenant, filled in from the form's values.
func decoderOptions(v *web.Visit, f url.Values) (list []decoderOption, err error) {
	all, err := decoderList(v)
	for _, d := range all {
		action := api.MappedDecoderAction{
			Decoder:     d.Name,
			Filter:      f.Get(decoderFilterField(d.Name)),
			DecodeEmpty: slices.Contains(f["decodeEmpty"], d.Name),
		}
		list = append(list, decoderOption{action, decoderFilterField(d.Name), slices.Contains(f["decoder"], d.Name)})
	}
	return list, err
}

// reachLine describes the devices whose payloads a decoder would receive. Doubtful is set if the result is
// probably unintended: no device matches, or a decoder without a filter applies to several models.
type reachLine struct {
	Text     string
	Doubtful bool
}

// maxNamedModels limits the models that a reachLine names.
const maxNamedModels = 5

func describeReach(r *api.DecoderReach) reachLine {
	if r.Devices == 0 && r.Exact {
		return reachLine{r.Decoder + " currently receives no payloads, because it applies to no device.", true}
	}
	models := slices.SortedFunc(maps.Keys(r.Models), func(a, b string) int {
		return cmp.Or(cmp.Compare(r.Models[b], r.Models[a]), cmp.Compare(a, b))
	})
	var named []string
	rest := r.Devices
	for _, model := range models[:min(len(models), maxNamedModels)] {
		label := cmp.Or(words.ClipForSentence(model), "unknown model")
		named = append(named, words.Number(int64(r.Models[model]))+" × "+label)
		rest -= r.Models[model]
	}
	devices := words.Count(int64(r.Devices), "device")
	kinds := words.Count(int64(len(models)), "model")
	if rest > 0 {
		named = append(named, words.Count(int64(rest), "other device"))
		kinds = "more than " + words.Count(maxNamedModels, "model")
	}
	if !r.Exact {
		devices = "at least " + devices
	}
	line := reachLine{Text: r.Decoder + " receives the payloads of " + devices + "."}
	if len(named) > 0 {
		line.Text = r.Decoder + " receives the payloads of " + devices + " of " + kinds + ": " +
			strings.Join(named, ", ") + "."
	}
	line.Doubtful = r.Filter == "" && len(models) > 1
	if line.Doubtful {
		line.Text += " If these models use different payload formats, restrict the decoder with a filter."
	}
	return line
}
