package admin

import (
	"cmp"
	"encoding/json/v2"
	"net/http"
	"slices"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/preferences"
	"dormouse/node/service/settings"
)

const (
	mediaPreferences = "preferences"

	preferencesExample = `{"timeZone":"Europe/Berlin","theme":"dark"}`
	viewExample        = `{"name":"Low batteries","page":"devices","query":"q=battery:<10"}`
	pinExample         = `{"pinned":true}`
)

// ownPreferences holds the HTTP handlers for the calling user's preferences and saved views.
type ownPreferences struct{ store *settings.Preferences }

// PreferenceRoutes returns the API routes with which users read and change their own preferences and
// saved views.
func PreferenceRoutes(store *settings.Preferences) RouteSet {
	return RouteSet{ownPreferences{store}.routes}
}

func (p ownPreferences) routes(*site) []route {
	return inArea("user", []route{
		{id: "getPreferences", method: "GET", path: preferences.Path, serve: authenticated(p.get), scope: neutral,
			summary: "Show your preferences and saved views", answer: preferencesSchema},
		{id: "updatePreferences", method: "PUT", path: preferences.Path, serve: authenticated(withParsedBody(platform.ParseFragments, p.update)), scope: neutral,
			summary: "Change your preferences; omitted fields keep their values", body: schemaOf[preferences.Change]("PreferencesChange", preferenceNotes),
			example: preferencesExample, answer: preferencesSchema},
		{id: "saveView", method: "POST", path: preferences.ViewsPath, serve: authenticated(withJSON(p.saveView)), scope: neutral,
			summary: "Save a view, replacing any view with the same page and name", body: schemaOf[preferences.NewView]("NewView", viewNotes).enum("page", viewPages),
			example: viewExample, answer: viewSchema},
		{id: "pinView", method: "PUT", path: preferences.ViewsPath + "/{view}", serve: authenticated(withInput(viewID, p.pinView)), scope: neutral,
			summary: "Pin a saved view to the overview, or unpin it", body: schemaOf[preferences.Pin]("ViewPin", nil), example: pinExample, answer: viewSchema},
		{id: "deleteView", method: "DELETE", path: preferences.ViewsPath + "/{view}", serve: authenticated(withInput(viewID, p.deleteView)), scope: neutral,
			summary: "Delete a saved view"},
	})
}

const viewPages = preferences.PageDevices + " " + preferences.PageData + " " + preferences.PageMap

var (
	preferenceNotes = notes{
		"timeZone":      "A time zone name, such as Europe/Berlin. If empty, the browser's time zone is used.",
		"theme":         "The color theme: light or dark. If empty, the system's theme is used.",
		"deviceColumns": "The columns of the device list. If empty, the default columns are shown.",
	}
	viewNotes         = notes{"query": "The query string of the page.", "pinned": "True if the view is shown on the overview page."}
	viewSchema        = schemaOf[preferences.View]("View", viewNotes).enum("page", viewPages)
	preferencesSchema = schemaOf[preferences.Preferences]("Preferences", preferenceNotes)
)

func (p ownPreferences) get(_ http.ResponseWriter, r *http.Request) (answer, error) {
	all, err := p.store.Get(r.Context(), callerOf(r))
	return jsonAnswer(mediaPreferences, all, err)
}

func (p ownPreferences) update(_ http.ResponseWriter, r *http.Request, fields platform.Fragments) (answer, error) {
	var change preferences.Change
	err := cmp.Or(decodeStrictJSON(fields.Without("views").Append(nil), &change), p.checkViewsUnchanged(r, fields.Get("views")))
	if err != nil {
		return answer{}, err
	}
	all, err := p.store.Change(r.Context(), callerOf(r), change)
	return jsonAnswer(mediaPreferences, all, err)
}

// checkViewsUnchanged accepts the field views of a request only if it is absent or repeats the saved views, so that a
// client can send back what it has read.
func (p ownPreferences) checkViewsUnchanged(r *http.Request, raw []byte) error {
	if raw == nil {
		return nil
	}
	stored, err := p.store.Get(r.Context(), callerOf(r))
	if err != nil {
		return err
	}
	var views []preferences.View
	err = json.Unmarshal(raw, &views, json.RejectUnknownMembers(true))
	if err != nil || !slices.Equal(views, stored.Views) {
		return api.Refuse(api.ErrUnprocessable, "The field views differs from your saved views. Omit it, and change the views at %s.", preferences.ViewsPath)
	}
	return nil
}

func (p ownPreferences) saveView(_ http.ResponseWriter, r *http.Request, n preferences.NewView) (answer, error) {
	saved, err := p.store.SaveView(r.Context(), callerOf(r), n)
	return jsonAnswer(mediaPreferences, saved, err)
}

func (p ownPreferences) pinView(w http.ResponseWriter, r *http.Request, id uint64) (answer, error) {
	var pin preferences.Pin
	if err := readStrictJSON(w, r, &pin); err != nil {
		return answer{}, err
	}
	if pin.Pinned == nil {
		return answer{}, api.Refuse(api.ErrUnprocessable, "The request body must have the field pinned, as in %s.", pinExample)
	}
	pinned, err := p.store.PinView(r.Context(), callerOf(r), id, *pin.Pinned)
	return jsonAnswer(mediaPreferences, pinned, err)
}

func (p ownPreferences) deleteView(_ http.ResponseWriter, r *http.Request, id uint64) (answer, error) {
	return answer{}, p.store.DeleteView(r.Context(), callerOf(r), id)
}

func viewID(r *http.Request) (uint64, error) {
	id, err := strconv.ParseUint(r.PathValue("view"), 10, 64)
	if err != nil {
		return 0, api.Refuse(api.ErrNotFound, "You have no saved view %q.", r.PathValue("view"))
	}
	return id, nil
}
