package target

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/platform"
	"dormouse/node/service/dataout/feed"
)

// createTables is a format string for the SQL that creates the PostgreSQL tables. Its argument is the
// schema prefix. The advisory lock serializes the nodes, because concurrent CREATE TABLE IF NOT EXISTS
// statements can fail. Each primary key includes the time so that TimescaleDB can partition by it. The unique
// constraint provides the index that deleteRows uses.
const createTables = `SELECT pg_advisory_xact_lock(hashtext('dormouse_messages'));
CREATE TABLE IF NOT EXISTS %[1]sdormouse_messages (
	source text, id text, time timestamptz, type text NOT NULL, tenant text NOT NULL, device text, endpoint text, data jsonb NOT NULL,
	device_time timestamptz, PRIMARY KEY (source, id, time));
CREATE TABLE IF NOT EXISTS %[1]sdormouse_measurements (
	source text, id text, position integer, time timestamptz, type text NOT NULL, tenant text NOT NULL, device text NOT NULL, endpoint text,
	fragment text, series text, value numeric NOT NULL, unit text,
	PRIMARY KEY (source, id, position, time), UNIQUE (device, time, id, position))`

// insertRows is a format string for the SQL statement that inserts a batch of messages. The statement takes
// one array parameter per column, and requires only the INSERT privilege. The first format argument is the
// schema prefix. The others add the name and the value expression of the column device_time, if the table has
// that column.
const insertRows = `WITH messages AS (
	INSERT INTO %[1]sdormouse_messages (source, id, time, type, tenant, device, endpoint, data%[2]s)
	SELECT *%[3]s FROM unnest($1::text[], $2::text[], $3::timestamptz[], $4::text[], $5::text[], $6::text[], $7::text[], $8::jsonb[])
		AS m (source, id, time, type, tenant, device, endpoint, data)
	ON CONFLICT DO NOTHING)
INSERT INTO %[1]sdormouse_measurements (source, id, time, type, tenant, device, endpoint, position, fragment, series, value, unit)
SELECT * FROM unnest($9::text[], $10::text[], $11::timestamptz[], $12::text[], $13::text[], $14::text[], $15::text[],
	$16::integer[], $17::text[], $18::text[], $19::numeric[], $20::text[])
ON CONFLICT DO NOTHING`

// deviceTime is the SQL expression for the column device_time. It extracts the time of a message's
// first value, or the time of its measurement, event or alarm. The regular expression excludes times
// that PostgreSQL would reject, such as the year 0.
const deviceTime = `CASE
	WHEN type = 'dormouse.values.received' THEN to_timestamp((data->'senMLMessage'->0->>'bt')::float8)
	WHEN split_part(type, '.', 2) IN ('measurement', 'event', 'alarm') AND data->>'time' ~ '^[1-9][0-9]{3}-.*Z$' THEN (data->>'time')::timestamptz END`

const messageColumns, measurementColumns = 8, 12

// encodeRows converts a batch of messages into the parameters of the insertRows statement, and returns
// the number of messages that it converted. It stops before a measurement that it cannot parse, and
// returns a *RefusedError for that message.
func encodeRows(batch []feed.Message) (parameters [][]byte, count int, refusal error) {
	messages := newArrays(messageColumns)
	measurements := newArrays(measurementColumns)
	for ; count < len(batch); count++ {
		m := &batch[count]
		var measured platform.Measurement
		if m.Measurement != nil {
			measured = *m.Measurement
		} else if m.Kind == changelog.Measurements && m.Action == changelog.Created && strings.HasSuffix(m.Type, ".created") {
			var err error
			if measured, err = platform.ParseMeasurement(m.Data); err != nil {
				refusal = &RefusedError{"the measurement cannot be converted to table rows", 1}
				break
			}
		}
		device := ""
		if m.Device != 0 {
			device = m.Device.String()
		}
		messages.appendRow(m.Source, m.ID, formatTime(m.Time), m.Type, m.Tenant, device, m.Endpoint, string(cleanJSON(m.Data)))
		for i, s := range measured.Series {
			measurements.appendRow(m.Source, m.ID, formatTime(measured.Time), measured.Type, m.Tenant, device, m.Endpoint,
				strconv.Itoa(i), s.Fragment, s.Name, string(measured.Values[i].AppendText(nil)), s.Unit)
		}
	}
	return append(messages.close(), measurements.close()...), count, refusal
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// arrays holds the column values of the rows to insert into one table. Each element is a PostgreSQL
// array literal for one column, still without its closing brace.
type arrays [][]byte

func newArrays(columns int) arrays {
	a := make(arrays, columns)
	for i := range a {
		a[i] = []byte{'{'}
	}
	return a
}

// close adds the closing braces.
func (a arrays) close() arrays {
	for i := range a {
		a[i] = append(a[i], '}')
	}
	return a
}

// elementEscapes escapes a string for use in a PostgreSQL array literal. It also replaces NUL, which
// PostgreSQL text cannot contain, with U+FFFD.
var elementEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\x00", "\uFFFD")

// appendRow appends one value to each column's array literal. An empty string becomes NULL.
func (a arrays) appendRow(values ...string) {
	for i, value := range values {
		if len(a[i]) > 1 {
			a[i] = append(a[i], ',')
		}
		if value == "" {
			a[i] = append(a[i], "NULL"...)
			continue
		}
		a[i] = append(a[i], '"')
		a[i] = append(a[i], elementEscapes.Replace(strings.ToValidUTF8(value, "\uFFFD"))...)
		a[i] = append(a[i], '"')
	}
}

// jsonEscape matches every escape sequence in JSON text, so that cleanJSON can find those that PostgreSQL
// rejects. Its alternatives are, in order: a complete surrogate pair, NUL, an unpaired surrogate, and the
// first two characters of any other escape. The last alternative consumes \\ as a whole, so that its second
// backslash is not mistaken for the start of an escape.
var jsonEscape = regexp.MustCompile(`\\u[dD][89abAB]..\\u[dD][c-fC-F]..|\\u0000|\\u[dD][89a-fA-F]..|\\.`)

// cleanJSON replaces the JSON escapes that PostgreSQL's jsonb type rejects (NUL and unpaired
// surrogates) with U+FFFD.
func cleanJSON(data []byte) []byte {
	if !bytes.Contains(data, []byte(`\u`)) {
		return data
	}
	return jsonEscape.ReplaceAllFunc(data, func(escape []byte) []byte {
		if len(escape) == len(`\u0000`) {
			return []byte(`\ufffd`)
		}
		return escape
	})
}
