package endpoint

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"

	"dormouse/actors/campaign"
	"dormouse/actors/campaign/campaignwork"
	"dormouse/actors/desired"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// The server's own work in the model: the node around the endpoint, and those who start such work.

// allowOwnWork has the server do all that it does by itself.
func (m *trial) allowOwnWork() {
	c := &m.env.Config
	c.ReadAfterRegister, c.FirmwareProbation, c.RepairEvery, c.MaxQueued = true, 30*time.Second, time.Minute, 8
	m.env.After = func(string) string { return "read /3/0/9\nwrite /1/0/3 60\nread /1/0/1" }
	m.protocols(&datadriven.TestData{Input: `Device {"9":{"event":{"type":"b","text":"b"},"autoObserve":true}}`})
	m.env.Firmware, m.env.AskPermit = m, m.answerPermit
	m.env.Revision = func(string, int64) (desired.Revision, bool, error) { return meterProfile, true, nil }
}

// unlucky is a chance that the node fails the endpoint.
func (m *trial) unlucky(percent int) bool { return !m.device.kind && m.device.chance(percent) }

func (m *trial) ResolveImage(r firmware.ImageRequest) {
	m.device.offered = strings.TrimPrefix(r.URL, "coap://h/")
	answer := firmware.Resolved{Fetch: r.Fetch, Image: firmware.Image{Size: 2500, Ref: m.device.offered}}
	if m.unlucky(10) {
		answer.Err = &firmware.ImageError{Reason: "It is gone."}
	}
	m.mail = append(m.mail, &ImageResolved{r.Operation, answer})
}

func (m *trial) ReadImage(c *ImageChunk) {
	if m.unlucky(10) {
		c.Err = errors.New("the disk is busy")
	}
	m.mail = append(m.mail, c)
}

func (m *trial) ReleaseImage(h firmware.Holder, i firmware.Image) { m.hash("release", h, i) }

func (m *trial) DownloadURL(scheme string, _ wire.ReturnPath, _ string, t firmware.Token) string {
	m.download = t
	return scheme + "://server/image"
}

func (m *trial) answerPermit(ask PermitAsk) {
	m.hash("permit", ask)
	permit := campaign.Permit{Granted: true, Number: uint64(len(m.ops))}
	switch {
	case m.unlucky(20):
		permit = campaign.Permit{Wait: time.Minute, Why: campaign.WhyPaused}
	case m.unlucky(5):
		permit = campaign.Permit{Dismissal: &campaign.Dismissal{State: campaign.Skipped, Cause: campaign.Unfit}}
	}
	m.mail = append(m.mail, &PermitAnswered{ask, permit})
}

// deliver brings the answers of the node, or loses them.
func (m *trial) deliver() {
	for len(m.mail) > 0 {
		ev := m.mail[0]
		if m.mail = m.mail[1:]; !m.unlucky(10) {
			m.deed(ev)
		}
	}
}

// ownWork starts or disturbs some, or lets it advance.
func (m *trial) ownWork() {
	m.number++
	update := fmt.Sprintf("fwupdate meter;%d.0;coap://h/%[1]d.0", m.number)
	switch n := m.random.IntN(24); {
	case n < 10:
		m.calm()
	case n == 10:
		m.deed(&Submit{Text: update, Reply: m.replied()})
	case n == 11:
		m.deed(&Submit{Text: []string{"writeb /5/0/0 00ff00ff", "write /1/0/2 7", "delete /1/0", "coap put /1/0/2 text 8"}[m.random.IntN(4)], Reply: m.replied()})
	case n == 12:
		m.device.resources["1/0/2"] = "5"
		m.say(m.send("1/0/2"))
	case n < 19:
		m.join([]string{update, update, "", "", "write /1/0/1 60\nread /3/0/9", "read /3/0/9"}[n-13])
	case n == 19:
		d := campaign.Dismissal{State: campaign.Cancelled, Cause: campaign.Stopped, Forget: m.device.chance(30)}
		m.waiting++
		m.deed(&DismissFromCampaign{m.campaigns - m.random.Int64N(2), d, func(bool, error) { m.waiting-- }})
	case n < 22:
		m.deed(&KeepProfile{Revision: meterProfile, ReportOnly: m.device.chance(20), Reply: m.done()})
	case n == 22:
		m.deed(&StopKeeping{Reply: m.done()})
	case m.device.chance(30):
		m.deed(&Move{Tenant: []string{"", "north"}[m.random.IntN(2)], Reply: m.done()})
	}
}

// join makes the device a participant of a campaign for a command, or without one for a profile.
func (m *trial) join(command string) {
	m.campaigns++
	terms := campaign.Terms{Campaign: m.campaigns, Kind: campaign.Command, Started: m.now,
		Watch: 5 * time.Minute, SilentAfter: 5 * time.Minute, FailAfter: 30 * time.Minute, RetryAfter: []time.Duration{time.Minute}}
	if command == "" {
		terms.Kind, terms.Revision, terms.Keep = campaign.Profile, 1, m.device.chance(50)
	}
	m.waiting++
	m.deed(&JoinCampaign{Terms: terms, Operation: &Submit{Text: command}, Reply: func(bool, error) { m.waiting-- }})
}

// calm is a while in which network and device are well, so that long work comes to an end.
func (m *trial) calm() {
	m.device.kind = true
	for range 1 + m.random.IntN(4) {
		m.checkIn()
		m.pass(time.Duration(m.random.IntN(20)) * time.Second)
	}
	m.device.kind = false
}

// checkIn lets the device go on with its firmware, speak, and answer all that it is asked.
func (m *trial) checkIn() {
	if m.start(); m.device.resources["5/0/3"] == "1" {
		m.deed(&DownloadProgress{Token: m.download, Bytes: 2500, Reply: m.done()})
	}
	if m.start(); m.device.goOnWithFirmware() || !m.device.hears || !m.e.at.Registered {
		m.register()
	} else {
		m.say(m.request(coap.POST, "rd/"+ids.Location{Endpoint: m.e.id, Count: uint8(m.e.at.Count)}.String()))
	}
	m.comeToRest()
}

// checkOwnRecords compares the job, the parts and the kept profile with what is stored of them.
func (m *trial) checkOwnRecords(loaded *Endpoint) {
	records := func(e *Endpoint) (all []byte) {
		if j := e.firmware().Job(); j != nil {
			all = j.Append(all)
		}
		if k := e.profile().kept(); k != nil {
			all = k.Append(all)
		}
		return campaignwork.AppendParts(all, e.campaigns().Parts())
	}
	// Asking the endpoint itself would load records, and so change what it does next.
	if held := *m.e; !bytes.Equal(records(&held), records(loaded)) {
		m.fail("the stored records of its own work differ:\n%x\n%x", records(loaded), records(&held))
	}
}
