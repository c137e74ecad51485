package target

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/changelog"
	"dormouse/node/internal/dataout/feed"
)

// createTables has the schema as its argument. The lock lets nodes take turns, because IF NOT
// EXISTS fails when two run at once. Each key has the time, so TimescaleDB can partition by it.
const createTables = `SELECT pg_advisory_xact_lock(hashtext('dormouse_messages'));
CREATE TABLE IF NOT EXISTS %[1]sdormouse_messages (
	source text, id text, time timestamptz, type text NOT NULL, tenant text NOT NULL, device text, endpoint text, data jsonb NOT NULL,
	device_time timestamptz, PRIMARY KEY (source, id, time));
CREATE TABLE IF NOT EXISTS %[1]sdormouse_measurements (
	source text, id text, position integer, time timestamptz, type text NOT NULL, tenant text NOT NULL, device text NOT NULL, endpoint text,
	fragment text, series text, value numeric NOT NULL, unit text,
	PRIMARY KEY (source, id, position, time))`

// insertRows takes an array for each column, and needs only the privilege INSERT. Its arguments are the
// schema, and for a table that has device_time, that column and its value.
const insertRows = `WITH messages AS (
	INSERT INTO %[1]sdormouse_messages (source, id, time, type, tenant, device, endpoint, data%[2]s)
	SELECT *%[3]s FROM unnest($1::text[], $2::text[], $3::timestamptz[], $4::text[], $5::text[], $6::text[], $7::text[], $8::jsonb[])
		AS m (source, id, time, type, tenant, device, endpoint, data)
	ON CONFLICT DO NOTHING)
INSERT INTO %[1]sdormouse_measurements (source, id, time, type, tenant, device, endpoint, position, fragment, series, value, unit)
SELECT * FROM unnest($9::text[], $10::text[], $11::timestamptz[], $12::text[], $13::text[], $14::text[], $15::text[],
	$16::integer[], $17::text[], $18::text[], $19::numeric[], $20::text[])
ON CONFLICT DO NOTHING`

// deviceTime is the time of the first value, or of a measurement, an event or an alarm. The pattern
// leaves out what PostgreSQL would refuse, such as the year 0.
const deviceTime = `CASE
	WHEN type = 'dormouse.values.received' THEN to_timestamp((data->'senMLMessage'->0->>'bt')::float8)
	WHEN split_part(type, '.', 2) IN ('measurement', 'event', 'alarm') AND data->>'time' ~ '^[1-9][0-9]{3}-.*Z$' THEN (data->>'time')::timestamptz END`

const messageColumns, measurementColumns = 8, 12

// encodeRows returns the parameters of insertRows for the first count messages. It stops before
// a measurement that it cannot read, and returns the refusal of that one.
func encodeRows(batch []feed.Message) (parameters [][]byte, count int, refusal error) {
	parameters = make([][]byte, messageColumns+measurementColumns)
	for i := range parameters {
		parameters[i] = []byte{'{'}
	}
	messages, measurements := arrays(parameters[:messageColumns]), arrays(parameters[messageColumns:])
	for ; count < len(batch); count++ {
		m := &batch[count]
		var measured platform.Measurement
		if m.Measurement != nil {
			measured = *m.Measurement
		} else if m.Kind == changelog.Measurements && m.Action == changelog.Created && strings.HasSuffix(m.Type, ".created") {
			var err error
			if measured, err = platform.ParseMeasurement(m.Data); err != nil {
				refusal = &RefusedError{"the measurement cannot be split into rows", 1}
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
	for i := range parameters {
		parameters[i] = append(parameters[i], '}')
	}
	return parameters, count, refusal
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// arrays are the columns of a table, each the text of a PostgreSQL array without its last brace.
type arrays [][]byte

// elementEscapes also replaces NUL, which no text of PostgreSQL can hold.
var elementEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\x00", "\uFFFD")

// appendRow adds a value to each column. An empty value is NULL.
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

// jsonEscape matches each escape of a JSON text: a surrogate pair, then NUL or half a pair, then
// the start of any other, so that the second character of \\ starts none.
var jsonEscape = regexp.MustCompile(`\\u[dD][89abAB]..\\u[dD][c-fC-F]..|\\u0000|\\u[dD][89a-fA-F]..|\\.`)

// cleanJSON replaces the escapes that jsonb refuses by U+FFFD.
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
