package operations

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// harmfulRequests collects the effects for which the API has rejected the changes of selected devices. The user's confirmation
// applies to the whole selection, so the page must show their sum. It is safe for concurrent use.
type harmfulRequests struct {
	mu            sync.Mutex
	effects       map[string][]platform.Effect // by code
	confirmations []string
}

// collect notes an error that asks for a confirmation, and returns any other error.
func (h *harmfulRequests) collect(err error) error {
	plan := web.AsError(err).Plan()
	if plan == nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.effects == nil {
		h.effects = map[string][]platform.Effect{}
	}
	h.confirmations = append(h.confirmations, plan.Confirmation())
	for _, e := range plan.Effects {
		h.effects[e.Code] = append(h.effects[e.Code], e)
	}
	return nil
}

// asError returns an error with one effect for each code, or nil if no request was rejected.
func (h *harmfulRequests) asError(selected int) error {
	var sums []platform.Effect
	for _, code := range slices.Sorted(maps.Keys(h.effects)) {
		effects := h.effects[code]
		sum := platform.Effect{Code: code, Counts: map[string]int64{}}
		for _, e := range effects {
			for name, n := range e.Counts {
				sum.Counts[name] += n
			}
		}
		sum.Message = fmt.Sprintf("The change has been held back for %d of the %d selected devices. ", len(effects), selected)
		if len(effects) > 1 {
			sum.Message += describeCounts(sum.Counts) + "This is the effect on one of them: "
		}
		sum.Message += effects[0].Describe()
		sums = append(sums, sum)
	}
	if len(h.confirmations) == 0 {
		return nil
	}
	slices.Sort(h.confirmations)
	plan := &platform.Plan{Effects: sums, IsChanged: len(sums) == 0, Token: strings.Join(slices.Compact(h.confirmations), ",")}
	body := platform.Encode(platform.Fault{Unconfirmed: sums, Plan: plan})
	return &web.Error{Status: http.StatusConflict, Message: plan.Paragraphs()[0], Body: string(body)}
}

func describeCounts(counts map[string]int64) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s (%d)", name, counts[name]))
	}
	if len(parts) == 0 {
		return ""
	}
	return "In total, it affects their " + strings.Join(parts, " and ") + ". "
}
