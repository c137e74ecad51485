package endpoint

import (
	"testing"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
)

// storedDiary returns the committed diary of the world's device.
func (w *world) storedDiary() diary.Device {
	d, err := ReadDiary(w.store, w.shard.ID, w.env.Key.Endpoint(testName), w.now)
	if err != nil {
		w.t.Fatal(err)
	}
	return d
}

func (w *world) diaryCount(kind diary.Kind) (n uint64) {
	for _, t := range w.storedDiary().Tallies {
		if t.Kind == kind {
			n += t.Count
		}
	}
	return n
}

func (w *world) copyHeardHours() {
	var fx Effects
	err := w.shard.CopyHeardHours(w.now, w.e.id, &fx)
	if err != nil {
		w.t.Fatal(err)
	}
	w.commitWithReplies(&fx)
	w.shard.SetHoursCopied(w.now)
}

func (w *world) commitWithReplies(fx *Effects) {
	w.commit(fx)
	for _, reply := range fx.Replies {
		reply(nil)
	}
}

func (c *dtlsClient) mustSucceed(err error) {
	if err != nil {
		c.t.Error(err)
	}
}

func (c *dtlsClient) updateAfter(pause time.Duration) {
	c.now = c.now.Add(pause)
	c.play("update")
}

func TestMessagesLeaveTheDiaryToTheBackgroundJob(t *testing.T) {
	c := newDTLSClient(t, `{}`, "lwm2m=1.1")
	for range 5 {
		c.copyHeardHours()
		before := c.storedDiary()
		for range 20 {
			c.updateAfter(time.Hour)
		}
		if after := c.storedDiary(); string(after.Append(nil)) != string(before.Append(nil)) {
			t.Fatalf("an Update has written the diary: %+v", after)
		}
	}
	c.copyHeardHours()
	if d := c.storedDiary(); len(d.HeardHours()) != 101 {
		t.Errorf("the diary has %d hours", len(d.HeardHours()))
	}
}

func TestAMessageSavesHoursThatTheJobHasNotCopied(t *testing.T) {
	c := newDTLSClient(t, `{}`, "lwm2m=1.1")
	c.copyHeardHours()
	c.updateAfter(2 * time.Hour)
	c.updateAfter(48 * time.Hour)
	if d := c.storedDiary(); len(d.HeardHours()) != 2 {
		t.Errorf("the diary has the hours %v", d.HeardHours())
	}
}

func TestTheDiaryCountsWhatHappens(t *testing.T) {
	c := newDTLSClient(t, `{}`, "lwm2m=1.1")
	c.command("submit", "read /1/0/1")
	c.advance(5 * time.Minute)
	var first, second Effects // neither is committed when the other is made
	c.e.Handle(c.now, &Suspend{Suspended: true, Reply: c.mustSucceed}, &first)
	c.e.Handle(c.now, &Suspend{Reply: c.mustSucceed}, &second)
	c.commitWithReplies(&first)
	c.commitWithReplies(&second)
	for _, kind := range []diary.Kind{diary.FullHandshake, diary.Register, diary.UnansweredRequest, diary.Suspension, diary.Resumption} {
		if c.diaryCount(kind) == 0 {
			t.Errorf("the diary lacks kind %d: %+v", kind, c.storedDiary())
		}
	}
	if left := len(c.shard.diaries.uncommitted); left != 0 {
		t.Errorf("%d diaries stay in memory", left)
	}
}

func TestAMovedDeviceLeavesItsPastBehind(t *testing.T) {
	c := newDTLSClient(t, `{}`, "lwm2m=1.1")
	rejected := diary.Tallies{diary.Once(diary.Rejection, c.now)}
	c.now = c.now.Add(time.Minute)
	c.handle(&Move{Tenant: "north", Reply: c.mustSucceed})
	c.copyHeardHours()
	c.handle(&CountRejections{Tenant: "north", Tallies: rejected, Reply: c.mustSucceed})
	c.handle(&CountRejections{Tallies: diary.Tallies{diary.Once(diary.Rejection, c.now)}, Reply: c.mustSucceed})
	if d := c.storedDiary(); !d.Since.Equal(c.now) || len(d.Tallies)+len(d.HeardHours()) != 0 {
		t.Errorf("the new tenant gets %+v", d)
	}
}

func TestNothingRevivesTheDiaryOfARemovedDevice(t *testing.T) {
	c := newDTLSClient(t, `{}`, "lwm2m=1.1")
	var removal, copying Effects
	c.e.Handle(c.now, &Remove{Reply: func(_ []string, err error) { c.mustSucceed(err) }}, &removal)
	c.mustSucceed(c.shard.CopyHeardHours(c.now, c.e.id, &copying))
	c.commitWithReplies(&removal)
	c.commitWithReplies(&copying)
	c.copyHeardHours()
	c.handle(&CountRejections{Tallies: diary.Tallies{diary.Once(diary.Rejection, c.now)}, Reply: c.mustSucceed})
	if c.store.Count(wire.ClassDiary) != 0 {
		t.Errorf("the diary is %+v", c.storedDiary())
	}
}
