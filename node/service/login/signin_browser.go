package login

import (
	"cmp"
	"strings"
)

// known maps substrings of a User-Agent header to the common names of browsers and operating systems.
// The first match wins, and the order matters because most browsers also name the browsers with which
// they are compatible.
var known = struct{ browsers, systems [][2]string }{
	browsers: [][2]string{{"Edg", "Edge"}, {"OPR/", "Opera"}, {"SamsungBrowser/", "Samsung Internet"}, {"Firefox/", "Firefox"}, {"FxiOS/", "Firefox"}, {"Chrome/", "Chrome"}, {"CriOS/", "Chrome"}, {"Safari/", "Safari"}, {"curl/", "curl"}, {"dormouse", "The command line"}},
	systems:  [][2]string{{"Android", "Android"}, {"iPhone", "iPhone"}, {"iPad", "iPad"}, {"Windows", "Windows"}, {"Mac OS X", "macOS"}, {"CrOS", "ChromeOS"}, {"Linux", "Linux"}},
}

// BrowserName returns a short description of a User-Agent header for the list of sessions, such as
// "Firefox on Linux".
func BrowserName(agent string) string {
	browser := find(known.browsers, agent)
	system := find(known.systems, agent)
	browser = cmp.Or(browser, "A browser")
	if system != "" {
		return browser + " on " + system
	}
	return browser
}

func find(names [][2]string, agent string) string {
	for _, name := range names {
		if strings.Contains(agent, name[0]) {
			return name[1]
		}
	}
	return ""
}
