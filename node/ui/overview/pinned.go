package overview

import (
	"dormouse/node/api/preferences"
	"dormouse/node/ui/web"
)

// The overview shows the user's pinned views. It computes no chart itself: the browser loads each
// one from the page "data/small" afterwards.

// maxPinnedCharts limits the charts on the overview. Further views are links.
const maxPinnedCharts = 6

// pinnedList is the pinned views as the overview shows them.
type pinnedList struct {
	Charts, Links []pinnedView
}

type pinnedView struct {
	Name, Address, PageName string
	Small                   string // URL of its small chart
}

func newPinnedList(v *web.Visit) (list pinnedList) {
	for _, saved := range v.SavedViews() {
		if !saved.Pinned {
			continue
		}
		pinned := pinnedView{
			Name:     saved.Name,
			Address:  saved.Address(),
			PageName: web.ViewPageNames[saved.Page],
			Small:    web.Root + "data/small?" + saved.Query,
		}
		if saved.Page == preferences.PageData && v.Can(web.DataPermissions) && len(list.Charts) < maxPinnedCharts {
			list.Charts = append(list.Charts, pinned)
		} else {
			list.Links = append(list.Links, pinned)
		}
	}
	return list
}
