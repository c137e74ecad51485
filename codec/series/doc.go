// Package series defines the stored keys and encodings of measurements, events and alarms
// (docs/formats/series.md). It uses these terms:
//
//	row     one measurement: the number of its shape, and a value for each series
//	shape   the structure that similar measurements share: type, fragments, series and units
//	chunk   up to MaxChunk rows of one device, encoded column by column
//	batch   decoded rows and chunks of one device, for reading many of them
//
// Rows are written individually as devices report them. When a time span (Bucket) has ended, its rows
// are packed into chunks, in which a value takes about two bytes. Values keep the precision with which
// they arrived: decimals and 64-bit integers are stored exactly.
package series
