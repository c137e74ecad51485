package operations

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/client"
	"dormouse/node/service/devicechange"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// maxPlannedAtOnce is the size of a selection above which the page computes a plan only when the user asks for it.
	maxPlannedAtOnce = 2000
	// maxProgressPause limits the pause between two lines of progress, which doubles after each line.
	maxProgressPause = 30 * time.Second

	planField  = "plan"          // the token of the plan that the form shows
	inputField = "planned-input" // a digest of the arguments of that plan
)

// changeResult is the data of the page that follows a change which was slow or has not fully succeeded.
type changeResult struct {
	Summary     string
	Problems    []string
	List        string
	IsContinued bool // the beginning of the page has been sent, with the progress
}

// chosenChange returns the change that the URL names, or else the first.
func chosenChange(v *web.Visit) *devicechange.Change {
	at := slices.IndexFunc(devicechange.All, func(c *devicechange.Change) bool { return c.Name == v.URL.Query().Get("kind") })
	return devicechange.All[max(at, 0)]
}

const noSelection = "To choose devices, tick them in the device list, or enter a filter there. The filter * selects all devices."

// lacksSelection reports whether the URL has neither ticked devices, nor a filter with a condition, nor the filter for all devices.
func lacksSelection(v *web.Visit) bool {
	params := v.URL.Query()
	filter, err := deviceview.ParseFilter(v)
	asksForAll := slices.Contains(strings.Fields(params.Get("q")), platform.AllDevices)
	return !params.Has("device") && err == nil && filter == platform.AllDevices && !asksForAll
}

// changeRequest returns the API request for the selection in the URL, and for the arguments in the form.
func changeRequest(v *web.Visit, c *devicechange.Change) (path string, a devicechange.Arguments, err error) {
	if lacksSelection(v) {
		return "", nil, web.InvalidInput("Nothing was changed, because no device is selected.")
	}
	query := url.Values{"device": v.URL.Query()["device"]}
	if query["device"] == nil {
		filter, err := deviceview.ParseFilter(v)
		if err != nil {
			return "", nil, err
		}
		query = url.Values{"filter": {filter}}
	}
	if fleetview.IncludesUnknown(v) {
		query.Set("includeUnknown", "true")
	}
	a, err = readChangeArguments(v, c)
	return c.Path() + "?" + query.Encode(), a, err
}

// showSelectionChange shows the form for a change. Its button first asks for the plan, and then accepts the plan that is shown.
func showSelectionChange(v *web.Visit) (web.View, error) {
	c := chosenChange(v)
	if result, isDone := v.FormResult.(*changeResult); isDone {
		return web.View{Template: "change-result", Title: c.Title, Section: "devices", Data: result}, nil
	}
	if err := v.User.Must(c.Needs); err != nil {
		return web.View{}, err
	}
	p := &bulkFormPage{Effect: c.Effect, Tabs: selectionTabs(v, c.Name)}
	if lacksSelection(v) {
		p.Sentence = c.Title
		p.List = web.DevicesURL(v.URL.Query().Get("q"))
		p.Warnings = []string{noSelection}
		return web.View{Template: "bulk-new", Title: p.Sentence, Section: "devices", Data: p}, nil
	}
	if err := p.Read(v, deviceview.MaxNamed); err != nil {
		return web.View{}, err
	}
	p.Sentence = c.Title + ": " + words.Count(p.Count, "selected device")
	if p.Count > 0 && len(p.Missing) == 0 {
		p.Form = web.NewChangeForm(v, "change", "Show the plan", "main", changeInputs(v, c)...)
	}
	needsInput := slices.ContainsFunc(c.Parameters, func(p devicechange.Parameter) bool { return p.IsRequired })
	isPlanWanted := v.Method == http.MethodPost || !needsInput && p.Count <= maxPlannedAtOnce
	if p.Form != nil && isPlanWanted && web.StreamOf(v.Request) == nil {
		err := p.addPlan(v, c)
		if err != nil && v.FormError == nil {
			v.FormError = web.AsError(err)
		}
	}
	return web.View{Template: "bulk-new", Title: p.Sentence, Section: "devices", Data: p}, nil
}

// addPlan shows the plan of a change, and makes the form accept it.
func (p *bulkFormPage) addPlan(v *web.Visit, c *devicechange.Change) error {
	path, a, err := changeRequest(v, c)
	if err != nil {
		return err
	}
	plan, err := v.API().Preview(v.Context(), http.MethodPost, path, a)
	if err != nil {
		return err
	}
	shown := web.ShowPlan(v, plan)
	p.Plan = shown.Paragraphs[0] // the summary
	p.Warnings = shown.Paragraphs[1:]
	count := int64(plan.TargetCount)
	if count == 0 && len(p.Form.Inputs) == 0 {
		p.Form = nil
	}
	if count == 0 {
		return nil
	}
	style := "main"
	if c.IsHarmful {
		style = "red"
	}
	p.Sentence = v.Clock.ReadableTimes(c.Describe(count, a))
	inputs := append(changeInputs(v, c), web.HiddenInput(planField, shown.Confirmation), web.HiddenInput(inputField, web.DigestOf(a)))
	p.Form = web.NewChangeForm(v, "change", p.Sentence, style, append(inputs, web.ConfirmInputs(count, "")...)...)
	return nil
}

// changeSelection applies the plan that the form has shown. If there is none for the form's input, the page shows it first.
func changeSelection(v *web.Visit) (next string, err error) {
	c := chosenChange(v)
	path, a, err := changeRequest(v, c)
	if err != nil {
		return "", err
	}
	if web.WantsCommand(v) {
		v.Command = (&web.APIChange{Method: http.MethodPost, Path: path, Body: a}).Curl(v)
		return "", web.ErrShowFormAgain
	}
	if v.FormText(planField) == "" || v.FormText(inputField) != web.DigestOf(a) {
		return "", web.ErrShowFormAgain
	}
	if err := web.CheckTypedCount(v, ""); err != nil {
		return "", err
	}
	v.Request = v.WithContext(client.Confirm(v.Context(), v.FormText(planField)))
	result, err := applyChange(v, c, path, a)
	if err != nil {
		return "", err
	}
	if len(result.Problems) > 0 || result.IsContinued {
		v.FormResult = result
		return "", web.ErrShowFormAgain
	}
	v.Outcome.Message = result.Summary
	return result.List, nil
}

// applyChange sends the request for a change, and shows its progress. It returns an error if nothing was changed.
func applyChange(v *web.Visit, c *devicechange.Change, path string, a devicechange.Arguments) (*changeResult, error) {
	result := &changeResult{List: web.DevicesURL(v.URL.Query().Get("q"))}
	var last devicechange.Event
	failures := 0
	pause := 2 * time.Second
	due := time.Now().Add(pause)
	err := v.PostJSONForLines(path, devicechange.MediaEvents, a, func(line []byte) {
		last = devicechange.Event{}
		_ = json.Unmarshal(line, &last) // a response without a report counts as interrupted
		if last.Failure != nil {
			failures++
		}
		if last.Failure != nil && failures <= devicechange.MaxFailures {
			result.Problems = append(result.Problems, last.Failure.Endpoint+": "+last.Failure.Message)
		}
		if last.Progress != nil && time.Now().After(due) {
			v.ShowProgress(c.Title, "devices", last.Progress.String())
			pause = min(2*pause, maxProgressPause)
			due = time.Now().Add(pause)
		}
	})
	if err != nil {
		return nil, err
	}
	if failures > devicechange.MaxFailures {
		result.Problems = append(result.Problems, fmt.Sprintf("The change has also failed for %s.", human.Count(failures-devicechange.MaxFailures, "more device")))
	}
	result.IsContinued = v.HasShownProgress()
	report, err := last.Result()
	if err != nil {
		result.Summary = "The change is not complete"
		result.Problems = slices.Insert(result.Problems, 0, words.Capitalize(err.Error()))
		return result, nil
	}
	result.Summary = v.Clock.ReadableTimes(report.Summary)
	return result, nil
}
