package contactcache

import (
	"hash/maphash"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// alarmSeed is secret, so nobody can aim at another's alarm, and 64 bits identify a key.
var alarmSeed = maphash.MakeSeed()

func alarmID(key []byte) ids.Endpoint { return ids.Endpoint(maphash.Bytes(alarmSeed, key)) }

// Alarm returns a copy of the record of wire.ClassAlarm at a key, if it was written lately. A device
// that keeps an alarm open counts it up with each message. If found is false, only the store knows.
func (c *Cache) Alarm(key []byte) (record []byte, found bool) { return c.alarms.get(alarmID(key)) }

// Alarms only borrow what the contacts leave of the cache's share. No more come when seven eighths of it are
// in use, and all go at fifteen sixteenths.
func (c *Cache) uses(sixteenths int) bool {
	return 16*(c.records.pages+c.alarms.pages) >= sixteenths*c.records.pool.share()
}

func (c *Cache) changeAlarm(w *wire.Write) {
	switch id := alarmID(w.Key); {
	case w.Kind == wire.DeleteRange:
		c.alarms.clear()
	case w.Kind == wire.Delete || c.uses(14):
		c.alarms.remove(id)
	default:
		c.alarms.put(id, w.Value)
	}
}

// evictAlarms comes before contacts are added.
func (c *Cache) evictAlarms() {
	if c.alarms.pages > 0 && c.uses(15) {
		c.alarms.clear()
	}
}
