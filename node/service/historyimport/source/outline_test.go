package source

import (
	"fmt"
	"strings"
	"testing"
)

func sampleOf(t *testing.T, file string) *Sample {
	t.Helper()
	encoded, err := TakeSample(t.Context(), strings.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	s, err := ParseSample(encoded)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func outlineOf(t *testing.T, s *Sample, o Options) *Outline {
	t.Helper()
	table, err := s.Outline(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return table
}

func TestASampleShowsItsTableAndAllQuestions(t *testing.T) {
	for _, c := range []struct{ name, file, table, questions string }{
		{
			"semicolons below a padded title",
			"Export vom;03.02.2025;;;\r\n;;;;\r\nNr;Tag;Ablesung um;Stand [m3];Temp\r\nm-1;01.02.2025;12:00;1204,5;8,5\r\nm-1;01.02.2025;13:00;1204,75;8\r\n",
			"semicolon 3: Nr= Tag=date Ablesung um=clock Stand [m3]= Temp=", "timeZone",
		},
		{
			"three conventions at once",
			"Meter,Read at,Usage\nm-1,03/04/2025 14:00,\"1,234\"\nm-1,03/05/2025 14:00,\"1,240\"\n",
			"comma 1: Meter=device Read at=time Usage=",
			"timeFormat dmy=2025-04-03T14:00:00Z/1234 mdy=2025-03-04T14:00:00Z/1234; timeZone; " +
				"decimalMark point=2025-04-03T14:00:00Z/1234 comma=2025-04-03T14:00:00Z/1.234",
		},
		{
			"one value in each row",
			"device\ttime\tseries\tvalue\tunit\nm-1\t2025-02-01T12:00:00Z\tVolume\t5\tl\nm-1\t2025-02-01T12:00:00Z\tFlow\t2\tl/h\n",
			"tab 1: device=device time=time series=series value=values unit=unit", "",
		},
		{
			"no header, and times since 1970",
			"m-1;1738411200;5,5\nm-1;1738414800;6,5\n",
			"semicolon no: 1= 2= 3=", "",
		},
		{
			"the starts of intervals",
			"Beginn;Verbrauch\n2025-02-01T00:00+01:00;5\n2025-02-01T00:01+01:00;6\n",
			"semicolon 1: Beginn=time Verbrauch=", "startOfInterval -=2025-01-31T23:00:00Z/5 1m=2025-01-31T23:01:00Z/5",
		},
		{
			"a date that does not exist is no question",
			"device;time;water.volume\nm-1;2025-02-31T00:00Z;5\nm-1;2025-02-01T00:00Z;6\n",
			"semicolon 1: device=device time=time water.volume=values", "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := sampleOf(t, c.file)
			table := outlineOf(t, s, Options{})
			got := table.Table.Delimiter + " " + table.Table.HeaderRow + table.Table.Header + ":"
			for _, column := range table.Columns {
				got += fmt.Sprintf(" %s=%s", column.Name, column.Role)
			}
			if got != c.table {
				t.Errorf("the table is %q, want %q", got, c.table)
			}
			var questions []string
			for _, q := range s.Questions(t.Context(), table, Options{}) {
				text := q.Option
				for _, a := range q.Answers {
					text += fmt.Sprintf(" %s=%s/%s", a.Value, a.Example.Time, a.Example.Value)
				}
				questions = append(questions, text)
			}
			if got := strings.Join(questions, "; "); got != c.questions {
				t.Errorf("the questions are %q, want %q", got, c.questions)
			}
		})
	}
}

func TestTheRolesOfAnOutlineDecideWhatIsImported(t *testing.T) {
	// The import would recognize the first three columns by their names, and two others have the same name.
	s := sampleOf(t, "device;date;unit;Nr;Zeitpunkt;Stand;Stand\nx;2020-01-01;kWh;m-1;2025-02-01T12:00Z;1;2,5\n")
	table := outlineOf(t, s, Options{})
	for i, role := range []Role{Ignored, Ignored, Ignored, HoldsDevice, HoldsTime, Ignored, HoldsValues} {
		table.Columns[i].Role = role
	}
	table.Columns[6].Series, table.Columns[6].Unit = "water.volume", "m3"
	got := s.try(t.Context(), table.Options(Options{}))
	want := Example{Row: 2, Device: "m-1", Time: "2025-02-01T12:00:00Z", Type: "water", Series: "water.volume", Value: "2.5", Unit: "m3"}
	if len(got.readings) != 1 || got.readings[0] != want || got.causes != nil {
		t.Errorf("the result is %+v", got)
	}
}

func TestASampleIsSmallButKnowsALateLegacyLetter(t *testing.T) {
	rows := "Nr;Zeit;Wert;Ort\n" + strings.Repeat("m-1;2025-02-01 12:00;5;Hafen\n", 50_000)
	s := sampleOf(t, rows+"m-2;2025-02-01 12:00;5;M\xfchlweg 3\n")
	if string(s.Foreign) != "M\xfchlweg 3" || strings.Count(string(s.Text), "\n") != sampleRows {
		t.Errorf("the sample has %d bytes and the foreign cell %q", len(s.Text), s.Foreign)
	}
	s = sampleOf(t, rows+"m-2;2025-02-01 12:00;5;M\xc3")
	if s.Foreign != nil {
		t.Errorf("a file that was cut within a letter has the foreign cell %q", s.Foreign)
	}
}
