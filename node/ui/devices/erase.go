package devices

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/erasure"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// erasePage has the form that erases a device's history. The API's confirmation then shows the counts.
type erasePage struct {
	Device  *deviceview.Device
	Back    string
	Erasure *deviceview.ErasureNote
	Form    *web.ChangeForm

	until time.Time // the posted time
}

// erasedKinds lists the counts of an erasure's effect, with their labels.
var erasedKinds = []struct{ key, label string }{
	{"measurements", "Measurements"}, {"events", "Events"}, {"clearedAlarms", "Cleared alarms"}, {"operations", "Finished operations"},
	{"payloads", "Payloads"}, {"deadLetters", "Dead letters"}, {"lastValues", "Last values"},
}

// WordPlan lists what an erasure removes, and shortens its message to the consequences. It implements web.PlanWorder.
func (p erasePage) WordPlan(plan platform.Plan) (platform.Plan, web.FactList) {
	list := web.FactList{Heading: "This erases for good"}
	at := slices.IndexFunc(plan.Effects, func(e platform.Effect) bool { return e.Code == api.EffectEraseData })
	if at < 0 {
		return plan, list
	}
	add := func(label, value string) {
		list.Facts = append(list.Facts, web.LabelledValue{Label: label, Value: value})
	}
	var names []string
	for _, target := range plan.Targets {
		names = append(names, target.Name)
	}
	if more := plan.TargetCount - len(names); more > 0 {
		names = append(names, words.Number(int64(more))+" more")
	}
	add("History of", strings.Join(names, ", "))
	for _, kind := range erasedKinds {
		count := plan.Effects[at].Counts[kind.key]
		if count > 0 {
			add(kind.label, words.Number(count))
		}
	}
	add("Timeline", "All entries before that time")
	if count := plan.Effects[at].Counts[erasure.MisdatedCount]; count > 0 {
		add("With later dates", words.Number(count)+" of these measurements and events, which a fast clock has dated ahead")
	}
	add("In archives", "The older readings, at the next run of each archive")
	plan.Effects = slices.Clone(plan.Effects)
	plan.Effects[at].Message = "Data from before " + p.until.Format(time.RFC3339Nano) + " can never be stored again. " +
		"Open alarms, unfinished operations and the data of a gateway's end devices stay."
	return plan, list
}

var eraseActions = map[string]web.FormAction{"erase": web.ChangeAction(eraseDevice)}

func showErase(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.DeviceAdmin); err != nil {
		return web.View{}, err
	}
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return web.View{}, err
	}
	links, err := deviceview.LoadReplacement(v, d)
	if err != nil {
		return web.View{}, err
	}
	inputs := []web.Input{{
		Name: "until", Label: "Erase everything before", Type: web.TimeFieldType(v, "until"), Required: true,
		Hint: "In the time zone " + web.ZoneOf(v.Clock).String() + ". The next page shows what will be erased, and asks you to confirm.",
	}}
	if links.Replaces != nil {
		inputs = append(inputs, web.Input{
			Name: "replaced", Field: "includeReplaced", Label: "The devices that this one has replaced", Type: "radio", Required: true,
			Options: []web.InputOption{{Value: "include", Label: "Erase their history too"}, {Value: "spare", Label: "Keep their history"}},
			Hint:    "They are still in their groups, whose users can read whatever you keep.",
		})
	}
	form := web.NewChangeForm(v, "erase", "Erase the history…", "danger", inputs...)
	p := erasePage{Device: d, Back: web.DeviceURL(d.ID, ""), Erasure: deviceview.LoadErasure(v, d), Form: form}
	if v.Method == http.MethodPost {
		p.until, _ = web.ParseTimeField(v, "until") // a form with an invalid time gets no plan
	}
	return web.View{Template: "erase-device", Title: "Erase the history of " + d.Name, Section: "devices", Data: p}, nil
}

func eraseDevice(v *web.Visit) (web.APIChange, error) {
	until, err := web.ParseTimeField(v, "until")
	if err != nil {
		return web.APIChange{}, err
	}
	id := v.PathValue("id")
	return web.APIChange{
		Method: http.MethodPost, Path: platform.DeviceAddress(id, api.ErasureResource),
		Body: api.ErasureRequest{
			Until: until, Zone: until.Location().String(),
			IncludeReplaced: v.FormText("replaced") == "include", SpareReplaced: v.FormText("replaced") == "spare",
		},
		Next: web.DeviceURL(id, ""),
	}, nil
}
