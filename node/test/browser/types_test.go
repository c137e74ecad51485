package browser

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
)

// temperatureDDF is a definition of object 3303 with a resource that can be written.
const temperatureDDF = `<?xml version="1.0" encoding="UTF-8"?>
<LWM2M><Object ObjectType="MODefinition"><Name>Temperature</Name><Description1>A sensor in a room.</Description1><ObjectID>3303</ObjectID><ObjectURN>urn:oma:lwm2m:ext:3303</ObjectURN>
<MultipleInstances>Multiple</MultipleInstances><Mandatory>Optional</Mandatory><Resources>
<Item ID="5518"><Name>Alarm Limit</Name><Operations>RW</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Optional</Mandatory><Type>Float</Type><RangeEnumeration></RangeEnumeration><Units>Cel</Units><Description>Above it, it rings.</Description></Item>
<Item ID="5605"><Name>Reset</Name><Operations>E</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Optional</Mandatory><Type></Type><RangeEnumeration></RangeEnumeration><Units></Units><Description></Description></Item>
<Item ID="5700"><Name>Sensor Value</Name><Operations>R</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Mandatory</Mandatory><Type>Float</Type><RangeEnumeration></RangeEnumeration><Units>Cel</Units><Description>The last measured value.</Description></Item>
<Item ID="5701"><Name>Sensor Units</Name><Operations>R</Operations><MultipleInstances>Single</MultipleInstances><Mandatory>Optional</Mandatory><Type>String</Type><RangeEnumeration></RangeEnumeration><Units></Units><Description></Description></Item>
</Resources></Object></LWM2M>`

var errNothing = errors.New("no measurement came")

// drop lets files fall on the field with that ID. Each is given by its name and its text.
func (w *window) drop(id string, files ...string) {
	add := ""
	for i := 0; i < len(files); i += 2 {
		add += `d.items.add(new File([` + quoted(files[i+1]) + `], ` + quoted(files[i]) + `)); `
	}
	w.t.Helper()
	w.until("the field "+id, `document.getElementById(`+quoted(id)+`)`)
	ask[bool](w, `(() => { const d = new DataTransfer(); `+add+`const e = document.getElementById(`+quoted(id)+`); e.files = d.files; e.dispatchEvent(new Event("change", {bubbles: true})); return true })()`)
}

// Somebody uploads a definition, has its values measured, and sees them come.
func TestDeviceTypes(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "thermometer")
	d.Set(lwm2m.NewPath(3303, 0, 5518), lwm2m.Float(30))
	if _, err := d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5700), Value: lwm2m.Float(21.5)}); err != nil {
		t.Fatal(err)
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Device types")
	w.see("none with mappings yet")
	w.drop("file", "faulty.xml", strings.NewReplacer(`ID="5700"`, `ID="57OO"`, "<ObjectID>3303<", "<ObjectID>33O3<").Replace(temperatureDDF))
	w.see("2 errors in faulty.xml, so the file cannot be stored")
	w.drop("file", "3303.xml", temperatureDDF)
	w.see("3303.xml contains 1 device type. Nothing is stored yet")
	w.press("Create it")
	w.see("0 of 4 are mapped")

	w.press("Sensor Value")
	w.until("its switches", `document.querySelector("#h-p").innerText === "Sensor Value"`)
	w.press("Measurement")
	w.fill("Series", "T.")
	w.see("must consist of a fragment name and a series name") // told while typing, and nothing is stored
	w.fill("Series", "c8y_Temperature.T")
	w.see("c8y_Temperature.T = 21.5 Cel") // of the value that the device said before
	w.press("Observe it")
	w.press("Save")
	w.see("The mapping of object 3303 has been changed.")
	w.see("1 of 4 are mapped")
	w.until("what it becomes", `document.querySelector("tr[aria-selected]").innerText.includes("Observed")`)

	if err := apptest.Eventually(func() error { // nodes look for changed types now and then
		if err := d.Register(); err != nil {
			return err
		}
		return d.Notify(lwm2m.NewPath(3303, 0, 5700))
	}); err != nil {
		t.Fatal(err)
	}
	if err := apptest.Eventually(func() error {
		r, err := n.Expect(http.StatusOK, http.MethodGet, "/measurement/measurements?valueFragmentType=c8y_Temperature", "")
		if err == nil && !strings.Contains(string(r.Body), `"T":{"value":21.5,"unit":"Cel"}`) {
			err = errNothing
		}
		return err
	}); err != nil {
		t.Error(err)
	}

	w.press("Alarm Limit")
	w.until("its switches", `document.querySelector("#h-p").innerText === "Alarm Limit"`)
	w.press("Check before writing")
	w.fill("Rule 1", "number greaterOrEqual")
	w.fill("Value of rule 1", "10")
	w.press("and …")
	w.fill("Rule 2", "number lowerOrEqual")
	w.fill("Value of rule 2", "50")
	w.fill("Try", "70")
	w.see("Rejected: the value 70 breaks the validation rule")
	w.press("Save")
	w.see("Allowed values: at least 10 and at most 50")
}

// Several files are uploaded at once. A bad one is named, and does not hold up the others.
func TestSeveralTypeFiles(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, size{1366, 768})
	w.signIn("admin", apptest.AdminPassword)
	w.press("Device types")
	pump := strings.NewReplacer("3303", "40000", "Temperature", "Pump").Replace(temperatureDDF)
	w.drop("file", "3303.xml", temperatureDDF, "notes.txt", "no XML", "pump.xml", pump, "copy.xml", pump)
	w.see("pump.xml also defines version 1.0.")
	w.see("Skipped because of errors: notes.txt, copy.xml. This does not affect the 2 other files.")
	w.press("Create 2")
	w.press("Pump")
	w.press("Observe it")
	if !ask[bool](w, `[...document.querySelectorAll(".func .in > label")].every(l => l.scrollWidth <= l.clientWidth)`) {
		t.Error("a label of the mapping form is cut off")
	}
	w.visit("/ui/people/audit")
	w.see("stored 2 device types: Temperature 3303/1.0, Pump 40000/1.0")

	w.visit("/ui/types")
	ask[bool](w, `document.querySelector('.registry [value="3420"]').click(), true`)
	w.see("Object 3420 has no numeric measurements, so nothing is recorded.")
}
