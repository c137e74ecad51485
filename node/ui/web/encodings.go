package web

// Encoding is a code page, with the region that uses it.
type Encoding struct{ Name, Region string }

// Encodings lists the legacy code pages in which spreadsheets save CSV files.
var Encodings = []Encoding{
	{"windows-1252", "Western European"}, {"windows-1250", "Central European"}, {"windows-1251", "Cyrillic"},
	{"windows-1253", "Greek"}, {"windows-1254", "Turkish"}, {"windows-1255", "Hebrew"}, {"windows-1256", "Arabic"},
	{"windows-1257", "Baltic"}, {"windows-1258", "Vietnamese"}, {"windows-874", "Thai"}, {"shift_jis", "Japanese"},
	{"gbk", "Simplified Chinese"}, {"big5", "Traditional Chinese"}, {"euc-kr", "Korean"}, {"macintosh", "Western European on a Mac"},
}
