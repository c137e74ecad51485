package users

import (
	"net/http"
	"net/url"

	"dormouse/node/api/preferences"
	"dormouse/node/ui/web"
)

// showViews lists all saved views. If saving a view has just failed, it shows the form again with the user's input.
func showViews(v *web.Visit) (web.View, error) {
	list := v.ListViews("")
	if v.PostForm.Get("do") == "save" {
		list.Page = v.PostForm.Get("page")
		list.Query = v.PostForm.Get("query")
		list.Name = v.PostForm.Get("name")
	}
	return web.View{Template: "views", Title: "Saved views", Section: "me", Data: list}, nil
}

func saveView(v *web.Visit) (string, error) {
	n := preferences.NewView{
		Name: v.FormText("name"), Page: v.PostFormValue("page"),
		Query: web.ViewQuery(v.PostFormValue("page"), v.PostFormValue("query")),
	}
	if v.PostForm.Has("pinned") {
		n.Pinned = new(true)
	}
	var saved preferences.View
	err := v.Do(http.MethodPost, preferences.ViewsPath, n, &saved)
	return saved.Address(), err
}

func pinView(v *web.Visit) (string, error) {
	pin := preferences.Pin{Pinned: new(v.PostFormValue("pinned") == "yes")}
	return web.LocalAddress(v.PostFormValue("back")), v.Do(http.MethodPut, postedViewPath(v), pin, nil)
}

func deleteView(v *web.Visit) (string, error) {
	return web.LocalAddress(v.PostFormValue("back")), v.Do(http.MethodDelete, postedViewPath(v), nil, nil)
}

func postedViewPath(v *web.Visit) string {
	return preferences.ViewsPath + "/" + url.PathEscape(v.PostFormValue("view"))
}
