package web

import (
	"net/http"
	"strings"

	"dormouse/node/api/access"
)

// IsLimited reports whether the signed-in user is limited to device groups.
func (v *Visit) IsLimited() bool { return v.User != nil && v.User.Scope.Limited() }

// CanInScope is like Can, for a feature that is also available to users who are limited to device groups.
// Can is always false for these users, so a page hides a feature from them unless it asks with CanInScope.
func (v *Visit) CanInScope(p access.Permissions) bool { return v.User.InScope().Permissions.Has(p) }

// Offers reports whether a menu shows an item to the user. A user who is limited to device groups sees only
// the items whose page is declared as InScope.
func (v *Visit) Offers(item MenuItem) bool { return v.offersBelow("", item) }

// OffersDeviceTab is like Offers, for a tab of a device's page.
func (v *Visit) OffersDeviceTab(tab MenuItem) bool { return v.offersBelow("devices/{id}/", tab) }

func (v *Visit) offersBelow(prefix string, item MenuItem) bool {
	if !v.IsLimited() {
		return v.Can(item.Needs)
	}
	pattern, _, _ := strings.Cut(prefix+item.Address, "?")
	return v.Site.Catalog.Pages[strings.TrimSuffix(pattern, "/")].InScope && v.CanInScope(item.Needs)
}

// limitedStartPage is the page that users who are limited to device groups see in place of the overview.
const limitedStartPage = "groups"

// turnAwayLimitedUser responds to a limited user who has asked for a page that is not declared as InScope.
func (s *Site) turnAwayLimitedUser(w http.ResponseWriter, v *Visit) {
	if v.URL.Path == Root {
		http.Redirect(w, v.Request, Root+limitedStartPage, http.StatusSeeOther)
		return
	}
	s.Render(w, v, errorView(NewError(http.StatusForbidden,
		"This page is not available to users who are limited to device groups.")))
}

// Limited reports whether the user is limited to device groups. Templates use it to hide links to pages that
// such a user cannot open.
func (f *Frame) Limited() bool { return f.visit != nil && f.visit.IsLimited() }
