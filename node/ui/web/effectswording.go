package web

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/web/words"
)

// The page that asks about effects repeats the user's request in the words of the submitted form.

// maxAskedRunes limits a value that the page repeats.
const maxAskedRunes = 300

// LabelledValue is one line of a FactList, such as a field of the submitted form as the user has seen it.
type LabelledValue struct{ Label, Value string }

// submittedForm returns the form of a view that the visit has posted, with the user's input. It returns an empty form if
// the view no longer has that form.
func (s *Site) submittedForm(v *Visit, origin View) *htmlForm {
	page, _ := s.frameFor(v, origin).render(origin.Template) // the question can be asked without the form's words
	return cmp.Or(postedForm(readForms(page), v.PostForm), new(htmlForm))
}

// askedFields returns the fields that the user has filled in. For an edit, it returns those that the user has changed.
// It leaves out secrets.
func (f *htmlForm) askedFields(v *Visit) (fields []LabelledValue) {
	isEdit := v.PostForm.Has(versionField)
	for _, c := range f.controls {
		if !c.isVisible() || c.has("data-secret") || secretFields.MatchString(c.name) || !IsEdited(v, c.name) {
			continue
		}
		value := c.shownValue(isEdit)
		last := len(fields) - 1
		switch {
		case value == "":
		case last >= 0 && fields[last].Label == c.caption():
			fields[last].Value += ", " + value
		default:
			fields = append(fields, LabelledValue{c.caption(), value})
		}
	}
	return fields
}

// shownValue returns the control's value in the page's words. An empty control has no words, unless namesEmpty is set.
func (c *control) shownValue(namesEmpty bool) string {
	_, wording := c.submitted()
	text := human.Clip(strings.TrimSpace(strings.Join(wording, ", ")), maxAskedRunes)
	isSwitch := c.kind == "checkbox" && !c.isGrouped
	at, err := time.Parse("2006-01-02T15:04", text)
	switch {
	case c.kind != "textarea" && err == nil: // a field for a time
		return words.Clock{Now: at}.Stamp(at)
	case isSwitch && text != "":
		return "yes"
	case isSwitch && namesEmpty:
		return "no"
	case !c.isCheckable() && namesEmpty:
		return cmp.Or(text, "empty")
	}
	return text
}

// pressedLabel returns the label of the button that has posted the form, or "".
func (f *htmlForm) pressedLabel(posted url.Values) string {
	at := slices.IndexFunc(f.buttons, func(c *control) bool { return slices.Contains(posted[c.name], c.get("value")) })
	if at < 0 {
		at = slices.IndexFunc(f.buttons, func(c *control) bool { return c.name == "" })
	}
	if at < 0 {
		return ""
	}
	return strings.TrimSuffix(oneLine(f.buttons[at].text), "…")
}

// confirmingLabel returns the label of the button that accepts a plan, given the label of the button that has led to it.
func confirmingLabel(plan *platform.Plan, pressed string) string {
	isErasure := len(plan.Effects) == 1 && plan.Effects[0].Code == api.EffectEraseData
	switch {
	case isErasure && plan.Effects[0].Counts["measurements"] > 0:
		return "Erase " + words.Count(plan.Effects[0].Counts["measurements"], "measurement")
	case pressed == "":
		return "Make this change"
	case !strings.Contains(pressed, " ") && len(plan.Effects) > 0:
		return pressed + " anyway"
	}
	return pressed
}
