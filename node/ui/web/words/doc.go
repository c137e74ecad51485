// Package words formats times, numbers and other values as text for the pages of the web interface.
//
// Times use the 24-hour clock and the user's time zone. Numbers have thin spaces between thousands, and a space
// before the unit. The package also formats JSON values, chooses between singular and plural, and shortens long
// texts. All functions are pure.
package words
