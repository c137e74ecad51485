package web

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/ui/web/words"
	"dormouse/node/view/groupedit"
)

// A field with the attribute data-choices suggests groups or series while the user types. The script forms.js asks the
// address in that attribute for the matches, so a page does not grow with the number of groups.

const (
	groupChoicesPath  = Root + "choices/groups"
	seriesChoicesPath = Root + "choices/series"
	// maxSuggestions limits the matches in one response.
	maxSuggestions = 50
)

// suggestion is one match in the response to forms.js.
type suggestion struct {
	Value string `json:"value"`
	Label string `json:"label,omitempty"`
}

// LoadGroups reads the device groups that the user may see in a tenant, or in their own if tenant is "".
func LoadGroups(v *Visit, tenant string) (groupedit.Tree, error) {
	return groupedit.Load(contextIn(v, tenant), v.API())
}

// contextIn returns the context for the user's requests in a tenant, or in their own if tenant is "".
func contextIn(v *Visit, tenant string) context.Context {
	by := *v.User
	if tenant != "" && v.Can(access.PlatformAdmin) { // nobody else may act in another tenant
		by.Tenant = tenant
	}
	return api.As(v.Context(), &by)
}

// GroupText returns how a field shows a group: by its path, or by its ID if the path would not identify it.
func GroupText(tree groupedit.Tree, id string) string {
	group, _ := tree.ByID(id)
	found, err := tree.Find(group.Path)
	if err != nil || found.ID != id {
		return id
	}
	return group.Path
}

// ChosenGroups returns the IDs of the groups in a posted field, which has one group on each line. See LoadGroups for
// the tenant.
func ChosenGroups(v *Visit, tenant, field string) ([]string, error) {
	ids := []string{}
	if v.FormText(field) == "" {
		return ids, nil
	}
	tree, err := LoadGroups(v, tenant)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(v.FormText(field)) {
		if strings.TrimSpace(line) == "" {
			continue
		}
		group, err := tree.Lookup(contextIn(v, tenant), v.API(), strings.TrimSpace(line))
		if err != nil {
			return nil, InvalidField(field, "%v", AsError(err).Wording())
		}
		ids = append(ids, group.ID)
	}
	return ids, nil
}

func loadSeries(v *Visit, filter string) (list fleetseries.SeriesList, err error) {
	query := url.Values{}
	if filter != "" {
		query.Set("q", filter)
	}
	err = v.Get(fleetseries.SeriesPath, query, &list)
	return list, err
}

// CheckSeries returns an error if the user has entered a series that none of the devices which match a search filter has
// reported. It accepts any series if these devices have reported nothing yet, or if their series cannot all be listed.
func CheckSeries(v *Visit, field, filter string) error {
	name := v.FormText(field)
	if name == "" || !IsEdited(v, field) {
		return nil
	}
	list, err := loadSeries(v, filter)
	isComplete := err == nil && !list.Truncated && list.Counting == 0 && len(list.Missing) == 0
	isReported := slices.ContainsFunc(list.Series, func(s fleetseries.SeriesCount) bool { return s.Series == name })
	if !isComplete || isReported || len(list.Series) == 0 {
		return nil
	}
	return InvalidField(field, "None of these devices has reported the series “%s”. Choose one that they report, such as “%s”.",
		name, list.Series[0].Series)
}

func sendGroupChoices(v *Visit, w http.ResponseWriter) error {
	tree, err := LoadGroups(v, v.FormValue("tenant"))
	if err != nil {
		return err
	}
	matches := []suggestion{}
	for _, row := range tree {
		if len(matches) < maxSuggestions && containsFold(row.Path, v.FormValue("text")) {
			matches = append(matches, suggestion{Value: row.Path})
		}
	}
	return sendJSON(w, matches)
}

func sendSeriesChoices(v *Visit, w http.ResponseWriter) error {
	list, err := loadSeries(v, v.FormValue("q"))
	if err != nil {
		return err
	}
	matches := []suggestion{}
	for _, s := range list.Series {
		if len(matches) < maxSuggestions && containsFold(s.Series, v.FormValue("text")) {
			matches = append(matches, suggestion{s.Series, words.Count(int64(s.Devices), "device")})
		}
	}
	return sendJSON(w, matches)
}

func containsFold(text, part string) bool {
	return strings.Contains(strings.ToLower(text), strings.ToLower(strings.TrimSpace(part)))
}

func sendJSON(w http.ResponseWriter, body any) error {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // an error means that the browser has disconnected
	return nil
}
