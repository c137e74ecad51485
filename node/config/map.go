package config

import "dormouse/node/service/geo"

var mapSettings = under(httpTopic,
	setting{name: "map-tiles", form: "URL", help: "tile server from which browsers load the map background, " +
		"such as https://tiles.example.com/{z}/{x}/{y}.png; " +
		"with off, maps show only the built-in country outlines",
		set: setMapTiles, show: func(c *Config) string { return orOff(c.MapTiles) }},
	texts("map-attribution", "TEXT", "attribution for --map-tiles, shown as plain text below each map; if not set, "+
		"maps show the name of the tile server", func(c *Config) *string { return &c.MapAttribution }),
)

func setMapTiles(c *Config, s string) error {
	c.MapTiles = unlessOff(s)
	if c.MapTiles == "" {
		return nil
	}
	_, err := geo.TileOrigin(s)
	return err
}
