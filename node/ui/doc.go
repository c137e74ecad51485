// Package ui is the web interface. The server renders whole pages, so they work without scripts.
// Pages get their data from the HTTP API through package client, inside the process and as the
// signed-in user. So a page cannot show or do anything that the API would refuse that user.
//
// A page is a function that loads and formats data, and a template in pages/. Its Go file declares
// it in init, together with its menu items. A form posts to the page's own URL. While a page is
// open, an event stream renders it again and sends the live parts that changed.
package ui
