package firmware

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
)

// ErrRecord is returned if stored bytes are not a valid job record.
var ErrRecord = errors.New("malformed record")

const (
	recordVersion = 1
	// listVersion is the version of a record that begins with a list of items.
	listVersion = 2
)

// Append appends the job's binary encoding to dst and returns the extended slice. See docs/formats/firmware-job.md
// for the format.
func (j *Job) Append(dst []byte) []byte {
	if code := j.lastFailure.code; code != "" {
		stored := *j
		stored.lastFailure = failure{code, code.Text()}
		j = &stored
	}
	hasCode := j.lastFailure.code != ""
	dst = sealedrecord.AppendHead(dst, j.Sealed)
	c := coder{out: append(dst, recordVersion)}
	if j.list != nil {
		c.out[len(dst)] = listVersion
		j.codeList(&c)
	}
	j.code(&c)
	if j.VersionResource != (lwm2m.Path{}) {
		c.out = wire.AppendText(c.out, j.VersionResource.String())
	} else if j.usualGap != 0 || j.cutOffs != 0 || hasCode {
		c.out = wire.AppendText(c.out, "")
	}
	if j.usualGap != 0 || j.cutOffs != 0 || hasCode {
		numbers(&c, &j.usualGap)
	}
	if j.cutOffs != 0 || hasCode {
		numbers(&c, &j.cutOffs)
	}
	if hasCode {
		c.out = wire.AppendText(c.out, string(j.lastFailure.code))
	}
	return c.out
}

// Parse decodes a job that Append encoded. The result shares no memory with b. It returns ErrRecord if
// b is malformed.
func Parse(b []byte) (*Job, error) {
	sealed, record := sealedrecord.Cut(b)
	in := wire.NewFields(record)
	version := in.Byte()
	j := &Job{Sealed: sealed}
	if version == listVersion {
		j.list = new(list)
		version = recordVersion
		j.codeList(&coder{in: &in})
	}
	j.code(&coder{in: &in})
	var err error
	if len(in.Peek()) > 0 {
		if path := in.Text(); path != "" {
			j.VersionResource, err = lwm2m.ParsePath(path)
		}
	}
	if len(in.Peek()) > 0 {
		numbers(&coder{in: &in}, &j.usualGap)
	}
	if len(in.Peek()) > 0 {
		numbers(&coder{in: &in}, &j.cutOffs)
	}
	if len(in.Peek()) > 0 {
		j.lastFailure.code = msgcode.Code(in.Text())
	}
	j.lastFailure.code = msgcode.OfJobRestart(j.lastFailure.code, j.lastFailure.text)
	if version != recordVersion || err != nil || in.Err() != nil || !j.valid() {
		return nil, ErrRecord
	}
	return j, nil
}

// valid reports whether the decoded fields that are used as indexes or divisors are within range.
func (j *Job) valid() bool {
	hasBlocks := j.blockSize >= 16 && j.blockSize <= 1024 && bits.OnesCount(uint(j.blockSize)) == 1
	return j.validList() && j.Stage < stages && j.step < steps && j.delivery < deliveries &&
		min(j.resets, j.errors, j.retries, j.ahead) >= 0 && j.bytes >= 0 && j.bytes <= j.Image.Size &&
		(hasBlocks || j.Stage != Push && j.step != WriteBlock)
}

// code encodes or decodes the job's fields, depending on the direction of c. It defines their stored
// order.
func (j *Job) code(c *coder) {
	numbers(c, &j.Stage)
	numbers(c, &j.step)
	numbers(c, &j.delivery)
	numbers(c, &j.refusal)
	numbers(c, &j.Endpoint)
	numbers(c, &j.Operation)
	low, high := j.doubt&1 != 0, j.doubt&2 != 0
	c.flags(&j.Force, &j.resolved, &j.fetch, &j.touched, &j.rebooted, &j.overdue, &j.accepted,
		&j.uriTaken, &j.started, &j.repeated, &j.leftover, &j.cleared, &low, &high, &j.stopped)
	if c.in != nil {
		j.doubt = doubtOf(low, high)
	}
	c.fixed(j.Token[:])
	c.fixed(j.Image.SHA256[:])
	numbers(c, &j.Image.Size, &j.bytes, &j.offered, &j.rate.bytes)
	numbers(c, &j.blockSize, &j.ahead, &j.last.state, &j.last.result, &j.resultBefore, &j.result)
	numbers(c, &j.attempts, &j.retries, &j.resets, &j.errors, &j.unanswered, &j.executes, &j.registers)
	numbers(c, &j.retried, &j.excluded, &j.sent.MessageID)
	numbers(c, &j.idle, &j.rate.took)
	c.times(&j.due, &j.sent.at, &j.lastRead, &j.rate.at, &j.imageFailing, &j.deferred, &j.ended)
	for p := range j.began {
		c.times(&j.began[p])
	}
	c.texts(&j.Tenant, &j.Package.Name, &j.Package.Version, &j.Package.URL, &j.Image.Ref, &j.uri)
	c.texts(&j.token, &j.sent.Token, &j.versionBefore, &j.versionNow, &j.versionInstalled)
	c.texts(&j.waiting, &j.lastFailure.text, &j.Verdict)
}

// validList reports whether the decoded list of items is consistent with the job's target and stage. For a job without
// a list, it checks that the current step does not need one.
func (j *Job) validList() bool {
	l := j.list
	if l == nil {
		return j.step <= Execute
	}
	hasItem := l.at >= 0 || j.surveys() && (j.Stage == Check || j.Ended()) || j.kind == firmwareKind && (j.Stage == Planned || j.Ended())
	return j.kind < anyKind && l.at >= -1 && l.at < len(l.items) && hasItem && !(j.kind == firmwareKind && j.instance != 0) &&
		!slices.ContainsFunc(l.items, func(i item) bool { return i.kind > anyKind || i.progress > unchanged })
}

// codeList encodes or decodes the job's target and list, depending on the direction of c.
func (j *Job) codeList(c *coder) {
	l := j.list
	numbers(c, &j.kind)
	numbers(c, &j.instance, &l.free)
	at := l.at + 1
	numbers(c, &at, &l.losses)
	numbers(c, &l.usualGap)
	c.flags(&l.only, &l.madeWay, &l.cut, &l.recheck, &l.clearsOther)
	if c.in != nil {
		l.at = at - 1
	}
	c.texts(&l.arguments, &l.newVersion)
	c.path(&l.watched)
	each(c, &l.strangers, maxLinks, func(instance *uint16) { numbers(c, instance) })
	each(c, &l.items, maxItems, func(i *item) {
		numbers(c, &i.kind)
		numbers(c, &i.progress)
		numbers(c, &i.instance)
		c.flags(&i.remove, &i.force, &i.standsIn, &i.toCheck, &i.checked)
		c.texts(&i.Name, &i.Version, &i.URL, &i.note)
		c.path(&i.versionResource)
	})
}

// each encodes or decodes a length-prefixed slice, using the callback for each element. Decoding fails if the length
// exceeds the given maximum.
func each[T any](c *coder, list *[]T, most uint64, code func(*T)) {
	n := uint64(len(*list))
	numbers(c, &n)
	if c.in != nil && n > most {
		c.in.Fail()
	} else if c.in != nil && n > 0 {
		*list = make([]T, n)
	}
	for i := range *list {
		code(&(*list)[i])
	}
}

// path encodes or decodes an LwM2M path as text. The zero path is stored as the empty string.
func (c *coder) path(p *lwm2m.Path) {
	var text string
	if *p != (lwm2m.Path{}) {
		text = p.String()
	}
	c.texts(&text)
	if c.in != nil && text != "" {
		var err error
		if *p, err = lwm2m.ParsePath(text); err != nil {
			c.in.Fail()
		}
	}
}

func doubtOf(low, high bool) (d doubt) {
	if low {
		d |= 1
	}
	if high {
		d |= 2
	}
	return d
}

// coder either encodes or decodes the fields of a record, so that one function can define both directions. It decodes
// if it has an input, and encodes otherwise.
type coder struct {
	in  *wire.Fields
	out []byte
}

func numbers[T ~uint8 | ~uint16 | ~uint64 | ~int | ~int64](c *coder, fields ...*T) {
	for _, f := range fields {
		if c.in != nil {
			*f = T(c.in.Uvarint())
		} else {
			c.out = binary.AppendUvarint(c.out, uint64(*f))
		}
	}
}

// flags encodes or decodes Booleans as the bits of one varint, with the first field in the lowest bit.
func (c *coder) flags(fields ...*bool) {
	var set uint64
	for i, f := range fields {
		if *f {
			set |= 1 << i
		}
	}
	numbers(c, &set)
	if c.in != nil {
		for i, f := range fields {
			*f = set&(1<<i) != 0
		}
	}
}

func (c *coder) fixed(field []byte) {
	if c.in != nil {
		copy(field, c.in.Cut(len(field)))
	} else {
		c.out = append(c.out, field...)
	}
}

func (c *coder) times(fields ...*time.Time) {
	for _, f := range fields {
		if c.in != nil {
			*f = c.in.Time()
		} else {
			c.out = wire.AppendTime(c.out, *f)
		}
	}
}

func (c *coder) texts(fields ...*string) {
	for _, f := range fields {
		if c.in != nil {
			*f = c.in.Text()
		} else {
			c.out = wire.AppendText(c.out, *f)
		}
	}
}
